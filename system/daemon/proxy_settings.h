// Reads the settings for running behind a proxy or load balancer (docs/operating/proxies.md).
#pragma once

#include "system/daemon/config_reader.h"
#include "system/node/node.h"

namespace quern::daemon {

// Reads sqs_url, sqs_region_in_urls, sqs_retry_recognition, http_idle_timeout and trusted_proxies.
void read_proxy_settings(ConfigReader& reader, node::Config& config);

}  // namespace quern::daemon
