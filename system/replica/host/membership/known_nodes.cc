#include "system/replica/host/membership/known_nodes.h"

#include "system/base/checksum.h"
#include "system/storage/bytes.h"
#include "system/storage/damage.h"
#include "system/storage/file_read.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

namespace {

constexpr const char* nodes_path = "nodes";
constexpr const char* new_nodes_path = "nodes.new";
constexpr size_t checksum_bytes = 8;

Buffer to_file(KnownNodes::Records records) {
    const Buffer head = wire::encode(wire::Query(wire::Meet{std::move(records)})).head;
    MutableBuffer bytes(checksum_bytes + head.size());
    storage::store_le<uint64_t>(bytes.data(), crc32c(head.span()));
    std::copy_n(head.data(), head.size(), bytes.data() + checksum_bytes);
    return std::move(bytes).freeze();
}

KnownNodes::Records from_file(const Buffer& bytes) {
    if (bytes.size() <= checksum_bytes) return {};
    wire::Frame frame;
    frame.kind = wire::FrameKind::query;
    frame.body = bytes.slice(checksum_bytes);
    frame.head_bytes = static_cast<uint32_t>(frame.body.size());
    if (storage::load_le<uint64_t>(bytes.data()) != crc32c(frame.body.span())) return {};
    Result<wire::Query> query = wire::decode_query(frame);
    auto* meet = query ? std::get_if<wire::Meet>(&*query) : nullptr;
    return meet == nullptr ? KnownNodes::Records{} : std::move(meet->nodes);
}

void report_damaged_file(Env& env) {
    storage::report_damage(env, {"nodes", "file_damaged"},
                           "the file `nodes` is missing or damaged, and will be written again");
}

}  // namespace

void KnownNodes::read(Env& env, bool is_expected, Callback<void(Records)> done) {
    env.disk.open(nodes_path, OpenMode::existing,
                  [&env, is_expected, done = std::move(done)](Result<std::unique_ptr<File>> file) mutable {
                      if (!file && is_expected) report_damaged_file(env);
                      if (!file) return done({});
                      storage::read_whole(env, std::move(*file), limits::frame_bytes_max_peer,
                                          [&env, done = std::move(done)](Result<storage::WholeFile> whole) mutable {
                                              Records records = whole ? from_file(whole->bytes) : Records{};
                                              if (records.empty()) report_damaged_file(env);
                                              done(std::move(records));
                                          });
                  });
}

void KnownNodes::set(Records records) {
    if (records == records_) return;
    records_ = std::move(records);
    outdated_ = true;
    if (wants_write()) write();
}

void KnownNodes::write() {
    QUERN_ASSERT(!writing_);
    writing_ = true;
    outdated_ = false;
    // An earlier attempt may have left a longer file.
    env_.disk.remove(new_nodes_path, guard_.wrap([this, bytes = to_file(records_)](const Result<void>&) {
        env_.disk.open(
            new_nodes_path, OpenMode::create_new,
            guard_.wrap([this, bytes](Result<std::unique_ptr<File>> file) { on_opened(bytes, std::move(file)); }));
    }));
}

void KnownNodes::on_opened(Buffer bytes, Result<std::unique_ptr<File>> file) {
    if (!file) return end(fail(std::move(file.error())));
    file_ = std::move(*file);
    file_->write_at_durable(0, BufferChain(std::move(bytes)),
                            guard_.wrap([this](Result<void> written) { on_written(std::move(written)); }));
}

void KnownNodes::on_written(Result<void> written) {
    if (!written) return end(written);
    env_.disk.rename(new_nodes_path, nodes_path, guard_.wrap([this](const Result<void>& renamed) {
        if (!renamed) return end(renamed);
        env_.disk.sync_directory("", guard_.wrap([this](const Result<void>& synced) { end(synced); }));
    }));
}

void KnownNodes::end(const Result<void>& result) {
    file_.reset();
    writing_ = false;
    if (result && outdated_) return write();
    outdated_ = !result;
}

}  // namespace quern::replica
