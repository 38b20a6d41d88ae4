// Runs all nodes on the loopback device, each behind relays of this process, where no namespaces can be made. Each
// node listens on free ports of an address of its own; others reach it through its relays.
#pragma once

#include <map>
#include <memory>

#include "harness/chaos/hosts.h"
#include "harness/chaos/relay.h"
#include "system/os/os_env.h"

namespace quern::harness::chaos {

class RelayHosts final : public Hosts, private RelayRules {
public:
    // `os` must outlive the object. Fails with address_in_use if there are too few free ports.
    static Result<std::unique_ptr<Hosts>> make(os::OsEnv& os, uint32_t nodes);

    Endpoint client_endpoint(uint32_t node) const override { return at(node, 0); }
    // A node that joins tells others the port on which it listens. So its relay has the same, at another address.
    Endpoint peer_endpoint(uint32_t node) const override {
        return {"127.0.1." + std::to_string(10 + node), at(node, 1).port};
    }
    Endpoint admin_endpoint(uint32_t node) const override { return at(node, 2); }
    Endpoint client_endpoint_for_all(uint32_t node) const override { return at(node, 3); }
    Endpoint peer_endpoint_for_all(uint32_t node) const override { return at(node, 1); }
    std::vector<std::string> enter(uint32_t) const override { return {}; }
    void started(uint32_t node, int process) override { processes_[process] = host_name(node); }
    Result<void> set_links(const Links& links) override;

private:
    static constexpr uint32_t ports_each = 4;
    RelayHosts(os::OsEnv& os, std::vector<uint16_t> ports) : env_(os.env()), ports_(std::move(ports)) {}
    Endpoint at(uint32_t node, uint32_t port) const {
        return {"127.0.0." + std::to_string(10 + node), ports_[ports_each * (node - 1) + port]};
    }

    std::string host_of(const Endpoint& peer, const Endpoint& relay) override;
    bool cut(const std::string& from, const std::string& to) const override;
    Instant due(const std::string& from, const std::string& to, size_t bytes) override;

    Env env_;
    std::vector<uint16_t> ports_;
    std::map<int, std::string> processes_;  // by process id: its host
    Links links_;
    std::map<std::string, Instant> free_at_;  // by host: when all that it sent has left, if its rate is limited
    std::vector<std::unique_ptr<Relay>> relays_;
};

}  // namespace quern::harness::chaos
