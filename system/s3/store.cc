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
constexpr const char* retention_query = "?retention=";

class BucketStore final : public backup::Store {
public:
    BucketStore(const Curl& curl, Settings settings, Caller caller)
        : settings_(std::move(settings)),
          caller_(std::move(caller)),
          signer_(curl, settings_, caller_),
          transfers_(
              curl, settings_, caller_, settings_.bucket_url,
              [this](const Request& request) { return signer_.sign(request); },
              [this](Instant signed_at) { return signer_.give_up(signed_at); }) {}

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
    struct Object {
        std::string name;
        std::string bytes;
        Protection protection;  // of the copy that the bucket has, if any
    };
    struct Read {
        std::string name;
        Pending response{};  // null until it is started
    };

    Result<void> wait_for_uploads();
    void look_up(const std::string& name, std::string bytes);
    void reuse(Object object, const Protection& wanted);
    void upload(Object object);
    void learn_protection(const std::string& name);
    void end_upload(const Result<void>& result);
    void warn_of_expiry(const std::string& name, const Response& response);
    void notice_once(const std::string& text);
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
    std::set<std::string> noticed_;
    // The first file is always uploaded, and shows how the bucket protects new objects. Reused ones must match that.
    std::string first_added_;
    std::optional<Protection> wanted_;
    std::vector<Object> found_;  // they wait for `wanted_`
};

// Returns the error unless the request has succeeded.
Result<void> BucketStore::check(std::string_view verb, const std::string& name, const Result<Response>& response) {
    if (!response) return fail(response.error());
    if (response->status == 200 || (response->status == 204 && verb == "delete")) {
        warn_of_expiry(name, *response);
        return {};
    }
    Error error = refusal(fmt::format("{} {}/{}", verb, settings_.address, name), *response, settings_.region);
    if (verb == "write" && parse_fault(response->body).code == "AccessDenied")
        error.detail += "; if the bucket's policy requires encryption, check --sse and --sse-kms-key-id";
    return fail(std::move(error));
}

void BucketStore::warn_of_expiry(const std::string& name, const Response& response) {
    const std::string expiry = response.header("x-amz-expiration");
    if (!expiry.empty() && !std::exchange(warned_of_expiry_, true)) {
        caller_.on_notice(
            fmt::format("warning: a lifecycle rule will delete {}/{} ({}); new backups reuse old objects, so exempt "
                        "this location from expiration and use `quern backup prune`",
                        settings_.address, name, printable(expiry)));
    }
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
void BucketStore::look_up(const std::string& name, std::string bytes) {
    const auto on_head = [this, name](Request request, const Result<Response>& head) {
        if (!uploaded_ || !head || is_transient(*head)) return end_upload(check("look up", name, head));
        Object object{name, std::move(request.body), Protection(*head)};
        if (head->status != 200 || head->length != std::ssize(object.bytes) || name == first_added_)
            return upload(std::move(object));
        if (is_archived(*head)) {
            notice_once(
                fmt::format("warning: objects in {} are archived and cannot be read; uploading those that "
                            "this backup needs again; exempt this location from archiving",
                            settings_.address));
            return upload(std::move(object));
        }
        warn_of_expiry(name, *head);
        if (wanted_) return reuse(std::move(object), *wanted_);
        found_.push_back(std::move(object));
    };
    transfers_.start({"HEAD", settings_.object_url(name), std::move(bytes)}, on_head);
}

// Object Lock counts from the upload, so an old object would be unlocked before the backup that needs it.
void BucketStore::reuse(Object object, const Protection& wanted) {
    if (!settings_.upload_headers.empty() && !object.protection.is_encrypted_like(wanted))
        return upload(std::move(object));
    if (object.protection.is_locked_like(wanted)) return end_upload({});
    if (object.protection.has_other_mode_than(wanted)) return upload(std::move(object));
    Request extension{"PUT", settings_.object_url(object.name) + retention_query, wanted.retention_document()};
    transfers_.start(std::move(extension),
                     [this, object = std::move(object)](const Request&, const Result<Response>& response) mutable {
                         if (!uploaded_ || !response || response->status == 200 || is_transient(*response))
                             return end_upload(check("lock", object.name, response));
                         notice_once(fmt::format(
                             "warning: cannot extend the Object Lock of objects in {} ({}), so they are uploaded "
                             "again; check the permission s3:PutObjectRetention",
                             settings_.address, status_text(*response)));
                         upload(std::move(object));
                     });
}

void BucketStore::upload(Object object) {
    // A run without the options must not replace a KMS key with the bucket's default.
    const Headers headers =
        settings_.upload_headers.empty() ? object.protection.kms_headers() : settings_.upload_headers;
    const std::string name = object.name;
    transfers_.start({"PUT", settings_.object_url(name), std::move(object.bytes), headers},
                     [this, name](const Request&, const Result<Response>& response) {
                         const Result<void> stored = check("write", name, response);
                         if (stored) written_.push_back(name);
                         if (!stored || name != first_added_) return end_upload(stored);
                         learn_protection(name);
                     });
}

void BucketStore::learn_protection(const std::string& name) {
    const auto on_retention = [this](const Request&, const Result<Response>& response) {
        if (response && response->status == 403) {
            notice_once(
                fmt::format("warning: if {} has Object Lock, the locks of reused objects are not extended; "
                            "grant s3:GetObjectRetention",
                            settings_.address));
        }
        end_upload(response ? Result<void>() : fail(response.error()));
    };
    transfers_.start({"HEAD", settings_.object_url(name)},
                     [=, this](const Request& request, const Result<Response>& head) {
                         if (const Result<void> read = check("look up", name, head); !read) return end_upload(read);
                         const Protection& wanted = wanted_.emplace(*head);
                         for (Object& object : std::exchange(found_, {})) reuse(std::move(object), wanted);
                         // Only a versioned bucket can have a lock that this key may not see.
                         if (wanted.is_locked() || head->header("x-amz-version-id").empty()) return end_upload({});
                         transfers_.start({"GET", request.url + retention_query}, on_retention);
                     });
}

void BucketStore::end_upload(const Result<void>& result) {
    if (uploaded_) uploaded_ = result;
    --uploads_;
}

void BucketStore::notice_once(const std::string& text) {
    if (noticed_.insert(text).second) caller_.on_notice(text);
}

Result<void> BucketStore::add(const std::string& name, std::string_view bytes) {
    if (!uploaded_) return uploaded_;
    ++uploads_;
    if (first_added_.empty()) first_added_ = name;
    look_up(name, std::string(bytes));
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
                 transfers_.wait_for(transfers_.begin(
                     {"PUT", settings_.object_url(name), std::string(bytes), settings_.upload_headers})));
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
            if (response->header("x-amz-delete-marker") == "true") {
                notice_once(
                    "the bucket is versioned, so removed objects take up space until a lifecycle rule expires their "
                    "noncurrent versions");
            }
        }
    }
    return removed;
}

}  // namespace

Result<std::unique_ptr<backup::Store>> open_store(const std::string& address, const ServerEncryption& encryption,
                                                  Caller caller) {
    const auto variable = [](const char* name) {
        const char* value = std::getenv(name);
        return std::string(value == nullptr ? "" : value);
    };
    Result<Settings> settings =
        parse_settings(address, {variable, [](const char* path) { return ::access(path, R_OK) == 0; }});
    if (!settings) return fail(settings.error());
    settings->upload_headers = encryption.headers();
    const Result<Curl> curl = open_curl();
    if (!curl) return fail(curl.error());
    return std::make_unique<BucketStore>(*curl, std::move(*settings), std::move(caller));
}

}  // namespace quern::s3
