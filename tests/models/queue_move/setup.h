// Which flaws are put into the protocol, and how far a search looks.
#pragma once

namespace quern::models::queue_move {

// Each flaw takes one rule out.
struct Flaws {
    bool owner_not_told = false;       // A move ends without telling the queue's group of the decision.
    bool stayed_unheard = false;       // A move is decided as stayed before the old group has answered.
    bool both_decisions_win = false;   // DecideMove does not compare the move.
    bool forget_by_group = false;      // ForgetCopy names a group, not the decision that it belongs to.
    bool forget_while_moving = false;  // ForgetCopy is taken while the next move is under way.
    bool deletion_keeps_home = false;  // Deleting a queue does not count as a decision.
    bool forgets_early = false;        // ForgetQueue does not wait for the other group.

    bool begun_anew = false;               // EnsureQueue makes a queue that has moved.
    bool copy_opens_itself = false;        // A closed copy opens for any record.
    bool any_change_opens = false;         // A closed copy opens for a younger record, not only for a younger home.
    bool seal_ignored = false;             // SealQueue answers with the image and leaves the queue open.
    bool seal_takes_older = false;         // A closed copy takes the number of an older move.
    bool late_adoption_taken = false;      // AdoptQueue does not look at the floor.
    bool adopt_without_as_of = false;      // AdoptQueue is compared with the floor by its move alone.
    bool older_adoption_taken = false;     // AdoptQueue replaces a younger copy.
    bool adopted_too_early = false;        // AdoptQueue does not wait until the group's time has reached the image's.
    bool late_drop_takes_all = false;      // DropCopy takes a younger copy, too.
    bool precopy_counts_as_image = false;  // A pre-copy is closed by the move itself, not by the version before it.

    bool results_left_behind = false;       // The results of tokens do not travel.
    bool acknowledged_left_behind = false;  // What a session has acknowledged does not travel.
    bool forgotten_left_behind = false;     // The expiry of forgotten results does not travel.
    bool session_begins_anew = false;       // A session that was forgotten and comes again counts as new.
    bool moving_is_final = false;           // The answer of a closed copy speaks for earlier attempts, too.

    // This one gives up a promise instead: after the end of a move a late message may change a queue, if that heals.
    bool late_seal_may_close = false;
};

struct Bounds {
    int moves = 2;
    int deletions = 0;    // The first may be followed by a queue of the same name.
    int other_drops = 0;  // Another queue that is dropped raises its group's floor.
    int requests = 2;
    int edits = 0;            // An edit changes the queue's attributes.
    bool precopies = false;   // The contents may go to the new group before the seal.
    bool forgetting = false;  // Groups forget the session for want of room, and tokens expire.
};

struct Setup {
    Flaws flaws;
    Bounds bounds;
};

}  // namespace quern::models::queue_move
