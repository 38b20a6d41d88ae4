// The planted bugs (planted_bugs.h) of FIFO queues, tenants, priorities, pauses, dead letters, redrives,
// subscriptions, and the port for SQS.
#pragma once

// clang-format off
#define QUERN_PLANTED_FLOW_BUG_LIST(X) \
    X(lease_opens_group, "queue", \
      "a leased message of a FIFO queue does not hold the rest of its group") \
    X(batch_skips_leased, "queue", \
      "a receive goes on in a message group behind a message that is leased") \
    X(delete_wakes_nobody, "queue", \
      "a delete opens a message group, and parked receives do not hear of it") \
    X(delete_forgets_id, "queue", \
      "a deduplication id counts only while its message is there") \
    X(scope_ignored, "queue", \
      "deduplication ids count for the whole queue, though their scope is the group") \
    X(body_beats_id, "queue", \
      "the hash of the body is used though the message has a deduplication id") \
    X(purge_keeps_ids, "queue", \
      "a purge leaves the deduplication ids") \
    X(ids_not_in_snapshot, "queue", \
      "deduplication ids are lost with a snapshot") \
    X(changed_attempt_repeated, "queue", \
      "a receive attempt id brings messages whose leases were changed since") \
    X(priority_ignored, "queue", \
      "all priorities are served alike") \
    X(leases_do_not_count, "queue", \
      "a tenant who holds many leases is served as early as one who holds none") \
    X(tenant_keeps_its_turn, "queue", \
      "a tenant who was served stays at the front of the line") \
    X(pause_hands_out, "queue", \
      "a paused queue hands out messages") \
    X(resume_wakes_nobody, "queue", \
      "parked receives do not hear that a pause has ended") \
    X(one_receive_too_many, "queue", \
      "a message is received once more than its redrive policy allows") \
    X(dead_letter_deleted, "queue", \
      "an old receipt deletes a message that is on its way to another queue") \
    X(batch_begun_again, "queue", \
      "dead letters get a new batch while their first one is under way") \
    X(batch_admitted_twice, "queue", \
      "a repeated batch is taken in again") \
    X(late_batch_admitted, "queue", \
      "a batch is taken in again after a later one") \
    X(late_end_taken, "queue", \
      "the end of an earlier batch ends the present one") \
    X(full_target_says_taken, "queue", \
      "a full queue says that it has taken the whole batch") \
    X(purge_forgets_arrivals, "queue", \
      "a purge forgets which batches have come") \
    X(redrive_overtakes, "queue", \
      "a redrive takes a message of a FIFO queue before an earlier one of its group") \
    X(redrive_mixes_sources, "queue", \
      "a redrive takes dead letters of several queues back to one of them") \
    X(redrive_without_end, "queue", \
      "a redrive also takes what has come since it began") \
    X(rate_ignored, "queue", \
      "a redrive does not wait between its batches") \
    X(doubt_keeps_batch, "balancer", \
      "a batch whose admission is in doubt is ended as refused") \
    X(courier_called_once, "replica", \
      "a leader does not ask again for a courier that has given up") \
    X(passing_receive_gives_up, "replica", \
      "a receive that has passed many dead letters answers that the queue is empty") \
    X(one_credit_too_many, "client", \
      "a subscription hands over one message more than its credit") \
    X(followers_fetched_ahead, "client", \
      "a subscription fetches several messages of a FIFO group at once") \
    X(invocation_id_ignored, "sqs", \
      "a request that an SDK repeats counts as a new one") \
    X(old_signature_accepted, "sqs", \
      "a signature holds for ever") \
    X(unsigned_target_accepted, "sqs", \
      "the header that names the action need not be signed") \
    X(known_connection_unchecked, "door", \
      "a signature is not checked if the last request had the same credential")
// clang-format on
