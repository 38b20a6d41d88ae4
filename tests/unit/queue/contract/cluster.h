// The system under test in the contract property: two data groups, with just enough of a catalogue, a log and a body
// store around them. It uses only the public interface of GroupState, and shows the ledger every queue after every
// command.
#pragma once

#include <deque>
#include <functional>

#include "tests/unit/queue/contract/ledger.h"
#include "tests/unit/queue/contract/plan.h"

namespace quern::queue::contract {

using Operation = decltype(Command::operation);

// A queue's record in the catalogue.
struct Record {
    std::string name;
    QueueId id{};  // 0: the queue does not exist
    Attributes attributes{};
    size_t dead_letter_queue = 0;
    size_t group = 0;
    CatalogueVersion version{};
    CatalogueVersion home{};
    bool closed = false;  // for a move

    bool is_open() const { return id && !closed; }
};

class Cluster {
public:
    // Tells the ledger what a command has done.
    using Judge = std::function<void(const Reply&)>;

    // If `trace` is not null, every command and reply is appended to it.
    Cluster(const Plan& plan, uint32_t level, Ledger& ledger, std::string* trace);

    Ledger& ledger() { return ledger_; }
    std::array<Record, queue_count>& records() { return records_; }
    Record* find(QueueId id);             // null if it has been deleted
    Record* find(std::string_view name);  // likewise
    const GroupState& state(size_t group) const { return groups_[group].state; }
    CatalogueVersion version() const { return version_; }
    CatalogueVersion next_version() { return version_ = version_.next(); }
    ClusterTime now() const { return now_; }

    // Returns a copy that lives as long as the cluster. The spans of all commands must refer to such copies.
    ByteSpan keep(std::string bytes) { return as_bytes(kept_.emplace_back(std::move(bytes))); }
    std::string_view read(size_t group, const BodyRef& body) const;
    void note(const std::string& text);

    // Lets the next command join its group's last entry, if no time has passed since.
    void share_next_entry(bool shares) { shares_entry_ = shares; }
    Reply apply(size_t group, const Command& command, const Judge& judge = {});
    Reply apply(const Record& queue, Operation operation, const Judge& judge = {}, const Token& token = {});
    void pass_time(int64_t ms) { now_ = now_.plus_ms(ms); }
    // Proposes ticks while a group has work that is due, as its leader does.
    void sweep();
    void restart_from_snapshot(size_t group);
    // Replaces all groups with empty ones. No queue exists afterwards.
    void erase();

private:
    struct Group {
        GroupState state;
        std::deque<std::string> payloads{};  // by log index, from 1
        std::set<BodyRef> freed{};
        bool entry_is_open = false;
    };

    void begin_entry(size_t group);
    void observe(size_t group);

    const uint32_t level_;
    GroupBounds bounds_;
    Ledger& ledger_;
    std::string* trace_;
    std::vector<Group> groups_;
    std::array<Record, queue_count> records_;
    std::map<QueueId, bool> had_ready_;
    std::deque<std::string> kept_;
    CatalogueVersion version_;
    ClusterTime now_;
    bool shares_entry_ = false;
};

}  // namespace quern::queue::contract
