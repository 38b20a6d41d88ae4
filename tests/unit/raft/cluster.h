// A group of replicas in memory for tests. Each has a disk image with exactly what persisted outputs wrote, and a
// list of what it applied. The test decides when the network delivers messages. A Checker checks safety after every
// step.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "system/raft/raft.h"

namespace quern::raft::testing {

std::vector<NodeId> ids(std::initializer_list<uint32_t> list);

// What survives a crash.
struct DiskImage {
    HardState hard_state;
    SnapshotMeta snapshot;
    std::vector<std::string> snapshot_state;  // what was applied up to the snapshot
    std::vector<Entry> entries;               // after the snapshot
    // The entries from the first damaged one on, with their terms (0: not known). `intact` holds an entry that is not
    // damaged itself.
    struct Lost {
        Term term;
        std::optional<Entry> intact;
    };
    std::vector<Lost> lost;
    bool was_damaged = false;
    LogIndex settled_at;  // see Options; a real node has it from the catalogue

    LogIndex last() const { return snapshot.index.plus(entries.size()); }
    Term term_at(LogIndex index) const;
    void write(const Output& output);
    void install(const SnapshotMeta& meta, std::vector<std::string> state, bool keep_suffix);
    // Makes `count` entries from `from` on unreadable. Storage may still know their terms.
    void damage(LogIndex from, uint64_t count, bool terms_known);
    // Moves entries from the start of `lost` back to `entries` if they are intact by now.
    void settle();
    const Entry* intact(LogIndex index) const;  // null if it is not there or damaged
    LogIndex faulty_from() const { return lost.empty() ? LogIndex{} : last().next(); }
    LogIndex end() const { return last().plus(lost.size()); }
};

struct Node {
    NodeId id;
    DiskImage disk;
    std::unique_ptr<Raft> raft;  // null while crashed
    std::deque<Output> unwritten;
    bool disk_held = false;            // outputs are written only when the test says so
    std::vector<std::string> applied;  // one per index from 1, "" for entries without effect
    std::vector<ReadState> reads;
    std::vector<uint64_t> reads_failed;
    std::vector<LoadRequest> loads;
};

struct SnapshotTransfer {
    NodeId from;
    NodeId to;
    Term term;
    SnapshotMeta meta;
    std::vector<std::string> state;
};

class Checker;

class Cluster {
public:
    struct Settings {
        uint64_t seed = 1;
        size_t append_bytes_max = 0;
        size_t inflight_messages_max = 0;
        size_t uncommitted_bytes_max = 0;
        Duration hibernate_after;
        Duration heartbeat_interval = Duration::milliseconds(100);
    };
    Cluster();
    explicit Cluster(Settings settings);
    ~Cluster();

    Settings& settings() { return settings_; }   // for nodes started from now on
    void add(NodeId id, Configuration initial);  // an empty configuration: waits to be added
    void crash(NodeId id);                       // what was not written is lost
    void restart(NodeId id);
    // Forgets everything but term and vote, and starts the node as a newcomer.
    void erase(NodeId id, LogIndex settled_at);
    bool alive(NodeId id) const { return nodes_.at(id)->raft != nullptr; }
    Node& node(NodeId id) { return *nodes_.at(id); }
    Raft& raft(NodeId id);
    std::vector<NodeId> all() const;
    Instant now() const { return now_; }

    // Takes the outputs of a node: messages go to the network, everything else to its disk queue and its state.
    void pump(NodeId id);
    // Makes the oldest unwritten output durable. Returns false if there is none.
    bool persist_one(NodeId id);
    void persist_all(NodeId id);

    // Delivers the message at index `at` of the network.
    void deliver(size_t at);
    void deliver_copy(const Message& message);
    // Delivers everything in order until nothing is left. Disks that are not held write at once.
    void settle();
    bool cut(NodeId from, NodeId to) const { return cuts_.count({from, to}) != 0; }
    void set_cut(NodeId from, NodeId to, bool cut);
    void heal() { cuts_.clear(); }
    // Tells nodes about their connections, as drivers do: both ends, or all running nodes that are connected to `id`.
    void link_changed(NodeId a, NodeId b);
    void node_changed(NodeId id);
    std::deque<Message>& network() { return network_; }
    std::deque<SnapshotTransfer>& transfers() { return transfers_; }
    // Starts a transfer of the sender's stored snapshot, whether its core wants that or not.
    void offer_stored(NodeId from, NodeId to);
    void finish_transfer(bool ok);  // ends the oldest transfer
    void answer_loads(NodeId id);

    // Restores the lost entries of a node from the disks of running nodes, as far as they have them.
    void repair(NodeId id);

    // Lets time pass and fires deadlines in order. `settled` delivers all messages between them.
    void advance(Duration by, bool settled);
    // Lets time pass without firing deadlines, as if the cluster was paused or a node was not scheduled.
    void skip(Duration by) { now_ = now_ + by; }
    void fire_due(NodeId id);

    void compact(NodeId id, LogIndex index);
    NodeId leader() const;  // the one with the highest term; 0: there is none
    Result<LogIndex> propose(NodeId id, const std::string& payload);
    void campaign(NodeId id);
    void read(NodeId id, uint64_t context);

    // Sets a callback for each message that arrives, or is lost on a cut link or at a crashed node.
    void set_trace(std::function<void(const std::string&)> trace) { trace_ = std::move(trace); }

    // Checks all safety properties. Returns a description of the first failure, or "".
    std::string check();
    // Returns one line with role, term, vote, log positions and configuration.
    std::string describe(NodeId id) const;

private:
    LinkChange seen_of(NodeId other, bool cut) const;
    void start(Node& node);
    void apply(Node& node, const Entry& entry);
    void send(std::vector<Message>& messages);
    void offer(const Node& from, NodeId to);
    Instant next_deadline() const;

    Settings settings_;
    Instant now_;
    std::map<NodeId, std::unique_ptr<Node>> nodes_;
    std::deque<Message> network_;
    std::deque<SnapshotTransfer> transfers_;
    std::set<std::pair<NodeId, NodeId>> cuts_;
    std::unique_ptr<Checker> checker_;
    std::function<void(const std::string&)> trace_;
};

// Returns "1,2,3", with "+old 1,2" and "+learners 4" if there are any.
std::string text_of(const Configuration& configuration);
// Returns "1>2 append term 2 after 3:1 entries 4:2,5:2 commit 3". Positions are index:term.
std::string text_of(const Message& message);

// Nodes 1, 2, 3, all voters.
struct ThreeNodes : Cluster {
    ThreeNodes();
};

}  // namespace quern::raft::testing
