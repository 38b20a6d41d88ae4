// Three or more storage nodes, which the test plays with a real catalogue; a real balancer; and raw clients, in a
// simulated world. Nodes answer like a healthy cluster unless a test changes that.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "system/balancer/balancer.h"
#include "system/base/tuning.h"
#include "system/link/link.h"
#include "system/metadata/catalogue.h"
#include "tests/unit/balancer/fake_node.h"

namespace quern::balancer {

struct Credentials {
    std::string key_id;
    std::string secret;
};

// A simple client connection, which repeats nothing by itself.
class Client final : public link::LinkHandler {
public:
    Client(sim::World& world, sim::Machine& machine, const Endpoint& to, const Credentials& as);

    bool connect(Duration within = Duration::seconds(10));
    bool up() const { return link_->up(); }
    const Error& last_error() const { return link_->last_error(); }
    // Makes a request and waits for the answer.
    Result<wire::Response> ask(const wire::Request& request, Duration within = Duration::seconds(120));
    // Makes a request and returns the answer's error code.
    ErrorCode code(const wire::Request& request);
    // Makes a request without waiting. The answer will be in answers[number].
    uint64_t send(const wire::Request& request);
    void send_raw(BufferChain frame) { link_->send(std::move(frame)); }
    void stop() { link_->stop(); }

    std::map<uint64_t, Result<wire::Response>> answers;

private:
    void on_link_up(link::Link&, const wire::HelloReply&) override {}
    void on_link_down(link::Link&, const Error&) override {}
    void on_link_frame(link::Link&, wire::Frame) override {}

    sim::World& world_;
    std::unique_ptr<link::Link> link_;
    uint64_t last_ = 0;
};

class FakeCluster {
public:
    using Operation = decltype(metadata::Command::operation);

    explicit FakeCluster(uint64_t seed = 1, uint32_t node_count = 3);

    FakeNode& node(uint32_t id) { return *nodes.at(NodeId(id)); }
    // Changes the catalogue without the balancer, as another balancer would.
    metadata::Reply change(Operation operation, Token token = {});
    metadata::Reply apply(const metadata::Command& command);
    metadata::QueueRecord create(const std::string& name);
    Credentials add_user(const std::string& name, std::vector<metadata::Grant> grants,
                         const std::string& account = metadata::default_account);
    std::unique_ptr<Client> client(const Credentials& as);
    std::unique_ptr<Client> connected(const Credentials& as);
    std::unique_ptr<Client> admin() { return connected(administrator); }
    void run(Duration d) { world.run_for(d); }

    // Returns all forwarded client requests at all nodes, in the order in which they came.
    std::vector<Forwarded> client_forwards() const;
    // Returns the queries of this kind at all nodes.
    template <typename Kind>
    size_t count_queries() const {
        size_t count = 0;
        for (const auto& [id, node] : nodes) {
            for (const wire::Query& q : node->queries) count += std::holds_alternative<Kind>(q);
        }
        return count;
    }
    // Returns the answer of a healthy node.
    std::optional<wire::Response> answer(const Forwarded& seen);
    std::optional<wire::QueryReply> answer_query(NodeId node, const wire::Query& query);

    Tuning tuning;  // of the balancer
    sim::World world;
    sim::Machine* balancer_machine = nullptr;
    sim::Machine* client_machine = nullptr;
    metadata::Catalogue catalogue;
    std::map<GroupId, NodeId> leaders;          // 0: none
    std::map<QueueId, CatalogueVersion> known;  // queues that the groups know, with the version of their record
    std::set<QueueId> dropped;
    ClusterTime now{1'000'000};
    size_t lose_answers = 0;  // loses the answers to the next so many changes of the catalogue
    CatalogueVersion floor;
    ClusterKeys keys{{std::vector<uint8_t>(32, 0x42)}};
    std::map<NodeId, std::vector<uint32_t>> node_secrets;  // fingerprints; others have those of `keys`
    Options options;
    Credentials administrator;
    std::map<NodeId, std::unique_ptr<FakeNode>> nodes;
    std::unique_ptr<Balancer> balancer;
    std::vector<Forwarded> order;

private:
    void bootstrap(uint32_t node_count);
    void read_catalogue(const wire::Query& query, wire::QueryReply& reply) const;

    LogIndex index_;
    uint64_t next_key_ = 0;
};

wire::Request on_queue(const std::string& name, wire::Operation operation);
wire::Request on_queue(QueueId id, wire::Operation operation);
wire::SendRequest send_of(std::string_view body);
Token token(uint64_t seq);
wire::Response refusal(ErrorCode code, NodeId leader = {});

}  // namespace quern::balancer
