// The list of planted bugs: name, room, what goes wrong. By room; most are from docs/testing/scenarios.md.
#pragma once

// clang-format off
#define QUERN_PLANTED_BUG_LIST(X) \
    /* storage */ \
    X(ack_before_sync, "storage", \
      "a WAL write is called durable before it is synced") \
    X(sync_error_retried, "storage", \
      "a failed sync is tried again, and its success believed") \
    X(truncation_not_logged, "storage", \
      "a cut of the log is not recorded; replay brings the tail back") \
    X(wal_checksum_ignored, "storage", \
      "replay takes entries that do not match their checksum") \
    X(damage_taken_for_torn_tail, "storage", \
      "a damaged last batch is dropped as if it had never been acknowledged") \
    X(watermark_ignored, "storage", \
      "a node starts although its log has lost its last segment") \
    X(read_not_checked, "storage", \
      "an entry that is read back is not held against its checksum") \
    X(segments_freed_too_early, "storage", \
      "groups without a snapshot do not keep WAL segments") \
    X(snapshot_not_synced, "storage", \
      "a snapshot file is named before its bytes are synced") \
    X(snapshot_folder_not_synced, "storage", \
      "the name of a snapshot file is not synced") \
    X(bodies_not_synced, "storage", \
      "bodies that were carried over are not synced before the log is cut") \
    X(footer_before_records, "storage", \
      "a file of bodies gets its footer before its records are synced") \
    X(rewritten_bodies_not_synced, "storage", \
      "a file of bodies is removed before the copies of its live bodies are synced") \
    X(empty_body_file_stays, "storage", \
      "a file of bodies stays for ever if its first write found the disk full") \
    X(body_segment_freed_alive, "storage", \
      "a body segment is removed though a few of its bodies live") \
    X(segments_never_freed, "storage", \
      "the log is cut, but its segments stay") \
    X(old_snapshots_stay, "storage", \
      "the files of earlier snapshots are not removed") \
    X(full_disk_remembered, "storage", \
      "a disk that was full once takes no messages before a restart") \
    X(full_disk_is_failure, "storage", \
      "a disk without room is taken for a broken one") \
    X(each_body_reads_its_entry, "storage", \
      "an entry is read once for each body that is wanted of it") \
    X(bodies_read_without_bound, "storage", \
      "bodies are read at once for all who ask, however much that is") \
    X(failed_read_keeps_turn, "storage", \
      "a read that failed goes on counting as one under way") \
    /* raft */ \
    X(vote_cleared_on_step_down, "raft", \
      "a step down within a term forgets the vote") \
    X(votes_counted_not_voters, "raft", \
      "a vote that comes twice counts twice") \
    X(stale_vote_counted, "raft", \
      "a vote of an earlier term counts in this one") \
    X(vote_ignores_log, "raft", \
      "a vote is given though the candidate lacks entries") \
    X(damaged_replica_votes, "raft", \
      "a replica with a damaged log votes by what is left of it") \
    X(damaged_replica_campaigns, "raft", \
      "a replica with a damaged log stands for election") \
    X(pre_vote_raises_term, "raft", \
      "a pre-vote request changes the term of whom it asks") \
    X(commit_of_old_term, "raft", \
      "entries of earlier terms are committed by counting replicas") \
    X(leader_counts_unsynced, "raft", \
      "a leader counts itself before its own write is durable") \
    X(no_entry_at_term_start, "raft", \
      "a new leader serves without having committed an entry of its term") \
    X(append_cuts_the_rest, "raft", \
      "an append removes what stands behind it, conflict or not") \
    X(append_ignores_term, "raft", \
      "an append is taken without comparing the term before it") \
    X(refusal_is_acknowledgement, "raft", \
      "a leader takes a refused append for an acknowledged one") \
    X(heartbeat_commits_unmatched, "raft", \
      "a heartbeat tells a commit index beyond what the peer acknowledged") \
    X(ack_of_what_is_committed, "raft", \
      "a follower acknowledges all that is committed, though it has less") \
    X(leader_sleeps_on, "raft", \
      "clients who ask followers of a sleeping leader have it replaced") \
    X(refused_link_is_ignored, "raft", \
      "a leader whose process has died is waited for like one that is silent") \
    X(one_witness_is_enough, "raft", \
      "whoever believes the leader dead gets the votes of those that hear it") \
    X(elections_slow_down, "raft", \
      "who stood for election waits twenty timeouts before it does so again") \
    X(commit_waits_for_all, "raft", \
      "a leader does not count itself, so that a group of three waits for both others") \
    X(read_without_round, "raft", \
      "a leader answers reads without asking whether it still leads") \
    X(read_round_reused, "raft", \
      "a read is confirmed by heartbeats that left before it came") \
    /* queue */ \
    X(delay_without_end, "queue", \
      "a message may be delayed for longer than time can count") \
    X(lease_without_end, "queue", \
      "a lease may last for longer than twelve hours") \
    X(receipt_without_epoch, "queue", \
      "a receipt of an earlier lease still deletes and changes") \
    X(receipt_not_authenticated, "queue", \
      "the seal of a receipt is not checked") \
    X(receipt_of_any_queue, "queue", \
      "a receipt of another queue is taken") \
    X(counter_drift, "queue", \
      "a delayed message that becomes ready stays counted as delayed") \
    X(extended_lease_never_ends, "queue", \
      "a lease that was changed is not scheduled to end") \
    X(leases_stand_after_restore, "queue", \
      "leases and delays of a restored state never end") \
    X(snapshot_drops_leases, "queue", \
      "the leases of a restored state end at once") \
    X(tokens_not_in_snapshot, "queue", \
      "what was answered to which token is not in snapshots") \
    X(lease_limit_ignored, "queue", \
      "more messages are leased than the queue allows") \
    X(one_message_too_many, "queue", \
      "a full queue takes one message more") \
    X(leased_message_dropped, "queue", \
      "dropping the oldest message drops one that is leased") \
    X(batch_judged_by_first, "queue", \
      "a batch is acknowledged by what became of its first message") \
    X(retention_from_receive, "queue", \
      "a message that was received does not expire") \
    X(purge_reuses_numbers, "queue", \
      "a purge starts the numbers of messages again") \
    X(purge_not_remembered, "queue", \
      "a repeated purge is carried out again") \
    X(repetition_revives_lease, "queue", \
      "a repeated receive hands out leases that have ended") \
    X(late_duplicate_applied, "queue", \
      "a token that was forgotten is taken for a new one") \
    X(tokens_in_leader_memory, "queue", \
      "what was answered to which token is forgotten when another leader begins") \
    X(token_expiry_ignored, "queue", \
      "a request is applied after its expiry") \
    X(dedup_by_number_alone, "queue", \
      "tokens of all sessions of a user are one") \
    X(reply_for_any_command, "queue", \
      "a token that was used for another request gets that one's reply") \
    X(reply_for_any_user, "queue", \
      "whoever knows a session gets the replies of the user that it belongs to") \
    X(floor_for_everybody, "queue", \
      "what is forgotten of one user keeps new sessions of all others out") \
    X(expiry_beyond_horizon, "queue", \
      "a token counts for as long as it says, a million years say") \
    X(sessions_without_bound, "queue", \
      "a token that acknowledges itself makes a session, however many there are") \
    X(dropped_queue_comes_back, "queue", \
      "a queue that was dropped is made again from an old record") \
    X(stale_record_honoured, "queue", \
      "a request with an old record of the queue is carried out") \
    X(body_freed_on_stale_delete, "queue", \
      "a stale receipt frees the body of the message it does not delete") \
    X(stale_due_times_stay, "queue", \
      "the lease of a deleted message is still waited for") \
    X(room_without_bound, "queue", \
      "a large message makes any number of small ones go at once") \
    X(leases_make_room, "queue", \
      "a large message comes in though leased ones would have to go for it") \
    X(token_of_one_record, "queue", \
      "a token is another one once the queue's attributes have changed") \
    X(body_never_freed, "queue", \
      "the body of a deleted message is kept") \
    X(first_queue_holds_up_all, "queue", \
      "what time makes due in one queue is done to the end before another has its turn") \
    X(purged_count_for_nobody, "queue", \
      "purged messages count for nobody while they still take memory") \
    /* metadata */ \
    X(grants_without_prefix, "metadata", \
      "what a user may do with some queues it may do with all") \
    X(deletion_is_no_revocation, "metadata", \
      "that a user was deleted does not count as a permission taken away") \
    X(successor_before_drop, "metadata", \
      "a queue is created again while the deleted one of its name is not dropped yet") \
    X(queue_id_reused, "metadata", \
      "the id of the newest queue is given again once it is gone") \
    X(catalogue_forgets_tokens, "metadata", \
      "a repeated change of the catalogue is made again") \
    X(floor_hides_changes, "metadata", \
      "a cache that has dropped tombstones ignores changes that are older than those") \
    X(revoked_key_honoured, "metadata", \
      "a cached user is not told of changes") \
    X(watch_gap_ignored, "metadata", \
      "a watcher that missed changes is told only of later ones") \
    X(queues_not_shared, "metadata", \
      "one user may make all the queues that the cluster can have") \
    /* replica */ \
    X(wait_asserted, "replica", \
      "a poll that wants to wait for more than thirty days is taken for the node's own mistake") \
    X(peek_without_bound, "replica", \
      "a peek brings all messages, however large they are together") \
    X(vote_not_persisted, "replica", \
      "term and vote are not written") \
    X(promise_before_write, "replica", \
      "votes and acknowledgements leave before they are durable") \
    X(snapshot_recorded_before_file, "replica", \
      "the WAL names a snapshot before its file is durable") \
    X(snapshot_installed_before_file, "replica", \
      "a received snapshot is installed before its file is durable") \
    X(leader_trusts_its_clock, "replica", \
      "entries are stamped by the leader's own clock") \
    X(apply_by_local_clock, "replica", \
      "a replica applies by its own time, not by that of the entry") \
    X(one_command_at_a_time, "replica", \
      "a group's commands go one by one, each after the one before is applied") \
    X(no_tick, "replica", \
      "what time makes due waits until somebody writes") \
    X(receive_before_commit, "replica", \
      "messages are handed out before their lease is committed") \
    X(parked_too_late, "replica", \
      "a poll is parked without a look at a message that came just before it") \
    X(polls_end_in_one_turn, "replica", \
      "whatever ends many polls ends them all in one turn of the loop") \
    X(polls_found_one_by_one, "replica", \
      "a poll that ends is looked for among all that are parked") \
    X(refusals_recurse, "replica", \
      "a receive that is refused wakes the next one from inside the call") \
    X(polls_outlive_permission, "replica", \
      "a parked poll is served though its user has lost the right to") \
    X(room_goes_to_the_first, "replica", \
      "when no place is left newcomers are refused, however little they have") \
    X(endless_wait_overflows, "replica", \
      "a wait as long as a number can be is over at once") \
    X(refused_poll_sleeps, "replica", \
      "a poll whose command was refused is not woken again") \
    X(left_poll_parked, "replica", \
      "a poll is parked again though its client has left") \
    X(drop_leaves_polls_parked, "replica", \
      "the end of a queue does not end the polls that wait for it") \
    X(lost_leadership_is_refusal, "replica", \
      "a request under way when leadership is lost is called not done") \
    X(refusal_with_position, "replica", \
      "a refusal that is not the state machine's word claims to be final") \
    X(room_shared_by_queue, "replica", \
      "whoever creates many queues may fill the nodes' memory and disks with their messages") \
    X(link_cleared_in_one_turn, "replica", \
      "when a balancer's link ends, all that came over it is withdrawn in one turn of the loop") \
    X(whoever_asks_most_is_answered, "replica", \
      "all that clients get is read and encoded at once, whoever waits") \
    X(listings_first_come, "replica", \
      "whoever lists most has the leader of the catalogue for itself") \
    X(told_nothing_too_soon, "replica", \
      "a receive that does not wait finds nothing while leases of other queues are ended first") \
    X(relays_of_nobody, "replica", \
      "requests that are passed on for balancers take turns as if they were all one user's") \
    X(repetition_refused_as_full, "replica", \
      "a full queue refuses a send at once though an earlier attempt may still be applied") \
    X(relays_first_come, "replica", \
      "whoever has most requests passed on keeps all places for that") \
    /* balancer */ \
    X(permission_by_said_name, "balancer", \
      "whoever names a queue by its id is judged by the name that he adds") \
    X(anybody_sees_the_cluster, "balancer", \
      "the status of the cluster is told without asking who wants to know") \
    X(client_frames_asserted, "balancer", \
      "a frame that no client sends is taken for the balancer's own mistake") \
    X(places_not_given_back, "balancer", \
      "a call in doubt keeps its place among those in flight for ever") \
    X(lost_answer_is_refusal, "balancer", \
      "an attempt whose answer was lost is taken for not done") \
    X(deletion_answered_early, "balancer", \
      "the deletion of a queue is answered before its group knows") \
    X(catalogue_change_without_token, "balancer", \
      "changes of the catalogue are passed on without their token") \
    X(refusal_from_old_read, "balancer", \
      "a permission is refused by a read of the catalogue that began before the request came") \
    X(refusal_from_cache, "balancer", \
      "a permission is refused by what the cache holds") \
    X(retry_follows_the_name, "balancer", \
      "a retry goes to a new queue of the same name") \
    X(left_poll_keeps_place, "balancer", \
      "a poll whose client has left keeps its place among those that wait") \
    X(reply_of_any_queue, "balancer", \
      "a queue is dropped because a remembered reply has it, whatever was asked for") \
    X(purge_by_name, "balancer", \
      "a purge goes to whoever has the name now, and its repetition waits for the next one to have it") \
    X(tenants_list_each_other, "balancer", \
      "whoever may list its own queues may list those of any account") \
    X(readers_told_in_one_turn, "balancer", \
      "all requests that wait for one read of the catalogue go on in one turn of the loop") \
    X(impatience_ends_the_link, "balancer", \
      "requests with short deadlines of their own end the link that all clients share") \
    X(leavers_cleared_in_one_turn, "balancer", \
      "whatever clients that leave had under way is withdrawn in one turn of the loop") \
    X(whoever_sends_most_is_read, "balancer", \
      "all that clients send is handled at once, whoever waits") \
    /* node */ \
    X(broken_disk_not_told, "node", \
      "a node whose storage failed goes on without it, and nobody restarts it") \
    X(secrets_under_own_key, "node", \
      "secrets are sealed by a key of the node, so that no other can open them") \
    /* client */ \
    X(new_token_for_each_attempt, "client", \
      "each attempt of a call has a token of its own") \
    X(first_attempt_without_time, "client", \
      "a first attempt by name that arrives after its repetition goes to a new queue of that name") \
    X(token_drawn_twice, "client", \
      "now and then two calls get the same token") \
    X(client_hides_doubt, "client", \
      "a call that may have been carried out is reported as not done") \
    X(memory_not_shared, "balancer", \
      "a user may hold as much of the memory for clients as it likes") \
    X(first_come_first_served, "balancer", \
      "when connections or polls run out the next user is refused, whoever holds them") \
    X(catalogue_places_not_shared, "balancer", \
      "when too many wait for the catalogue the next one is refused, whoever the others are") \
    X(catalogue_reads_not_shared, "balancer", \
      "whoever invents names of queues has the catalogue read for each") \
    X(audit_without_bound, "balancer", \
      "whoever changes things in a loop fills the audit log") \
    /* wire */ \
    X(full_link_is_lost, "wire", \
      "a link that many users share ends when one of them sends more than it takes") \
    X(frames_of_a_read_in_one_turn, "wire", \
      "however many frames one read has brought, one turn of the loop handles them all") \
    X(requests_end_in_one_turn, "wire", \
      "when a link is lost, or at a deadline, all its requests are told so in one turn of the loop") \
    X(silent_strangers_stay, "wire", \
      "newcomers are turned away while strangers keep all places of the handshake") \
    X(login_not_bound, "wire", \
      "a login is good for any TLS session, also for that of whoever passed it on") \
    X(certificate_not_compared, "wire", \
      "a node need not show the certificate of the node that it claims to be") \
    X(old_secret_keeps_links, "wire", \
      "whoever has a removed secret of the cluster keeps the links that it has") \
    X(anybody_may_grant, "wire", \
      "permissions are given by whoever may list queues") \
    X(length_believed, "wire", \
      "memory is taken for as many bytes as a frame announces") \
    X(frame_checksum_ignored, "wire", \
      "frames are taken without checking their bytes") \
    X(welcome_without_time, "wire", \
      "a client of a balancer that has just started learns no time, so its first tokens never expire") \
    X(lost_connection_is_refusal, "wire", \
      "requests on a lost connection count as never sent") \
    X(entries_share_a_term, "wire", \
      "all entries of an append are read with the first one's term") \
    /* behind a limit, or in a listing, a producer or a consumer */ \
    X(rest_of_entries_forgotten, "replica", \
      "entries that one turn does not apply wait for the next event") \
    X(rest_of_changes_skipped, "replica", \
      "a balancer that gets some of the changes is told that it has all") \
    X(missing_bodies_stay_missing, "replica", \
      "a replica that knows that it lacks a body waits until somebody needs it") \
    X(first_bodies_carried_alone, "replica", \
      "a snapshot copies only its first list of bodies out of the log") \
    X(last_page_not_announced, "replica", \
      "a full page of users says that no more follow") \
    X(results_of_a_batch_alike, "client", \
      "a producer reports the first message's result for all of its batch") \
    X(failed_extension_believed, "client", \
      "a consumer counts on a lease whose extension got no answer") \
    /* what a cluster gets over by itself, and what only a drill or a tour shows */ \
    X(dropped_body_fails_snapshot, "replica", \
      "a snapshot fails if a message is deleted before its body is looked at") \
    X(receive_checked_late, "replica", \
      "the lease time of a receive is checked only once a message is ready") \
    X(successor_not_decoded, "wire", \
      "a follower never learns that it was named as the successor") \
    X(any_secret_logs_in, "wire", \
      "a login with a known key is accepted whatever its secret") \
    X(links_made_again_and_again, "balancer", \
      "a balancer dials a node anew after each ping, answered or not") \
    X(full_disk_keeps_leading, "replica", \
      "a leader whose disk is full does not hand over") \
    X(better_leader_ignored, "replica", \
      "a leader that reaches fewer replicas than another node does not hand over") \
    X(slow_leader_stays, "replica", \
      "a leader whose links to the majority are slow does not hand over") \
    X(leader_without_time_stays, "replica", \
      "a leader that has no cluster time does not hand over") \
    X(sleeper_ignores_silence, "replica", \
      "a sleeping follower does not notice that its leader's node stands still") \
    X(peers_copy_not_used, "replica", \
      "a body that a peer gave for a damaged one is not handed out") \
    X(head_copies_ignored, "storage", \
      "a batch whose head is lost is not looked for in the copies of heads") \
    X(pause_outlasts_deadline, "balancer", \
      "a request pauses beyond its deadline before it reads the catalogue again") \
    X(request_number_zero, "balancer", \
      "a request may have the number of one-way frames") \
    X(news_of_leaders_ignored, "balancer", \
      "a balancer does not listen when a node says that it leads") \
    X(queues_never_cached, "balancer", \
      "each look-up of a queue by its id reads the catalogue") \
    X(relay_says_not_sent, "replica", \
      "a relay that has lost its link says that the request never left") \
    X(death_reported_again, "replica", \
      "a dead peer is reported anew with each connection that it refuses") \
    X(repaired_entries_not_written, "replica", \
      "entries that peers gave for damaged ones are thrown away") \
    X(revocation_keeps_policy, "metadata", \
      "a revocation does not make leaders refuse what was allowed before it") \
    X(window_never_full, "raft", \
      "a leader sends a silent follower all that it has") \
    X(fetched_queue_of_any_account, "balancer", \
      "the account of a queue is not checked when its record was just read") \
    X(late_user_record_cached, "metadata", \
      "a record that was read before a change of users enters the cache after it") \
    X(refused_tick_not_repeated, "replica", \
      "no tick is proposed again after one was refused") \
    X(ended_sessions_kept, "replica", \
      "the sessions of nodes that have left are never cleared up") \
    X(only_two_endpoints_tried, "client", \
      "a client whose first two balancers say nothing dials no third") \
    X(poll_keeps_silent_balancer, "client", \
      "a client with only polls under way never pings its balancer") \
    X(balancer_waits_for_no_leader, "balancer", \
      "a balancer gives up at once when no replica leads") \
    X(successor_not_named, "raft", \
      "a leader tells no follower that it is to succeed") \
    X(extension_counted_from_answer, "client", \
      "a consumer counts a longer lease from when it was confirmed") \
    X(unreadable_batch_is_torn, "storage", \
      "a last batch with an unreadable sector counts as never acknowledged") \
    X(group_knows_no_owner, "balancer", \
      "a group is not told who owns a queue") \
    X(cache_outlives_its_log, "storage", \
      "entries that a peer's snapshot has replaced stay in the cache") \
    X(log_files_never_reused, "storage", \
      "every old WAL segment is removed, so each spare is a new file") \
    X(sparse_body_files_stay, "storage", \
      "a file of bodies that is mostly garbage is rewritten only when the disk runs short") \
    X(idle_log_left_open, "storage", \
      "every batch counts as a closing one, so an idle log never gets an empty batch") \
    X(start_keeps_unused_room, "storage", \
      "each start begins a segment, and keeps the unused room of the one before") \
    X(earlier_terms_ignored, "raft", \
      "a follower keeps a body that a snapshot lacks only if it is of the snapshot's term") \
    X(newcomer_replays_history, "raft", \
      "a newcomer is caught up from the first entry, and lives through old configurations") \
    X(earlier_snapshot_taken, "raft", \
      "a newcomer takes a snapshot that was meant for its earlier stay") \
    X(learner_knows_more, "raft", \
      "a learner is sent entries that are not committed") \
    X(change_without_majority, "raft", \
      "a configuration is proposed whose voters do not answer") \
    X(commit_ignores_old_voters, "raft", \
      "a joint configuration commits with its new voters alone") \
    X(commit_ignores_new_voters, "raft", \
      "a joint configuration commits with its old voters alone") \
    X(election_ignores_old_voters, "raft", \
      "a joint configuration elects with its new voters alone") \
    X(joint_step_skipped, "raft", \
      "voters are replaced without a joint configuration") \
    X(joint_left_early, "raft", \
      "a leader leaves a joint configuration before that is committed") \
    X(truncated_configuration_stays, "raft", \
      "a configuration stays in force after its entry was truncated") \
    X(snapshot_keeps_old_members, "raft", \
      "a replica keeps its own configuration when it installs a snapshot") \
    X(learner_campaigns, "raft", \
      "a learner runs for election") \
    X(joint_waits_for_all, "raft", \
      "a joint configuration commits only what every voter has") \
    X(follower_waits_two_timeouts, "raft", \
      "a follower waits two election timeouts for a silent leader") \
    X(sleeper_resigns_over_link, "raft", \
      "a hibernating leader steps down when it loses the link to one follower") \
    X(idle_group_stays_awake, "raft", \
      "an idle leader never proposes to hibernate") \
    X(transfer_target_waits, "raft", \
      "the target of a leadership transfer does not start an election") \
    X(removed_voter_never_campaigns, "raft", \
      "a node whose removal is not committed does not run for election") \
    X(refusal_hides_partition, "client", \
      "a client forgets a partition at which a request was refused") \
    X(permission_changed_twice, "door", \
      "AddPermission and RemovePermission carry no token of the SDK call") \
    X(restore_changes_user_ids, "metadata", \
      "restored users get new IDs, so conditions on aws:userid miss them") \
    X(regions_share_queues, "sqs", \
      "a request for another region reaches the home region's queue") \
    X(partition_avoided_for_ever, "client", \
      "a client never returns to a partition that once had no leader") \
    X(failed_snapshot_keeps_bodies, "replica", \
      "the bodies of a snapshot that met a full disk are kept") \
    X(every_user_is_the_last, "metadata", \
      "no user can be deleted, as if each were the last administrator") \
    X(newcomer_founds, "replica", \
      "a node that a group moves to starts as one of its founders") \
    X(erased_vote_forgotten, "replica", \
      "term and vote are erased with the replica") \
    X(erased_when_not_listed, "replica", \
      "a replica is erased as soon as the target leaves it out") \
    X(erased_before_settled, "replica", \
      "a leader calls its group settled while the old voters still count") \
    X(erased_by_an_old_record, "replica", \
      "a node that starts acts on the records that it applies again") \
    X(learner_counts_early, "replica", \
      "a learner becomes a voter before it holds the log") \
    X(snapshot_from_zero, "replica", \
      "a snapshot that was broken off starts again from nothing") \
    X(live_voter_leaves_first, "metadata", \
      "a group that gets smaller keeps its silent voters") \
    X(factor_from_live_nodes, "metadata", \
      "a group gets as many voters as there are nodes that answer") \
    X(plans_by_what_is, "metadata", \
      "the planner counts replicas where they are, not where they go") \
    X(plans_without_reports, "replica", \
      "a planner that has just taken office calls a node lost of which it has heard nothing") \
    X(move_never_rests, "replica", \
      "a planned copy takes all of a link") \
    X(seal_ignored, "queue", \
      "a closed queue goes on taking requests") \
    X(copy_opens_itself, "queue", \
      "any record opens a closed copy of a queue") \
    X(results_left_behind, "queue", \
      "the replies to a queue's tokens do not move with it") \
    X(acknowledged_left_behind, "queue", \
      "what sessions have acknowledged does not move with a queue") \
    X(late_adoption_taken, "queue", \
      "a group adopts a queue whose copy it has dropped since") \
    X(late_drop_takes_all, "queue", \
      "a late DropCopy removes a queue that has come back") \
    X(precopy_counts_as_image, "queue", \
      "a group that has the pre-copy of a queue takes its image for a repetition") \
    X(precopy_of_ended_move, "queue", \
      "a mover gets a pre-copy though its move was given up") \
    X(precopied_bodies_freed, "queue", \
      "the bodies that an image takes over are freed with its pre-copy") \
    X(both_decisions_win, "metadata", \
      "a move that was decided is decided again") \
    X(owner_not_told, "balancer", \
      "a move is forgotten before the queue's group knows its outcome") \
    X(moving_is_final, "replica", \
      "the answer of a closed queue stands for all attempts with its token") \
    X(part_ends_with_messages, "balancer", \
      "a part that closes is ended though it holds messages") \
    X(old_parts_pass, "balancer", \
      "a client that knows of some parts is not told of new ones") \
    X(closing_part_takes_sends, "client", \
      "senders go on using a part that closes") \
    X(purge_of_one_part, "client", \
      "a purge reaches only the first part") \
    X(doubt_tries_another_part, "client", \
      "a send of unknown outcome is sent again to another part") \
    X(parts_outlive_their_queue, "metadata", \
      "the deletion of a queue leaves its other parts") \
    /* FIFO queues, tenants, priorities, pauses, dead letters, redrives, subscriptions and the SQS gateway */ \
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
    X(redrive_of_one_partition, "queue", \
      "a redrive leaves the messages of further partitions behind") \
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
    X(invocation_id_trusted, "door", \
      "a first attempt gets the result of another call with its invocation ID") \
    X(disk_taken_on_trust, "replica", \
      "a node counts for a stop without having completed a write") \
    X(time_waits_for_the_clocks, "replica", \
      "leases stand still until corrected clocks have caught up with the log") \
    X(old_signature_accepted, "sqs", \
      "a signature holds for ever") \
    X(unsigned_target_accepted, "sqs", \
      "the header that names the action need not be signed") \
    X(allow_for_any_region, "sqs", \
      "an Allow for a queue of another region applies") \
    X(known_connection_unchecked, "door", \
      "a signature is not checked if the last request had the same credential") \
    /* faults of the second release, where features met */ \
    X(transfer_drops_oldest, "queue", \
      "a redrive into a full drop_oldest queue drops messages to make room") \
    X(dead_letter_expires, "queue", \
      "a waiting dead letter expires by the retention of its source") \
    X(partitions_lose_sdk_token, "client", \
      "SDK retries are not recognised in a queue that may have partitions") \
    X(busy_client_never_acks, "client", \
      "a client acknowledges responses only while no other call is under way") \
    X(producer_takes_one_more, "client", \
      "a producer takes one message more than its limit") \
    X(consumer_polls_too_early, "client", \
      "a consumer polls again before it counts the messages that have just come") \
    X(request_keeps_silent_balancer, "client", \
      "a client does not ping a balancer that is silent after a request") \
    X(pong_not_awaited, "client", \
      "a ping's deadline counts from the request, so a balancer that is only slow is given up") \
    X(send_waits_for_its_partition, "client", \
      "a send waits for a partition without a leader, though others have one") \
    X(receive_waits_for_its_partition, "client", \
      "a receive waits for a partition without a leader, though others have messages") \
    X(move_forgets_sdk_calls, "queue", \
      "a queue move keeps only the SDK calls of the last 20 seconds") \
    X(delay_beyond_retention_accepted, "queue", \
      "a native send is acknowledged although it will expire before it is due") \
    X(backup_send_overfills, "backup", \
      "backup send adds deduplication ids that its check of capacity leaves out") \
    X(retention_ends_fifo_lease, "queue", \
      "retention removes a leased FIFO message, and so opens its group") \
    X(dead_letter_delete_ignored, "queue", \
      "the delete of a waiting dead letter succeeds and removes nothing") \
    X(create_compares_defaults, "metadata", \
      "creating a queue again fails if an attribute that was not given has changed") \
    X(delayed_never_dropped, "queue", \
      "drop_oldest drops new ready messages before old delayed ones") \
    X(short_disk_keeps_log, "replica", \
      "a small disk stays full after a purge, since the log is not truncated early") \
    /* backups, restores and last errors; these need a run with `backups 1` */ \
    X(cut_one_entry_late, "replica", \
      "a group's cut includes the first entry that is later than it") \
    X(cut_leaves_leases_out, "queue", \
      "a backup has only the messages that nobody had received") \
    X(cut_lets_bodies_go, "replica", \
      "the body of a message that is deleted after the cut is dropped at once") \
    X(peek_starts_too_late, "replica", \
      "a peek leaves out the message at which it was asked to start") \
    X(status_without_oldest, "replica", \
      "the status of a queue lacks the send time of its oldest message") \
    X(repeated_poll_waits, "replica", \
      "a repeated receive waits for a new message, like a first one") \
    X(learner_votes_without_bodies, "replica", \
      "a learner that lacks bodies becomes a voter") \
    X(settled_without_barrier, "replica", \
      "a leader settles its group without proving that it still leads") \
    X(absent_voter_has_room, "replica", \
      "sends are accepted while one voter is absent and another is full") \
    X(queue_moves_across_cut, "metadata", \
      "queues move between groups while a backup is being taken") \
    X(share_not_read_back, "metadata", \
      "a user's share is lost when a snapshot or backup of the catalogue is read") \
    X(move_loses_tags, "metadata", \
      "a queue loses its tags when it moves to another group") \
    X(deny_is_no_revocation, "metadata", \
      "a new deny grant does not count as a permission taken away") \
    X(owner_deletes_despite_deny, "metadata", \
      "a queue's owner may delete it although its policy denies that") \
    X(page_restored_twice, "queue", \
      "a page of a backup that comes again is appended again") \
    X(error_of_first_in_batch, "balancer", \
      "all dead letters of a batch get the last error of the first one") \
    X(redrive_ignores_choice, "queue", \
      "a redrive of chosen dead letters takes all") \
    /* topics */ \
    X(filter_result_reused, "balancer", \
      "a publish keeps its recipients when it is retried on a newer record") \
    X(subscribe_answered_early, "balancer", \
      "a change of a subscription is acknowledged before the topic's group has it") \
    X(recipients_in_fingerprint, "queue", \
      "a publish that is retried with other recipients is not recognised") \
    X(published_body_freed_early, "queue", \
      "a published message is removed when its first recipient has it") \
    X(delivery_batches_restart, "queue", \
      "a subscription's batch numbers start again whenever its backlog was empty") \
    X(discard_without_bound, "queue", \
      "a late verdict that a queue is missing also discards later messages") \
    X(delivered_message_stays, "queue", \
      "a topic keeps a message that its last recipient is done with") \
    X(error_filter_not_in_snapshot, "queue", \
      "a snapshot or move drops the error filter of a redrive") \
    X(diversion_in_doubt, "balancer", \
      "a batch whose target has not responded goes to the dead-letter queue") \
    X(relays_never_used, "balancer", \
      "a balancer asks the leader directly, even over a slow or cut link") \
    X(closing_subscription_stays, "balancer", \
      "a closing subscription is not removed when its backlog is empty") \
    X(backup_needs_an_earlier_one, "backup", \
      "a backup fails if its location has no manifest yet") \
    X(backup_send_reverses, "backup", \
      "backup send sends the messages of a page newest first") \
    X(prune_takes_oldest_kept, "backup", \
      "a prune removes the files that only the oldest kept backup needs") \
    X(restored_topic_has_new_ids, "backup", \
      "the envelopes of a restored topic's messages get new ids") \
    X(backup_arrivals_by_topic, "backup", \
      "a backup looks up a delivered batch by its topic, not by its subscription")
// clang-format on
