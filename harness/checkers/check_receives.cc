// L4 and L5: a receive gets the messages that are ready, as soon as they are, and otherwise waits as long as it asked.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "harness/checkers/checkers.h"
#include "harness/checkers/checkers_internal.h"
#include "harness/checkers/ready_times.h"
#include "harness/history/attribute_timeline.h"
#include "harness/history/disturbances.h"

namespace quern::harness {

namespace {

// Even a disturbed cluster notices within this time that a lease or delay has ended.
constexpr int64_t sweep_ms = 3'000;
constexpr int64_t leased_bound_far = 10'000;  // queues with a lower bound may keep messages back
constexpr int64_t wait_rounding_ms = 20;      // each step of a poll rounds what is left of its wait
constexpr int64_t wait_overrun_ms = 1'750;    // the slowest undisturbed call, and its dead letters

// Finds the ready time that covers an interval.
class ReadyTimeSearch {
public:
    // Timed ones begin `lag_ns` later. Those that are no longer than `length_ns` then are left out.
    ReadyTimeSearch(const std::vector<ReadyTime>& times, int64_t lag_ns, int64_t length_ns) {
        for (ReadyTime time : times) {
            if (time.timed) time.from_ns += lag_ns;
            if (time.until_ns - time.from_ns > length_ns) times_.push_back(time);
        }
        std::ranges::stable_sort(times_, {}, &ReadyTime::from_ns);
        // One that ends before an earlier one covers nothing new.
        size_t kept = 0;
        for (const ReadyTime& time : times_) {
            if (kept == 0 || time.until_ns > times_[kept - 1].until_ns) times_[kept++] = time;
        }
        times_.resize(kept);
    }

    // Returns one that begins before `begun_ns` and ends after `lasts_ns`; null if there is none.
    const ReadyTime* find(int64_t begun_ns, int64_t lasts_ns) const {
        const auto later = std::ranges::lower_bound(times_, begun_ns, {}, &ReadyTime::from_ns);
        return later != times_.begin() && std::prev(later)->until_ns > lasts_ns ? &*std::prev(later) : nullptr;
    }

private:
    std::vector<ReadyTime> times_;
};

// Checks the successful receives of one queue name.
class ReceiveCheck {
public:
    ReceiveCheck(const HistoryIndex& index, const CheckOptions& options, const std::string& name,
                 const std::vector<ReadyTime>& times, Verdict& verdict)
        : options_(options),
          story_(index.queue(name)),
          queue_(index.timeline().queue(name)),
          verdict_(verdict),
          prompt_ns_(options.prompt_ms * ms_ns),
          // A history file does not say which calls were disturbed, and so allows all of them the sweep.
          sweep_ns_((sweep_ms + options.sweep_ms_per_message * std::ssize(index.messages())) * ms_ns),
          lag_ns_(options.disturbances != nullptr ? sweep_ns_ - sweep_ms * ms_ns : sweep_ns_),
          times_(times),
          disturbed_(times, sweep_ns_, 0),
          undisturbed_(times, lag_ns_, 0),
          long_(times, lag_ns_, prompt_ns_) {}

    void run() {
        for (const Operation* op : story_.receives) {
            if (!op->sqs.skipped.empty()) check_skipped(*op);
            if (!op->ok() || (op->seen.empty() && !check_empty(*op))) continue;
            if (op->seen.empty() && options_.disturbances != nullptr) check_wait(*op);
            if (!must_wake(*op)) continue;
            const ReadyTime* time = long_.find(op->returned_ns - prompt_ns_, op->invoked_ns + prompt_ns_);
            if (time != nullptr) report(*time, "kept waiting", *op);
        }
        for (const ReadyTime& time : times_) {
            const bool late = time.taker->returned_ns - time.from_ns - (time.timed ? lag_ns_ : 0) > prompt_ns_;
            if (late && must_wake(*time.taker)) report(time, "kept waiting", *time.taker);
        }
    }

private:
    bool is_strict(const Operation& op, Excuse excuse = Excuse::delay) const {
        if (options_.prompt_ms == 0 || op.hostile || op.sqs.own_delay_ms > 0) return false;
        return options_.disturbances == nullptr || !options_.disturbances->excuse(op, excuse);
    }
    bool may_be_paused(const Operation& op) const {
        return queue_.known() && queue_.may_be_paused(receives_paused, during(op));
    }
    bool may_reach_lease_limit(const Operation& op) const {
        return queue_.known() && queue_.least(Attribute::leased_messages_max, during(op)) < leased_bound_far;
    }
    bool must_wake(const Operation& op) const {
        return op.returned_ns - op.invoked_ns > prompt_ns_ && is_strict(op) && !may_be_paused(op) &&
               !may_reach_lease_limit(op);
    }

    // A damaged body is fetched from a peer (L21), so it stays away only while the group is disturbed or incomplete.
    bool may_have_met_damage(const Operation& op) const {
        if (options_.disturbances == nullptr) return options_.damage;
        return options_.disturbances->excuse(op, Excuse::damage) &&
               options_.disturbances->excuse(op, Excuse::service | Excuse::absence);
    }
    // True if the receive may have been repeated because its response was lost. The second response holds only what is
    // still leased to it: nothing, if the repetition came after the end of the lease.
    bool may_be_a_repetition(const Operation& op) const {
        const int64_t visibility_ms =
            op.visibility_ms >= 0 ? op.visibility_ms : queue_.least(Attribute::visibility_ms, during(op));
        const bool known = op.visibility_ms >= 0 || queue_.known();
        return known && (op.returned_ns - op.invoked_ns) / ms_ns >= visibility_ms;
    }

    // A gateway may do without a partition only while a fault can have kept it from that partition's leader.
    void check_skipped(const Operation& op) {
        const Disturbances* disturbances = options_.disturbances;
        const bool disturbed =
            disturbances != nullptr ? disturbances->excuse(op, Excuse::delay) : options_.prompt_ms == 0;
        if (story_.partitioned && disturbed) return;
        verdict_.add("L35", "a receive skipped a partition without a cause: " + to_string(op), op.returned_ns);
    }
    ReadyTimeSearch without(const std::vector<QueueId>& partitions) const {
        std::vector<ReadyTime> rest;
        std::ranges::copy_if(times_, std::back_inserter(rest), [&partitions](const ReadyTime& time) {
            return std::ranges::count(partitions, time.taker->at.queue) == 0;
        });
        return {rest, sweep_ns_, 0};
    }

    // Returns false if it reports a violation.
    bool check_empty(const Operation& op) {
        // At its limit of leases, a standard queue returns an error.
        if (may_be_paused(op) || (story_.fifo && may_reach_lease_limit(op)) || may_have_met_damage(op)) return true;
        const bool strict = is_strict(op);
        if (!strict && may_be_a_repetition(op)) return true;
        if (!op.sqs.skipped.empty()) return finds_nothing(without(op.sqs.skipped), op);
        return finds_nothing(strict ? undisturbed_ : disturbed_, op);
    }
    bool finds_nothing(const ReadyTimeSearch& search, const Operation& op) {
        const ReadyTime* time = search.find(op.invoked_ns, op.returned_ns);
        if (time != nullptr) report(*time, "came back empty", op);
        return time == nullptr;
    }

    // check_reasons bounds a wait that the request gives from above.
    void check_wait(const Operation& op) {
        if (!is_strict(op, Excuse::service)) return;
        int64_t least_ms = op.wait_ms;
        int64_t most_ms = QueueTimeline::unbounded;
        if (op.default_wait) {
            const Interval when = during(op);
            least_ms = queue_.least(Attribute::receive_wait_ms, when);
            if (!queue_.may_be_absent(when)) most_ms = queue_.most(Attribute::receive_wait_ms, when);
        }
        const int64_t took_ms = (op.returned_ns - op.invoked_ns) / ms_ns;
        const bool early = took_ms < least_ms - wait_rounding_ms;
        if (!early && (took_ms <= most_ms + wait_overrun_ms || !is_strict(op))) return;
        verdict_.add("L5",
                     fmt::format("a receive that was to wait {} ms came back empty after {} ms: {}",
                                 early ? least_ms : most_ms, took_ms, to_string(op)),
                     op.returned_ns);
    }

    void report(const ReadyTime& time, const char* what, const Operation& op) {
        verdict_.add(
            time.after_lease ? "L4" : "L5",
            fmt::format("a receive {} although a message was ready{}: {}; the message was delivered to {}", what,
                        time.after_lease ? " after its lease" : "", to_string(op), to_string(*time.taker)),
            op.returned_ns);
    }

    const CheckOptions& options_;
    const QueueStory& story_;
    const QueueTimeline& queue_;
    Verdict& verdict_;
    int64_t prompt_ns_;
    int64_t sweep_ns_;  // how late a disturbed call may see that a lease or delay has ended
    int64_t lag_ns_;    // the same for an undisturbed one
    const std::vector<ReadyTime>& times_;
    ReadyTimeSearch disturbed_;
    ReadyTimeSearch undisturbed_;
    ReadyTimeSearch long_;  // of times in which a poll must be woken
};

}  // namespace

void check_emptiness(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict) {
    std::map<std::string, std::vector<ReadyTime>> times = ready_times(index, options);
    for (const auto& [name, story] : index.queues()) ReceiveCheck(index, options, name, times[name], verdict).run();
}

}  // namespace quern::harness
