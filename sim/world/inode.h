// The bytes of one simulated file, in three layers. Durable bytes lie in chunks that are made when first written.
// Over them lie the writes that were not synced yet, in the order of their completion: the page cache. Damage lies
// over the durable bytes without changing them, so a checker can tell what a fault destroyed.
//
// At a power cut each sector keeps the state after some number of the un-synced writes that touched it. So any subset
// of sectors survives, in any order.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "system/base/buffer.h"

namespace quern::sim {

constexpr uint64_t sector_bytes = 512;

// Says what a power cut does to data that was not synced.
enum class CrashLoss : uint8_t {
    everything,  // only synced bytes survive
    nothing,
    sectors_512,   // each sector by itself
    sectors_4096,  // each 4 KiB page by itself
    suffix,        // the first writes survive, the next one is torn, the others are lost
    count,
};

class Inode {
public:
    explicit Inode(uint64_t identity) : identity_(identity) {}
    Inode(const Inode&) = delete;
    Inode& operator=(const Inode&) = delete;

    uint64_t identity() const { return identity_; }
    // Returns the size that the process sees, damage included.
    uint64_t size() const;
    uint64_t size_durable() const { return durable_size_; }
    // Returns how many bytes the file takes from its disk.
    uint64_t usage() const { return std::max({size_, durable_size_, reserved_}); }
    uint64_t reserved() const { return reserved_; }

    // Hands a write to the kernel and returns its number. After a crash it may be lost, torn or whole.
    uint64_t write_begin(uint64_t offset, BufferChain data);
    // Completes a write: reads see it, but it is not durable.
    void write_done(uint64_t write);
    // Fails a write. Some of its sectors, drawn by `random`, were written all the same.
    void write_failed(uint64_t write, uint64_t random);

    void resize(uint64_t size);
    void allocate(uint64_t size);

    // What a sync makes durable: all writes that had completed when it started, and perhaps one more (its own).
    struct SyncPoint {
        uint64_t order = 0;
        uint64_t size = 0;
        uint64_t also = 0;
        uint64_t also_end = 0;
        bool covers(uint64_t o) const { return o <= order || o == also; }
    };
    SyncPoint sync_point() const { return {order_, size_, 0, 0}; }
    // Makes the writes of `point` durable and returns how many there were.
    size_t sync_done(SyncPoint point);
    // Fails a sync: the kernel drops the pages. They stay readable until a crash, but no later sync writes them.
    // Whether each reached the disk is drawn by `random`.
    void sync_failed(SyncPoint point, uint64_t random);

    // Returns an offset from which on all durable bytes are zero.
    uint64_t durable_used() const;
    // Returns the end of the last durable byte that is not zero. Takes time in proportion to the zeros behind it in
    // its chunk.
    uint64_t durable_end() const;
    bool dirty() const { return !pending_.empty() || !inflight_.empty() || resized_; }

    // Copies the bytes that the process sees. Returns false if a sector of the range cannot be read.
    [[nodiscard]] bool read(uint64_t offset, std::span<uint8_t> into) const;
    // True if the whole range is zero because it was never written. False says nothing.
    bool untouched(uint64_t offset, uint64_t size) const;
    // Copies the bytes that survive every power cut, and zeros beyond size_durable(). `pristine`: without the damage.
    // Returns false if a sector cannot be read.
    [[nodiscard]] bool read_durable(uint64_t offset, std::span<uint8_t> into, bool pristine) const;

    void crash(CrashLoss loss, uint64_t random);
    // Ends the process while the kernel lives on: writes in flight happen or not, as drawn, and pages whose sync had
    // failed leave the cache.
    void process_died(uint64_t random);

    // These damage durable bytes at rest. Writing the whole sector again repairs it. They return false if there is no
    // such durable sector.
    bool flip_bit(uint64_t offset, unsigned bit);
    bool make_unreadable(uint64_t sector);
    bool replace_sector(uint64_t sector, ByteSpan bytes);
    bool cut_tail(uint64_t size);
    bool damaged(uint64_t sector) const { return damage_.contains(sector); }
    size_t damage_count() const { return damage_.size() + (lost_ ? 1 : 0); }
    // A lost file has no name for the process. Checkers still find it.
    void lose() { lost_ = true; }
    bool lost() const { return lost_; }
    // These spoil the next sync, which reports success all the same: it leaves up to `sectors` of its sectors as they
    // were, or writes one sector's bytes over another.
    void lose_at_next_sync(uint32_t sectors, uint64_t random);
    void misdirect_at_next_sync(uint64_t random);
    // Restores the sectors that the last such sync should have written and did not. Older bytes that it overwrote by
    // mistake stay lost.
    void undo_last_lie();
    // These return how many sectors were spoiled since the last call.
    uint32_t take_lost_count() { return std::exchange(lost_count_, 0); }
    uint32_t take_misdirected_count() { return std::exchange(misdirected_count_, 0); }

private:
    // The first write to a chunk makes it; the first byte that is not zero makes a page of it. Most of a log's blocks
    // are padding, and so take no memory.
    static constexpr uint64_t page_bytes = 1024;
    static constexpr uint64_t chunk_bytes = 16 * page_bytes;
    using Page = std::array<uint8_t, page_bytes>;
    using Chunk = std::array<std::unique_ptr<Page>, chunk_bytes / page_bytes>;
    struct Write {
        uint64_t number = 0;
        uint64_t order = 0;  // when it completed; 0 while in flight
        uint64_t offset = 0;
        BufferChain data;
        bool dropped = false;  // a sync failed, and no later one writes this
        uint64_t end() const { return offset + data.size(); }
    };
    struct Damage {
        bool unreadable = false;
        std::array<uint8_t, sector_bytes> bytes{};
    };

    void page_write(uint64_t offset, ByteSpan bytes, bool known_zeros);
    void chunks_read(uint64_t offset, std::span<uint8_t> into) const;
    void chunks_write(uint64_t offset, ByteSpan bytes, bool known_zeros);
    void chunks_cut(uint64_t size);
    // Returns up to where durable bytes are still part of the file.
    uint64_t cut_size() const;
    bool base_read(uint64_t offset, std::span<uint8_t> into, bool pristine) const;
    void commit(const Write& write);
    void commit_part(const Write& write, uint64_t from, uint64_t to);
    void grow_to(uint64_t end);
    void commit_bytes(uint64_t offset, ByteSpan bytes, bool known_zeros);
    void spoil(const std::vector<Write>& synced);
    // Replaces a sector as replace_sector() does, in a way that undo_last_lie() can take back.
    bool lie(uint64_t sector, ByteSpan bytes);
    void crash_keep_some(const std::vector<Write>& writes, uint64_t granule, uint64_t random);
    void crash_keep_prefix(const std::vector<Write>& writes, uint64_t random);
    void crash_size(uint64_t kept_end, uint64_t random);
    Write inflight_take(uint64_t write);

    uint64_t identity_;
    std::vector<std::unique_ptr<Chunk>> chunks_;
    uint64_t durable_size_ = 0;
    uint64_t size_ = 0;
    uint64_t reserved_ = 0;
    struct Cut {
        uint64_t order = 0;
        uint64_t size = 0;
    };
    std::vector<Cut> cuts_;  // truncations that are not yet durable
    bool resized_ = false;
    bool lost_ = false;
    uint64_t order_ = 0;
    uint64_t synced_order_ = 0;
    uint64_t write_number_ = 0;
    std::vector<Write> inflight_;
    std::vector<Write> pending_;  // by order
    std::map<uint64_t, Damage> damage_;
    uint64_t damage_size_ = UINT64_MAX;  // a damaged file ends here
    // What a spoiled sync made of a sector that it should have written.
    struct Lie {
        std::optional<Damage> before;
        Damage after;
    };
    std::map<uint64_t, Lie> lied_about_;  // by sector; only those of the last spoiled sync
    uint32_t lose_sectors_ = 0;
    uint64_t lose_random_ = 0;
    bool misdirect_ = false;
    uint64_t misdirect_random_ = 0;
    uint32_t lost_count_ = 0;
    uint32_t misdirected_count_ = 0;
};

}  // namespace quern::sim
