#include "harness/workers/environment.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cctype>
#include <string_view>

namespace quern::harness::workers {

Environment::Environment(const std::string& endpoint) {
    for (char** next = environ; *next != nullptr; ++next) {
        const std::string_view entry = *next;
        const size_t equals = entry.find('=');
        if (equals == std::string_view::npos || entry.starts_with("AWS_") || entry.starts_with("QUERN_SIM_")) continue;
        variables_.emplace(entry.substr(0, equals), entry.substr(equals + 1));
    }
    set("AWS_ENDPOINT_URL", endpoint);
    set("AWS_ENDPOINT_URL_SQS", endpoint);
    set("AWS_ENDPOINT_URL_SNS", endpoint);
    set("AWS_SECRET_ACCESS_KEY", "quern-sim");
    set("AWS_REGION", "us-east-1");
    set("AWS_DEFAULT_REGION", "us-east-1");
    set("AWS_CONFIG_FILE", "/dev/null");
    set("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
    set("BOTO_CONFIG", "/dev/null");
    set("AWS_EC2_METADATA_DISABLED", "true");
    // An SDK sleeps in real time between attempts: boto3 for up to 15 s in all, if it may make five.
    set("AWS_MAX_ATTEMPTS", "2");
    // Otherwise a killed Python program loses what it has printed.
    variables_.emplace("PYTHONUNBUFFERED", "1");
    bypass_proxies();
}

// Programs differ in which spelling they read, and fall back on the other.
void Environment::bypass_proxies() {
    const std::string lower = variables_["no_proxy"];
    const std::string upper = variables_["NO_PROXY"];
    const auto with_loopback = [](const std::string& hosts) {
        return hosts == "*" ? hosts : hosts + (hosts.empty() ? "" : ",") + "127.0.0.1,localhost";
    };
    set("no_proxy", with_loopback(lower.empty() ? upper : lower));
    set("NO_PROXY", with_loopback(upper.empty() ? lower : upper));
}

void Environment::add_queue(const std::string& name, const std::string& url) { add_named("QUEUE_URL", name, url); }

void Environment::add_topic(const std::string& name, const std::string& arn) { add_named("TOPIC_ARN", name, arn); }

void Environment::add_named(const std::string& kind, const std::string& name, const std::string& value) {
    std::string variable = "QUERN_SIM_" + kind;
    if (variables_.emplace(variable, value).second) set(kind, value);
    variable += '_';
    for (const unsigned char c : name) variable += std::isalnum(c) != 0 ? static_cast<char>(std::toupper(c)) : '_';
    variables_.emplace(variable, value);
}

std::vector<std::string> Environment::entries(const gateway::Identity& identity, uint32_t worker) const {
    std::vector<std::string> all = {"AWS_ACCESS_KEY_ID=" + identity.access_key, "QUERN_SIM_URL=" + identity.sim_url};
    if (worker != 0) all.push_back(fmt::format("QUERN_SIM_WORKER={}", worker));
    std::map<std::string, std::string> variables = identity.variables;
    variables.insert(variables_.begin(), variables_.end());
    all.reserve(all.size() + variables.size());
    for (const auto& [name, value] : variables) all.push_back(fmt::format("{}={}", name, value));
    return all;
}

}  // namespace quern::harness::workers
