#include "system/daemon/proxy_settings.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"

namespace quern::daemon {

void read_proxy_settings(ConfigReader& reader, node::Config& config) {
    config.sqs_url = reader.text("sqs_url", "");
    if (const Result<void> valid = node::validate_sqs_url(config); !valid)
        reader.complain("sqs_url", valid.error().detail);
    config.sqs_region_in_urls = reader.flag("sqs_region_in_urls", false);
    config.sqs_retry_recognition = reader.flag("sqs_retry_recognition", true);
    config.http_idle_time =
        reader.duration("http_idle_timeout", Duration::seconds(1), Duration::seconds(24 * 3600), config.http_idle_time);
    for (const std::string& text : reader.list("trusted_proxies")) {
        if (const std::optional<AddressRange> range = AddressRange::parse(text)) {
            config.trusted_proxies.push_back(*range);
            continue;
        }
        reader.complain("trusted_proxies",
                        fmt::format("must list IP addresses or ranges such as \"10.0.0.0/8\", without host names or "
                                    "ports, but has \"{}\"",
                                    printable(text)));
    }
}

}  // namespace quern::daemon
