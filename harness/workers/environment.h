// The environment of the user's programs. It points them at the gateway, and hides the user's AWS settings and
// credentials so that a test cannot use a real account by accident.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "harness/gateway/gateway.h"

namespace quern::harness::workers {

class Environment {
public:
    // Starts from this process's environment.
    explicit Environment(const std::string& endpoint);

    void set(const std::string& name, const std::string& value) { variables_[name] = value; }
    // The first queue that is added is also the default queue.
    void add_queue(const std::string& name, const std::string& url);
    // Likewise.
    void add_topic(const std::string& name, const std::string& arn);

    // Returns NAME=VALUE entries. `worker` is 0 for the setup, produce and check commands.
    std::vector<std::string> entries(const gateway::Identity& identity, uint32_t worker) const;

private:
    void bypass_proxies();
    void add_named(const std::string& kind, const std::string& name, const std::string& value);

    std::map<std::string, std::string> variables_;
};

}  // namespace quern::harness::workers
