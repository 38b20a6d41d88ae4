#include "system/cli/s3_store.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <fmt/format.h>

#include "system/backup/manifest.h"
#include "system/base/telemetry/log.h"
#include "system/os/block.h"
#include "system/wire/characters.h"

namespace quern::cli {

namespace {

constexpr size_t object_bytes_max = size_t{1} << 30;
constexpr unsigned s3_attempts_max = 4;

std::string variable(const char* name, std::string otherwise = {}) {
    const char* value = std::getenv(name);
    return value != nullptr && *value != '\0' ? value : otherwise;
}

// The functions of libcurl. It stays loaded until the process ends.
struct Curl {
    void* library = ::dlopen("libcurl.so.4", RTLD_NOW);
#define QUERN_CURL(name)          \
    decltype(&curl_##name) name = \
        library == nullptr ? nullptr : reinterpret_cast<decltype(&curl_##name)>(::dlsym(library, "curl_" #name))
    QUERN_CURL(easy_init);
    QUERN_CURL(easy_reset);
    QUERN_CURL(easy_setopt);
    QUERN_CURL(easy_perform);
    QUERN_CURL(easy_getinfo);
    QUERN_CURL(easy_strerror);
    QUERN_CURL(easy_cleanup);
    QUERN_CURL(slist_append);
    QUERN_CURL(slist_free_all);
#undef QUERN_CURL
};

class S3Store final : public backup::Store {
public:
    S3Store(const Curl& curl, std::string address, std::string url, std::string region)
        : curl_(curl),
          handle_(curl.easy_init()),
          address_(std::move(address)),
          url_(std::move(url)),
          region_(std::move(region)) {}
    ~S3Store() override { curl_.easy_cleanup(handle_); }

    std::string place() const override { return address_; }

    Result<std::string> get(const std::string& name) override {
        Result<Answer> answer = ask("GET", name, {});
        if (!answer) return fail(answer.error());
        if (answer->status == 200) return std::move(answer->body);
        return answer->status == 404 && code_in(*answer) != "NoSuchBucket" ? fail(ErrorCode::not_found, name)
                                                                           : refused("read", name, *answer);
    }

    // The store has checked the bytes of an object against their checksum, so its name and length are enough.
    Result<bool> add(const std::string& name, std::string_view bytes) override {
        const Result<Answer> there = ask("HEAD", name, {});
        if (!there) return fail(there.error());
        if (there->status == 200 && there->length == std::ssize(bytes)) return false;
        const Result<void> written = publish(name, bytes);
        return written ? Result<bool>(true) : fail(written.error());
    }

    Result<void> publish(const std::string& name, std::string_view bytes) override {
        const Result<Answer> answer = ask("PUT", name, bytes);
        if (!answer) return fail(answer.error());
        return answer->status == 200 ? Result<void>() : refused("write", name, *answer);
    }

private:
    struct Answer {
        long status = 0;
        curl_off_t length = 0;
        std::string body;
    };

    static std::string code_in(const Answer& answer) {
        const size_t begin = answer.body.find("<Code>");
        if (begin == std::string::npos) return {};
        return printable(answer.body.substr(begin + 6, answer.body.find('<', begin + 6) - begin - 6));
    }

    Failure refused(std::string_view verb, const std::string& name, const Answer& answer) const {
        const ErrorCode code = answer.status == 403   ? ErrorCode::permission_denied
                               : answer.status == 507 ? ErrorCode::no_space
                                                      : ErrorCode::io_failed;
        return fail(Error(code, fmt::format("cannot {} {}/{}: the store answers {} {}", verb, address_, name,
                                            answer.status, code_in(answer)))
                        .with_outcome(Outcome::not_applied)
                        .with_advice());
    }

    static size_t take(char* bytes, size_t, size_t count, void* body) {
        auto& all = *static_cast<std::string*>(body);
        return all.append(bytes, count).size() <= object_bytes_max ? count : 0;
    }

    void set(CURLoption option, auto value) const { curl_.easy_setopt(handle_, option, value); }

    void prepare(std::string_view method, const std::string& name, std::string_view bytes) const {
        curl_.easy_reset(handle_);
        set(CURLOPT_URL, (url_ + "/" + name).c_str());
        set(CURLOPT_PROTOCOLS_STR, "http,https");
        set(CURLOPT_AWS_SIGV4, ("aws:amz:" + region_ + ":s3").c_str());
        set(CURLOPT_USERNAME, variable("AWS_ACCESS_KEY_ID").c_str());
        set(CURLOPT_PASSWORD, variable("AWS_SECRET_ACCESS_KEY").c_str());
        if (const std::string file = variable("AWS_CA_BUNDLE"); !file.empty()) set(CURLOPT_CAINFO, file.c_str());
        set(CURLOPT_CONNECTTIMEOUT, 10L);
        set(CURLOPT_LOW_SPEED_LIMIT, 1024L);
        set(CURLOPT_LOW_SPEED_TIME, 30L);
        set(CURLOPT_WRITEFUNCTION, &take);
        if (method == "HEAD") set(CURLOPT_NOBODY, 1L);
        if (method != "PUT") return;
        set(CURLOPT_CUSTOMREQUEST, "PUT");
        set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(bytes.size()));
        set(CURLOPT_POSTFIELDS, bytes.data());
    }

    // Tries again after a fault of the network or of the store.
    Result<Answer> ask(std::string_view method, const std::string& name, std::string_view bytes) const {
        prepare(method, name, bytes);
        curl_slist* headers =
            curl_.slist_append(nullptr, ("x-amz-content-sha256: " + backup::sha256_text(bytes)).c_str());
        if (method == "PUT") headers = curl_.slist_append(headers, "Content-Type: application/octet-stream");
        if (const std::string token = variable("AWS_SESSION_TOKEN"); !token.empty())
            headers = curl_.slist_append(headers, ("x-amz-security-token: " + token).c_str());
        set(CURLOPT_HTTPHEADER, headers);
        Answer answer;
        set(CURLOPT_WRITEDATA, &answer.body);
        CURLcode code = CURLE_OK;
        for (unsigned attempt = 0; attempt < s3_attempts_max; ++attempt) {
            if (attempt > 0) os::block_for(Duration::milliseconds(250 << attempt));
            answer.body.clear();
            code = curl_.easy_perform(handle_);
            curl_.easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &answer.status);
            curl_.easy_getinfo(handle_, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &answer.length);
            if (code == CURLE_OK && (answer.status < 500 || answer.status == 507)) break;
        }
        curl_.slist_free_all(headers);
        if (code == CURLE_OK) return answer;
        return fail(Error(ErrorCode::io_failed, fmt::format("cannot reach {}: {}", url_, curl_.easy_strerror(code)))
                        .with_outcome(Outcome::not_applied)
                        .with_advice());
    }

    const Curl curl_;
    CURL* const handle_;
    const std::string address_;
    const std::string url_;
    const std::string region_;
};

}  // namespace

Result<std::unique_ptr<backup::Store>> open_s3_store(const std::string& address) {
    const auto wrong = [](std::string why) {
        return fail(Error(ErrorCode::invalid_argument, std::move(why)).with_advice());
    };
    std::string path = address.substr(std::string_view("s3://").size());
    while (path.ends_with('/')) path.pop_back();
    const std::string bucket = path.substr(0, path.find('/'));
    const bool is_plain = std::ranges::all_of(path, [](char c) { return wire::is_name_character(c, "-_./"); });
    if (bucket.empty() || !is_plain || path.find("//") != path.npos || (path + "/").find("./") != path.npos)
        return wrong("write s3://BUCKET/PATH with letters, digits, '-', '_' and '.'");
    if (variable("AWS_ACCESS_KEY_ID").empty() || variable("AWS_SECRET_ACCESS_KEY").empty())
        return wrong("S3 needs the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    const Curl curl;
    if (curl.library == nullptr) return wrong("S3 needs libcurl: apt-get install libcurl4");
    const std::string region = variable("AWS_REGION", variable("AWS_DEFAULT_REGION", "us-east-1"));
    std::string url = variable("AWS_ENDPOINT_URL_S3", variable("AWS_ENDPOINT_URL"));
    while (url.ends_with('/')) url.pop_back();
    url = url.empty() ? fmt::format("https://{}.s3.{}.amazonaws.com{}", bucket, region, path.substr(bucket.size()))
                      : url + "/" + path;
    return std::make_unique<S3Store>(curl, "s3://" + path, url, region);
}

}  // namespace quern::cli
