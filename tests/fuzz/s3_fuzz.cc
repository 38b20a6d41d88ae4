// Fuzzes what an S3 store sends, and the settings for reaching it. Whatever it sends, an error is one printable line.
#include <algorithm>
#include <cstdlib>

#include "system/base/buffer.h"
#include "system/s3/response.h"
#include "system/s3/settings.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    const std::string text(as_text({data, size}));
    const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
    const s3::Response response{400, -1, {{"x-amz-bucket-region", s3::parse_fault(text).message}}, text};
    if (!std::ranges::all_of(s3::refusal("read", response, "here").detail, is_printable)) std::abort();
    const Result<s3::ListingPage> page = s3::parse_listing(text);
    if (page && std::ranges::count(page->files, "", &backup::StoredFile::name) > 0) std::abort();
    const size_t space = std::min(text.find(' '), text.size());
    const s3::Host host{[&](const char*) { return text.substr(space); }, [](const char*) { return false; }};
    const Result<s3::Settings> settings = s3::parse_settings(text.substr(0, space), host);
    if (settings && !std::ranges::all_of(settings->listing_url("data/", text), is_printable)) std::abort();
    const auto only_uri = [&](std::string_view name) { return name.ends_with("FULL_URI") ? text : ""; };
    (void)s3::parse_settings("s3://b", {only_uri, host.has_file});
    if (const std::optional<s3::Credentials> credentials = s3::parse_credentials(text)) {
        for (const auto& [name, value] : s3::signed_headers({"GET", "http://store/b"}, *credentials, "here", {})) {
            if (value.find_first_of("\r\n") != value.npos) std::abort();
        }
    }
    return 0;
}
