// Gives the audits of Raft and storage a real cluster, and one message, report or disk that breaks a rule.
#include <gtest/gtest.h>

#include <string>

#include "harness/settle/scrub_check.h"
#include "harness/testbed/administrator.h"
#include "harness/testbed/disk_audit.h"
#include "harness/testbed/rot.h"

namespace quern::harness {
namespace {

struct ReplicaAudits : testing::Test {
    using enum raft::MessageKind;

    void SetUp() override {
        audited.watch(bed.cluster());
        ASSERT_TRUE(bed.cluster().wait_healthy(Duration::seconds(10)) && crew.create_queues());
        faults.start({&bed.host().machine(1)});
        supervisor.keep_up(bed.cluster().machines());
        ASSERT_TRUE(administrator.create_queue(last_queue));
        supervisor.wait(Duration::seconds(1));
        leader = bed.cluster().leader_of(metadata_group)->self();
        follower = NodeId(leader.value % 3 + 1);
    }
    raft::Message message(raft::MessageKind kind, NodeId from, NodeId to) const {
        raft::Message made;
        made.kind = kind;
        made.group = metadata_group;
        made.from = from;
        made.to = to;
        made.term = audited.core(leader, metadata_group)->term();
        return made;
    }
    // The follower starts again without its peers, so that nobody repairs it.
    void restart_follower_alone(bool rots) {
        sim::Machine& machine = audited.machine(follower);
        machine.kill();
        if (rots) {
            ASSERT_GT(rot_copies(machine, last_queue), 0U);
        }
        for (const sim::Machine* peer : bed.cluster().machines()) {
            if (peer != &machine) bed.world().fabric().block(peer->index(), machine.index());
        }
        machine.start();
        bed.world().run_for(Duration::milliseconds(200));
    }
    bool good() { return bed.verdict().good(); }
    testing::AssertionResult reports(const std::string& invariant, const std::string& words) {
        std::string all;
        for (const Violation& violation : bed.verdict().violations()) {
            if (violation.invariant == invariant && violation.text.find(words) != std::string::npos)
                return testing::AssertionSuccess();
            all += violation.text + "\n";
        }
        return testing::AssertionFailure() << all;
    }

    const std::string last_queue = "in-the-last-entry";
    RunPlan plan = RunPlan::parse("storage_nodes 3\nqueues 1\nweight_send 1\nscrub_ms 1000\n").value();
    RunOptions options;
    TestBed bed{plan, options};
    FaultInjector faults{bed, options};
    Supervisor supervisor{bed, faults};
    ClientCrew crew{
        bed.host(), plan, bed.recorder(), {bed.cluster().client_endpoints(), sim::admin_key_id, sim::admin_secret, {}}};
    Administrator administrator{bed, supervisor, crew};
    AuditedCluster audited{bed.world(), bed.verdict()};  // for audits that see only what a test tells them
    NodeId leader;
    NodeId follower;
};

TEST_F(ReplicaAudits, an_append_of_several_entries_keeps_its_bound) {
    MessageAudit audit(audited);
    raft::Message append = message(append_request, leader, follower);
    append.entries.resize(2);
    append.entries[0].payload = Buffer::copy_of(std::string(audited.shape().tuning.append_bytes_max, 'x'));
    audit.leaves(append);
    EXPECT_TRUE(good());
    append.entries[1].payload = Buffer::copy_of("x");
    audit.leaves(append);
    EXPECT_TRUE(reports("R19", "an append that is too large"));
}

TEST_F(ReplicaAudits, a_heartbeat_may_be_relayed_but_no_vote) {
    MessageAudit audit(audited);
    for (const raft::MessageKind kind : {heartbeat_response, vote_response}) {
        EXPECT_TRUE(good());
        raft::Message response = message(kind, follower, leader);
        response.relayed = true;
        audit.leaves(response);
    }
    EXPECT_TRUE(reports("R19", "through a relay"));
}

TEST_F(ReplicaAudits, only_a_peer_that_died_is_declared_dead) {
    LinkAudit audit(audited);
    audited.machine(follower).kill();
    audit.peer_died(leader, follower);
    EXPECT_TRUE(good());
    audit.peer_died(leader, NodeId(follower.value % 3 + 1));
    EXPECT_TRUE(reports("R20", "for dead 1 times, but it died 0 times"));
}

TEST_F(ReplicaAudits, a_death_is_declared_before_the_next_process_is_met) {
    LinkAudit audit(audited);
    audit.peer_met(leader, follower, 1);
    audited.machine(follower).kill();
    audit.peer_died(leader, follower);
    audit.peer_met(leader, follower, 2);
    EXPECT_TRUE(good());
    audit.peer_met(leader, follower, 3);
    EXPECT_TRUE(reports("R20", "has not noticed that the old one died"));
}

TEST_F(ReplicaAudits, only_a_committed_entry_is_applied) {
    replica::ReplicaObserver& auditor = bed.auditor();
    const raft::Status status = audited.core(leader, metadata_group)->status();
    EXPECT_TRUE(good());
    auditor.applied(leader, metadata_group, {status.commit.next(), status.term, raft::EntryKind::noop, {}}, 0);
    EXPECT_TRUE(reports("R6", "which is not committed"));
}

TEST_F(ReplicaAudits, a_replica_starts_with_its_last_vote) {
    PromiseAudit audit(audited, 0);
    raft::Restored restored;
    restored.hard_state = {Term(5), leader};
    audited.rules().vote({follower, metadata_group}, Term(5), leader);
    audit.check_recovery(follower, metadata_group, restored);
    EXPECT_TRUE(good());
    restored.hard_state.voted_for = {};
    audit.check_recovery(follower, metadata_group, restored);
    EXPECT_TRUE(reports("R8", "starts without its vote"));
}

TEST_F(ReplicaAudits, a_damaged_replica_votes_as_if_its_log_were_whole) {
    const raft::Status before = audited.core(follower, metadata_group)->status();
    faults.note_damage(audited.machine(follower));
    restart_follower_alone(true);
    ElectionAudit audit(audited);
    raft::Message request = message(vote_request, leader, follower);
    raft::Message vote = message(vote_response, follower, leader);
    request.log_term = before.term;
    request.term = vote.term = before.term.next();
    for (const LogIndex end : {before.last, before.last.prev()}) {
        EXPECT_TRUE(good());
        request.index = end;
        audit.check_vote(leader, request);
        audit.check_vote(follower, vote);
    }
    EXPECT_TRUE(reports("R11", "its own was damaged"));
}

// In the next two tests the fault injector does not know of the damage, so the node's report counts as false.
TEST_F(ReplicaAudits, a_start_finds_no_damage_on_a_healthy_disk) {
    restart_follower_alone(false);
    EXPECT_TRUE(good());
    follower = NodeId(follower.value % 3 + 1);
    restart_follower_alone(true);
    EXPECT_TRUE(reports("R22", "damaged, though its disk is sound"));
}

TEST_F(ReplicaAudits, the_scrub_finds_no_damage_on_a_healthy_disk) {
    supervisor.wait(Duration::seconds(3));
    check_scrub_is_silent(bed, faults);
    EXPECT_TRUE(good());
    ASSERT_GT(rot_copies(audited.machine(follower), last_queue), 0U);
    supervisor.wait(Duration::seconds(3));
    check_scrub_is_silent(bed, faults);
    EXPECT_TRUE(reports("R22", "reports damage, though its disk is sound"));
}

TEST_F(ReplicaAudits, a_group_settles_only_on_its_committed_members) {
    BodyAudit bodies(audited);
    MembershipAudit members(audited, bodies);
    metadata::GroupRecord record = audited.host(leader)->catalogue().groups().back();
    record.target = record.replicas;
    members.recorded(record, {});
    EXPECT_TRUE(good());
    record.target.clear();
    record.version = record.version.next();
    members.recorded(record, {});
    EXPECT_TRUE(reports("R24", "settles, but has committed other members"));
}

TEST_F(ReplicaAudits, a_scrub_that_runs_repairs_in_time) {
    check_scrub_repairs(bed, faults, supervisor, administrator);
    EXPECT_TRUE(good());
    EXPECT_EQ(bed.tallies()["scrub.repairs"], 1U);
}

TEST_F(ReplicaAudits, a_scrub_that_never_runs_repairs_nothing) {
    for (sim::Machine* machine : bed.cluster().storage_machines()) {
        bed.cluster().config_of(*machine).scrub.interval = Duration::zero();
        machine->kill();
        machine->start();
    }
    ASSERT_TRUE(bed.cluster().wait_healthy(Duration::seconds(10)));
    check_scrub_repairs(bed, faults, supervisor, administrator);
    EXPECT_TRUE(reports("R21", "the scrub does not repair"));
}

}  // namespace
}  // namespace quern::harness
