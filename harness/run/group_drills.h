// Drills that do one thing to the group of the calm queue, in a cluster that is otherwise well. Each returns whether it
// came to something that could be judged.
#pragma once

#include "harness/run/administrator.h"
#include "harness/run/drill_ground.h"

namespace quern::harness {

struct GroupDrill {
    TestBed& bed;
    Supervisor& supervisor;
    DrillGround& ground;
    GroupId group;
    std::vector<sim::Machine*> voters;  // three or more; the first led when the drill began

    raft::Status status(const sim::Machine* voter) const { return ground.status_on(*voter, group); }
    NodeId node(const sim::Machine* voter) const { return bed.cluster().host_on(*voter)->self(); }
};

// L16: leadership goes where an administrator sends it, and leaves a node with a cut link or a full disk.
bool drill_hand_over(const GroupDrill& drill, Administrator& administrator);
// True if that drill fills a disk in a run of this plan; otherwise it cuts a link.
bool hand_over_fills_disk(const RunPlan& plan);
// L17: an idle group hibernates. It then replaces a leader that is gone, and keeps one that is not.
bool drill_sleep(const GroupDrill& drill);
// R18: the second voter recovers a batch whose head is lost from the copy of that head, without help.
bool drill_lost_head(const GroupDrill& drill);
// L21: a leader whose copy of a body has rotted hands out the message all the same, with the copy of a peer.
bool drill_rotten_body(const GroupDrill& drill, WorkClient& client);

}  // namespace quern::harness
