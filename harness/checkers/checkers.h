// The checkers. Each judges a whole history by some invariants of docs/testing/invariants.md, and knows only what clients asked
// and were answered. Apart from sorting they take time linear in the history.
//
// The log index in an answer is an upper bound of where the operation took effect, since the answer to a repeated
// request carries the index of the repetition. Indexes in answers that came before an operation was invoked are a
// lower bound. A checker reports a violation only if no order within these bounds explains the history.
#pragma once

#include "harness/history/attribute_timeline.h"
#include "harness/history/check_options.h"
#include "harness/history/history_index.h"
#include "harness/history/verdict.h"

namespace quern::harness {

// Q1: every accepted message that nothing justly removed is found when the queues are drained. Needs
// History::drained.
void check_no_loss(const HistoryIndex& index, Verdict& verdict);
// Judges Q2 (no phantom), Q10 (one effect per request), Q11 (unique ids), Q12 (integrity) and Q13 (honest errors).
void check_origin(const HistoryIndex& index, Verdict& verdict);
// Q3: a deleted message is never handed out again.
void check_deleted(const HistoryIndex& index, Verdict& verdict);
// Judges Q4 (one holder of a lease at a time) and Q6 (receive counts).
void check_leases(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);
// Q5: a stale receipt has no effect.
void check_receipts(const HistoryIndex& index, Verdict& verdict);
// Q14: the counters of every status agree with what clients did, and the queue never exceeds its maximum size (S).
void check_counters(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);
// Q15: judges delays, retention and cluster time itself.
void check_time(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);
// Q13 and Q18: a queue exists until somebody may have deleted it.
void check_existence(const History& history, const AttributeTimeline& timeline, const CheckOptions& options,
                     Verdict& verdict);
// Judges Q17 (purge fence) and Q18 (incarnation fence).
void check_fences(const HistoryIndex& index, Verdict& verdict);
// Q19: a revoked permission stops working, and a granted one works.
void check_access(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);
// Q20 and R13: no answer shows a log older than what was answered before the question.
void check_positions(const HistoryIndex& index, Verdict& verdict);

// Q7: order within a FIFO group. Q8: while one of its messages is leased, no later one is handed out.
void check_fifo(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);
// Q9: two sends with one deduplication id are one message within the window, and two outside of it.
void check_deduplication(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);
// Q16: a dead letter or redriven message has one live copy. L11: a poison message becomes a dead letter.
void check_dead_letters(const HistoryIndex& index, Verdict& verdict);
// L2: every call is answered in time. L10: so is a change of members, with a definite outcome.
void check_answered(const HistoryIndex& index, Verdict& verdict);
// L3: a client that empties a queue after the faults comes to an end.
void check_drained(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);
// L5: no receive finds a queue empty while a message is ready there. L4: nor while only a lease that has ended keeps
// one away. An undisturbed poll is woken by a message, and otherwise waits as long as it asked.
void check_emptiness(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);
// Judges L12 (recovery from overload), L13 (fairness) and L14 (one slow node) by comparing phases of the history.
void check_phases(const HistoryIndex& index, Verdict& verdict);
// True if check_phases() can judge something: the history has a pair of phases, and the first of them went well.
bool phases_tell(const History& history);

// The next four need CheckOptions::changes_recorded.
// Q21: an application error has its cause, and a certain cause gives an error. Q29: a pause takes effect.
void check_application_errors(const History& history, const AttributeTimeline& timeline, const CheckOptions& options,
                              Verdict& verdict);
// Q22: pages of queues and of dead-letter sources.
void check_listings(const History& history, const AttributeTimeline& timeline, const CheckOptions& options,
                    Verdict& verdict);
// Q30: what starts, cancels and lists of redrives report.
void check_redrives(const History& history, const AttributeTimeline& timeline, Verdict& verdict);
// Q33: attributes, tags and permissions read back as they were written.
void check_readback(const History& history, const AttributeTimeline& timeline, Verdict& verdict);

// Runs all of these checkers.
void check_history(const History& history, const CheckOptions& options, Verdict& verdict);
void check_history(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict);

}  // namespace quern::harness
