// Q30 as clients see it: redrives are listed as they were started, run one at a time, and only move forward.
//
// Each incarnation of a queue numbers its redrives from 1. So calls are compared only if no deletion can lie between
// them, and a call that may overlap a deletion is checked only by itself.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"
#include "system/base/limits.h"

namespace quern::harness {

namespace {

using queue::RedriveState;

bool is_over(RedriveState state) { return state > RedriveState::cancelling; }

size_t redrives_per_page(const Operation& list) {
    const bool is_paged = list.is_sqs() && list.messages_max != 0;
    return is_paged ? std::min<size_t>(list.messages_max, limits::redrives_max) : limits::redrives_max;
}

// SQS names only a running redrive. The other ids follow from that one, or from the list being complete.
std::vector<RedriveInfo> with_ids(const Operation& list) {
    std::vector<RedriveInfo> listed = list.redrives;
    if (listed.empty()) return listed;
    const uint64_t newest = listed.size() < redrives_per_page(list) ? listed.size() : listed.back().id;
    for (size_t i = 0; i < listed.size() && newest >= listed.size(); ++i) {
        if (listed[i].id == 0) listed[i].id = newest - listed.size() + 1 + i;
    }
    return listed;
}

// Returns what is wrong with a list by itself, or null.
const char* fault_of_list(const Operation& list) {
    const std::vector<RedriveInfo> listed = with_ids(list);
    if (listed.size() > redrives_per_page(list)) return "a list of redrives is too long";
    if (!listed.empty() && listed.size() < redrives_per_page(list) && listed[0].id != 1) {
        return "a list lacks older redrives";
    }
    for (size_t i = 0; i < listed.size(); ++i) {
        if (listed[i].moved > listed[i].to_move) return "a redrive has moved more messages than it has to move";
        if (i == 0) continue;
        if (!is_over(listed[i - 1].state)) return "a redrive is active although a later one has started";
        if (listed[i - 1].id != 0 && listed[i].id != listed[i - 1].id + 1) return "redrives are listed out of order";
    }
    return nullptr;
}

// The calls about redrives during a time in which the queue certainly had one incarnation.
class RedriveCheck {
public:
    // `all` are the queue's calls about redrives. The incarnation exists throughout `life`, and not before `born_ns`.
    RedriveCheck(const AttributeTimeline& timeline, const std::vector<const Operation*>& all, int64_t born_ns,
                 Interval life, Verdict& verdict)
        : timeline_(timeline), life_(life), verdict_(verdict) {
        for (const Operation* op : all) {
            const bool may_count = op->possible() && effect_of(*op).overlaps({born_ns, life.until_ns});
            if (may_count && !op->redrives.empty()) {
                if (op->kind == OpKind::redrive) starts_.push_back(op);
                if (op->kind == OpKind::cancel_redrive) cancels_.push_back(op);
            }
            if (is_within(*op)) calls_.push_back(op);
        }
    }

    void run() {
        for (const Operation* op : calls_) observe(*op);
        for (const auto& [id, reports] : reports_) check_progress(reports);
        for (const Operation* op : calls_) {
            if (op->kind == OpKind::list_redrives && op->ok()) check_list(*op);
            if (op->kind == OpKind::redrive && !op->redrives.empty()) check_start(*op);
            if (op->kind == OpKind::cancel_redrive && !op->redrives.empty()) check_cancel(*op);
        }
    }

private:
    // What a response says about one redrive. A start counts as `running`, and a cancel as `cancelling`.
    struct Report {
        const Operation* op = nullptr;
        RedriveInfo info;
    };

    bool is_within(const Operation& op) const {
        return op.returned() && op.invoked_ns >= life_.from_ns && op.returned_ns <= life_.until_ns;
    }
    void found(std::string_view what, const Operation& op, const Operation* other = nullptr) {
        const std::string evidence = other == nullptr ? "" : "; compare " + to_string(*other);
        verdict_.add("Q30", fmt::format("{}: {}{}", what, to_string(op), evidence), op.returned_ns);
    }

    void observe(const Operation& op) {
        if (!op.ok()) return;
        for (RedriveInfo info : op.kind == OpKind::list_redrives ? with_ids(op) : op.redrives) {
            if (op.kind == OpKind::redrive) info.state = RedriveState::running;
            if (op.kind == OpKind::cancel_redrive) info.state = RedriveState::cancelling;
            if (info.id != 0) reports_[info.id].push_back({&op, info});
        }
    }

    // Returns why `later` cannot follow `earlier`, or null.
    static const char* fault_of_succession(const Report& earlier, const Report& later) {
        const RedriveInfo& before = earlier.info;
        const RedriveInfo& after = later.info;
        if (later.op->kind == OpKind::redrive) return "a new redrive has the id of an earlier one";
        if (after.moved < before.moved) return "a redrive's count of moved messages went down";
        if (is_over(before.state) && (after.state != before.state || after.moved != before.moved)) {
            return "a redrive has changed after its end";
        }
        // The number to move is fixed at the start. It grows only if more messages than that are moved.
        const bool are_lists = earlier.op->kind == OpKind::list_redrives && later.op->kind == OpKind::list_redrives;
        if (are_lists && after.to_move > std::max(before.to_move, after.moved)) {
            return "a redrive's number of messages to move went up";
        }
        const bool stays_cancelled =
            later.op->kind == OpKind::list_redrives &&
            (after.state == RedriveState::cancelling || after.state == RedriveState::cancelled);
        return before.state == RedriveState::cancelling && !stays_cancelled ? "a cancelled redrive goes on" : nullptr;
    }

    // Compares each report with the most advanced one that returned before it began.
    void check_progress(const std::vector<Report>& reports) {
        std::vector<const Report*> by_return;
        by_return.reserve(reports.size());
        for (const Report& report : reports) by_return.push_back(&report);
        std::ranges::stable_sort(by_return, {}, [](const Report* report) { return report->op->returned_ns; });
        const auto rank = [](const Report& report) { return std::pair(report.info.moved, report.info.state); };
        const Report* furthest = nullptr;
        size_t next = 0;
        for (const Report& report : reports) {
            for (; next < by_return.size() && by_return[next]->op->returned_ns < report.op->invoked_ns; ++next) {
                if (furthest == nullptr || rank(*by_return[next]) > rank(*furthest)) furthest = by_return[next];
            }
            const char* wrong = furthest == nullptr ? nullptr : fault_of_succession(*furthest, report);
            if (wrong != nullptr) found(wrong, *report.op, furthest->op);
        }
    }

    // Returns the highest id that a response had shown before `op` began, with a state that `test` accepts.
    template <typename Test>
    uint64_t newest_before(const Operation& op, Test test) const {
        const auto counts = [&](const Report& r) { return r.op->returned_ns < op.invoked_ns && test(r.info.state); };
        for (auto at = reports_.rbegin(); at != reports_.rend(); ++at) {
            if (std::ranges::any_of(at->second, counts)) return at->first;
        }
        return 0;
    }
    uint64_t least_started(const Operation& op) const {
        return newest_before(op, [](RedriveState) { return true; });
    }
    uint64_t most_started(const Operation& op) const {
        return static_cast<uint64_t>(std::ranges::count_if(
            starts_, [&op](const Operation* start) { return start->invoked_ns <= op.returned_ns; }));
    }

    // True if `start` may be the call that began a listed redrive.
    bool may_have_started(const Operation& start, const RedriveInfo& listed, const Operation& list) const {
        const RedriveInfo& requested = start.redrives[0];
        // An SDK's retry may have started another one, in a later queue of this name.
        const bool has_one_id = start.ok() && (start.sqs.doubtful == 0 || is_within(start));
        const bool is_another = has_one_id && listed.id != 0 && requested.id != 0 && requested.id != listed.id;
        return !is_another && start.invoked_ns <= list.returned_ns && requested.destination == listed.destination &&
               requested.per_second == listed.per_second;
    }

    // A redrive to the messages' sources fails at a message that has none, and any redrive if its user loses a grant.
    bool may_have_failed(const Operation& start, const Operation& list) const {
        const std::string& destination = start.redrives[0].destination;
        return destination.empty() || !start.user.empty() ||
               timeline_.queue(destination).may_be_absent({start.invoked_ns, list.returned_ns});
    }

    void check_list(const Operation& list) {
        const std::vector<RedriveInfo> listed = with_ids(list);
        const uint64_t newest = listed.empty() ? 0 : listed.back().id;
        if ((listed.empty() || newest != 0) && newest < least_started(list)) found("a redrive is not listed", list);
        if (std::max<uint64_t>(newest, listed.size()) > most_started(list)) {
            return found("more redrives are listed than were started", list);
        }
        for (const RedriveInfo& info : listed) {
            const auto began_it = [&](const Operation* start) { return may_have_started(*start, info, list); };
            const auto doomed_it = [&](const Operation* start) {
                return began_it(start) && may_have_failed(*start, list);
            };
            const auto cancelled_it = [&](const Operation* cancel) {
                return cancel->invoked_ns <= list.returned_ns && (info.id == 0 || cancel->redrives[0].id == info.id);
            };
            const bool is_cancelled = info.state == RedriveState::cancelling || info.state == RedriveState::cancelled;
            if (std::ranges::none_of(starts_, began_it)) {
                found("a redrive is listed with a destination or rate that was not requested", list);
            } else if (info.state == RedriveState::failed && std::ranges::none_of(starts_, doomed_it)) {
                found("a redrive has failed without a cause", list);
            } else if (is_cancelled && std::ranges::none_of(cancels_, cancelled_it)) {
                found("a redrive is cancelled, but nobody cancelled it", list);
            }
        }
    }

    void check_start(const Operation& start) {
        const uint64_t id = start.redrives[0].id;
        if (start.ok() && id != 0 && (id <= least_started(start) || id > most_started(start))) {
            found("a new redrive does not have the next id", start);
        }
        if (start.error != ErrorCode::already_exists) return;
        // The active one must be newer than all that had ended.
        if (most_started(start) <= newest_before(start, is_over)) {
            found("a redrive was rejected although none was active", start);
        }
    }

    void check_cancel(const Operation& cancel) {
        const uint64_t id = cancel.redrives[0].id;
        if (cancel.ok() && (id > most_started(cancel) || id < least_started(cancel))) {
            found("a redrive that was not running was cancelled", cancel);
        }
        const bool rejected = cancel.error == ErrorCode::not_found || cancel.error == ErrorCode::invalid_argument;
        const auto reports = reports_.find(id);
        if (!rejected || reports == reports_.end() || least_started(cancel) < id) return;
        for (const Report& report : reports->second) {
            const bool ran = report.info.state == RedriveState::running || report.op->kind == OpKind::cancel_redrive;
            if (!ran || report.op->invoked_ns <= cancel.returned_ns) continue;
            return found("a running redrive could not be cancelled", cancel, report.op);
        }
    }

    const AttributeTimeline& timeline_;
    Interval life_;
    Verdict& verdict_;
    std::vector<const Operation*> starts_;             // that may have taken effect in this incarnation
    std::vector<const Operation*> cancels_;            // likewise
    std::vector<const Operation*> calls_;              // that certainly went to it
    std::map<uint64_t, std::vector<Report>> reports_;  // by id, then by invocation
};

}  // namespace

void check_redrives(const History& history, const AttributeTimeline& timeline, Verdict& verdict) {
    std::map<std::string, std::vector<const Operation*>> by_queue;
    for (const Operation& op : history.operations) {
        if (op.kind != OpKind::redrive && op.kind != OpKind::cancel_redrive && op.kind != OpKind::list_redrives)
            continue;
        by_queue[op.queue].push_back(&op);
        const char* wrong = op.kind == OpKind::list_redrives && op.ok() ? fault_of_list(op) : nullptr;
        if (wrong != nullptr) verdict.add("Q30", fmt::format("{}: {}", wrong, to_string(op)), op.returned_ns);
    }
    for (const auto& [name, calls] : by_queue) {
        const std::vector<Interval> gaps = timeline.queue(name).existence().times_of(false, {});
        for (size_t i = 0; i < gaps.size() && gaps[i].until_ns != never_ns; ++i) {
            const Interval life{gaps[i].until_ns + 1, i + 1 < gaps.size() ? gaps[i + 1].from_ns - 1 : never_ns};
            RedriveCheck(timeline, calls, gaps[i].from_ns, life, verdict).run();
        }
    }
}

}  // namespace quern::harness
