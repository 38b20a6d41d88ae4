#include "system/s3/store.h"

#include <fmt/format.h>
#include <unistd.h>

#include <deque>
#include <set>

#include "system/base/telemetry/log.h"
#include "system/s3/signer.h"

namespace quern::s3 {

namespace {

constexpr size_t requests_at_once = 16;
constexpr size_t upload_bytes_at_once = size_t{64} << 20;

class BucketStore final : public backup::Store {
public:
    BucketStore(const Curl& curl, Settings settings, Caller caller)
        : settings_(std::move(settings)),
          caller_(std::move(caller)),
          signer_(curl, settings_, caller_),
          transfers_(curl, settings_, caller_, settings_.bucket_url,
                     [this](const Request& request) { return signer_.sign(request); }) {}

    std::string place() const override { return settings_.address; }
    Result<std::string> get(const std::string& name) override;
    void read_ahead(const std::vector<std::string>& names) override;
    Result<void> add(const std::string& name, std::string_view bytes) override;
    Result<std::vector<std::string>> flush() override;
    Result<void> publish(const std::string& name, std::string_view bytes) override;
    Result<std::vector<backup::StoredFile>> list(const std::string& prefix) override;
    Result<void> remove(std::span<const backup::StoredFile> files, const OnRemoved& on_removed) override;

private:
    using Pending = Transfers::Pending;
    struct Read {
        std::string name;
        Pending response{};  // null until it is started
    };

    Result<void> wait_for_uploads();
    void upload_unless_usable(const std::string& name, Request request, const Result<Response>& head);
    Result<void> check(std::string_view verb, const std::string& name, const Result<Response>& response);

    const Settings settings_;
    const Caller caller_;
    Signer signer_;
    Transfers transfers_;
    std::deque<Read> reads_;  // that were announced
    size_t uploads_ = 0;      // in flight
    Result<void> uploaded_;   // the first error stays, so that nothing is published after it
    std::vector<std::string> written_;
    bool warned_of_expiry_ = false;
    bool warned_of_versions_ = false;
    bool warned_of_archive_ = false;
};

// Returns the error unless the request has succeeded.
Result<void> BucketStore::check(std::string_view verb, const std::string& name, const Result<Response>& response) {
    if (!response) return fail(response.error());
    if (response->status != 200 && (response->status != 204 || verb != "delete"))
        return fail(refusal(fmt::format("{} {}/{}", verb, settings_.address, name), *response, settings_.region));
    const std::string expiry = response->header("x-amz-expiration");
    if (!expiry.empty() && !std::exchange(warned_of_expiry_, true)) {
        caller_.on_notice(
            fmt::format("warning: a lifecycle rule will delete {}/{} ({}); new backups reuse old objects, so exempt "
                        "this location from expiration and use `quern backup prune`",
                        settings_.address, name, printable(expiry)));
    }
    return {};
}

void BucketStore::read_ahead(const std::vector<std::string>& names) {
    reads_.clear();
    for (const std::string& name : names) reads_.push_back({name});
}

Result<std::string> BucketStore::get(const std::string& name) {
    if (reads_.empty() || reads_.front().name != name) reads_ = {{name}};
    for (size_t i = 0; i < std::min(reads_.size(), requests_at_once); ++i) {
        if (!reads_[i].response) reads_[i].response = transfers_.begin({"GET", settings_.object_url(reads_[i].name)});
    }
    Result<Response> response = transfers_.wait_for(reads_.front().response);
    reads_.pop_front();
    if (response && response->status == 404 && parse_fault(response->body).code != "NoSuchBucket")
        return fail(ErrorCode::not_found, name);
    if (const Result<void> read = check("read", name, response); !read) return fail(read.error());
    return std::move(response->body);
}

// The store has checked the bytes of an object against their checksum, so its name and length are enough. A refusal of
// HEAD has no body, so it is left to PUT to learn the reason.
void BucketStore::upload_unless_usable(const std::string& name, Request request, const Result<Response>& head) {
    const bool is_there = head && head->status == 200 && head->length == std::ssize(request.body);
    if (!uploaded_ || !head || is_transient(*head) || (is_there && !is_archived(*head))) {
        if (uploaded_) uploaded_ = check("look up", name, head);
        --uploads_;
        return;
    }
    if (is_there && !std::exchange(warned_of_archive_, true)) {
        caller_.on_notice(
            fmt::format("warning: objects in {} are archived and cannot be read; uploading those that "
                        "this backup needs again; exempt this location from archiving",
                        settings_.address));
    }
    request.method = "PUT";
    transfers_.start(std::move(request), [this, name](const Request&, const Result<Response>& response) {
        if (uploaded_) uploaded_ = check("write", name, response);
        if (uploaded_) written_.push_back(name);
        --uploads_;
    });
}

Result<void> BucketStore::add(const std::string& name, std::string_view bytes) {
    if (!uploaded_) return uploaded_;
    ++uploads_;
    transfers_.start({"HEAD", settings_.object_url(name), std::string(bytes)},
                     [this, name](Request request, const Result<Response>& head) {
                         upload_unless_usable(name, std::move(request), head);
                     });
    const Result<void> has_room = transfers_.run_until([this] {
        return !uploaded_ || (uploads_ < requests_at_once && transfers_.body_bytes() < upload_bytes_at_once);
    });
    return has_room ? uploaded_ : has_room;
}

Result<void> BucketStore::wait_for_uploads() {
    const Result<void> ended = transfers_.run_until([this] { return !uploaded_ || uploads_ == 0; });
    return ended ? uploaded_ : ended;
}

Result<std::vector<std::string>> BucketStore::flush() {
    if (const Result<void> stored = wait_for_uploads(); !stored) return fail(stored.error());
    return std::exchange(written_, {});
}

Result<void> BucketStore::publish(const std::string& name, std::string_view bytes) {
    if (Result<void> stored = wait_for_uploads(); !stored) return stored;
    return check("write", name,
                 transfers_.wait_for(transfers_.begin({"PUT", settings_.object_url(name), std::string(bytes)})));
}

Result<std::vector<backup::StoredFile>> BucketStore::list(const std::string& prefix) {
    std::vector<backup::StoredFile> files;
    std::set<std::string> tokens;
    for (std::string token;;) {
        const Result<Response> response =
            transfers_.wait_for(transfers_.begin({"GET", settings_.listing_url(prefix, token)}));
        if (const Result<void> listed = check("list", prefix, response); !listed) return fail(listed.error());
        Result<ListingPage> page = parse_listing(response->body);
        if (page && !tokens.insert(page->next_token).second)
            page = fail(ErrorCode::protocol_error, "the store repeats a page");
        if (!page) {
            return fail(Error(ErrorCode::io_failed,
                              fmt::format("cannot list {}/{}: {}", settings_.address, prefix, page.error().detail))
                            .with_outcome(Outcome::not_applied)
                            .with_advice());
        }
        for (backup::StoredFile& file : page->files) {
            if (!file.name.starts_with(settings_.prefix + prefix)) continue;
            file.name.erase(0, settings_.prefix.size());
            files.push_back(std::move(file));
        }
        token = std::move(page->next_token);
        if (token.empty()) return files;
    }
}

Result<void> BucketStore::remove(std::span<const backup::StoredFile> files, const OnRemoved& on_removed) {
    Result<void> removed;
    for (size_t from = 0; from < files.size() && removed; from += requests_at_once) {
        const auto batch = files.subspan(from, std::min(requests_at_once, files.size() - from));
        std::vector<Pending> pending;
        pending.reserve(batch.size());
        for (const backup::StoredFile& file : batch)
            pending.push_back(transfers_.begin({"DELETE", settings_.object_url(file.name)}));
        for (size_t i = 0; i < batch.size(); ++i) {
            const Result<Response> response = transfers_.wait_for(pending[i]);
            if (response && response->status == 404) continue;
            const Result<void> one = check("delete", batch[i].name, response);
            if (removed) removed = one;
            if (!one) continue;
            on_removed(batch[i]);
            if (response->header("x-amz-delete-marker") == "true" && !std::exchange(warned_of_versions_, true)) {
                caller_.on_notice(
                    "the bucket is versioned, so removed objects take up space until a lifecycle rule expires their "
                    "noncurrent versions");
            }
        }
    }
    return removed;
}

}  // namespace

Result<std::unique_ptr<backup::Store>> open_store(const std::string& address, Caller caller) {
    const auto variable = [](const char* name) {
        const char* value = std::getenv(name);
        return std::string(value == nullptr ? "" : value);
    };
    Result<Settings> settings =
        parse_settings(address, {variable, [](const char* path) { return ::access(path, R_OK) == 0; }});
    if (!settings) return fail(settings.error());
    const Result<Curl> curl = open_curl();
    if (!curl) return fail(curl.error());
    return std::make_unique<BucketStore>(*curl, std::move(*settings), std::move(caller));
}

}  // namespace quern::s3
