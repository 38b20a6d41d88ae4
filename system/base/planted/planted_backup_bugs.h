// The planted bugs (planted_bugs.h) of backups, restores and last errors. Only `quern-sim backups` can catch them.
#pragma once

// clang-format off
#define QUERN_PLANTED_BACKUP_BUG_LIST(X) \
    X(cut_one_entry_late, "replica", \
      "a group's cut includes the first entry that is later than it") \
    X(cut_leaves_leases_out, "queue", \
      "a backup has only the messages that nobody had received") \
    X(cut_lets_bodies_go, "replica", \
      "the body of a message that is deleted after the cut is dropped at once") \
    X(queue_moves_across_cut, "metadata", \
      "queues move between groups while a backup is being taken") \
    X(page_restored_twice, "queue", \
      "a page of a backup that comes again is appended again") \
    X(error_of_first_in_batch, "balancer", \
      "all dead letters of a batch get the last error of the first one") \
    X(redrive_ignores_choice, "queue", \
      "a redrive of chosen dead letters takes all")
// clang-format on
