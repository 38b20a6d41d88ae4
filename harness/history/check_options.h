// What a checker must know about a run besides its operations.
#pragma once

#include <cstdint>

namespace quern::harness {

class Disturbances;

struct CheckOptions {
    // Time of day at the start of the history, by a clock that is right. 0: there is none, or so many nodes' clocks
    // were wrong that cluster time must not be compared with it.
    int64_t started_wall_ms = 0;
    // How far cluster time may be from the true time.
    int64_t clock_slack_ms = 1'000;
    // How much later a lease may end for each message of the history (L4). Only if an entry sweeps so few messages that
    // a run has more of them than a few entries can sweep.
    int64_t sweep_ms_per_message = 0;
    // For how long after its revocation a permission may still work (Q19); 0: not judged.
    int64_t revocation_ms = 0;
    // True if contents were damaged on disks, so that a receive may get nothing instead of a damaged message.
    bool damage = false;
    // Within this time a waiting receive must get a message that was sent. Only for runs in which nothing was in
    // anybody's way; 0: not judged.
    int64_t prompt_ms = 0;
    // Within this time after the last message was removed, the client that empties the queues must find the queue
    // empty (L3). Only if nothing keeps messages from it; 0: not judged.
    int64_t drain_ms = 0;
    // True if the history holds every deletion of a queue that anybody asked for.
    bool deletions_told = false;
    // True if the history holds every change of the queues that it creates, and reads report all that they were told.
    // Only then are attributes, listings, redrives and the causes of application errors checked.
    bool changes_recorded = false;
    // True if a listing may show queues that the history does not create.
    bool lists_other_queues = false;
    // True if a user may use up its share of the catalogue.
    bool catalogue_may_be_full = false;
    // True if the cluster begins below evidence_level, where a partitioned queue cannot be redriven and loses the totals
    // of removed partitions.
    bool begins_at_older_level = false;

    // History files lack the fields below.

    // If set, it replaces `damage`, and `prompt_ms` applies to every call that nothing in it excuses.
    const Disturbances* disturbances = nullptr;
    // If `started_wall_ms` is 0 because clocks went wrong in mid-run: when they did, and the value until then.
    int64_t clocks_wrong_from_ns = 0;
    int64_t early_started_wall_ms = 0;

    // Returns `started_wall_ms` for a check that looks at nothing later than `ns`.
    int64_t started_wall_ms_at(int64_t ns) const {
        return ns < clocks_wrong_from_ns ? early_started_wall_ms : started_wall_ms;
    }
};

}  // namespace quern::harness
