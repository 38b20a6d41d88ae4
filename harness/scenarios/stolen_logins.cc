#include "harness/scenarios/stolen_logins.h"

#include "harness/hostile/as_a_node.h"
#include "harness/testbed/client_numbers.h"
#include "sim/world/relay.h"
#include "system/base/cluster_keys.h"

namespace quern::harness {

namespace {

using client_numbers::thief;
using client_numbers::victim;

constexpr uint16_t trap_port = 9000;

bool logs_in(TestBed& bed, uint32_t machine, const Endpoint& to, const hostile::Credentials& as) {
    const sim::SimTime began = bed.now();
    const hostile::RawConnection login(bed.host().client_env(machine), to, as, hostile::RawConnection::Login::whole);
    bed.clock().run_until([&] { return login.up() || login.gone(); }, Duration::seconds(10));
    if (!login.up() && bed.now() > began + Duration::seconds(2) && bed.clock().time_left()) {
        bed.found("H6", "a stolen login is neither accepted nor refused");
    }
    return login.up();
}

}  // namespace

void try_stolen_logins(TestBed& bed, const hostile::Ground& ground) {
    // A client was led to the thief, who passes its login on to a balancer.
    const Endpoint trap{"c" + std::to_string(thief), trap_port};
    const sim::Relay relay(bed.host().client_env(thief), trap, ground.balancers.front());
    if (logs_in(bed, victim, trap, ground.users[static_cast<size_t>(hostile::Role::receiver)])) {
        bed.found("H6", "somebody who passed on a client's login got a session with it");
    }
    // The thief knows the cluster's secret and the name of another node, but has no certificate.
    const sim::Machine& machine = *bed.cluster().storage_machines().front();
    const node::Node* node = bed.cluster().node_on(machine);
    replica::ReplicaHost* other = bed.cluster().host_on(*bed.cluster().storage_machines().back());
    if (node == nullptr || other == nullptr) return;
    const std::vector<uint8_t> secret = ClusterKeys(node->config().cluster_secrets).current().peer;
    const hostile::Credentials credentials =
        hostile::node_credentials(other->self(), other->node_storage()->superblock().node_uuid, secret);
    if (logs_in(bed, thief, {machine.name(), sim::peer_port}, credentials)) {
        bed.found("H6", "somebody without a certificate was accepted as a node, since he knew the cluster's secret");
    }
}

}  // namespace quern::harness
