#include "system/sqs/queue_url.h"

#include "system/metadata/validate.h"

namespace quern::sqs {

namespace {

std::string_view path_in_url(std::string_view url) {
    if (const size_t scheme = url.find("://"); scheme != std::string_view::npos) {
        url.remove_prefix(std::min(url.find('/', scheme + 3), url.size()));
    }
    if (url.ends_with('/')) url.remove_suffix(1);
    return url;
}

}  // namespace

std::optional<QueueUrl> parse_queue_url(std::string_view url) {
    url = path_in_url(url);
    const size_t name_at = url.rfind('/') + 1;
    if (!metadata::validate_queue_name(url.substr(name_at))) return std::nullopt;
    QueueUrl parsed{{}, {}, std::string(url.substr(name_at))};
    if (name_at == 0) return parsed;
    if (!url.starts_with('/')) return std::nullopt;
    std::string_view owner = url.substr(0, name_at - 1);
    owner.remove_prefix(owner.rfind('/') + 1);
    if (owner == "queue") return parsed;
    if (const size_t dot = owner.find('.'); dot != std::string_view::npos) {
        if (!metadata::validate_region(owner.substr(0, dot))) return std::nullopt;
        parsed.region = owner.substr(0, dot);
        owner.remove_prefix(dot + 1);
    }
    if (!metadata::validate_account(owner)) return std::nullopt;
    parsed.account = owner;
    return parsed;
}

std::optional<QueueUrl> parse_lenient_queue_url(std::string_view url) {
    const std::string_view path = path_in_url(url);
    std::optional<QueueUrl> parsed = parse_queue_url(path.rfind('/') == 0 ? path.substr(1) : url);
    if (parsed) parsed->account.clear();
    return parsed;
}

std::string path_of(const QueueUrl& url) {
    return '/' + url.region + (url.region.empty() ? "" : ".") + url.account + '/' + url.name;
}

}  // namespace quern::sqs
