#include "system/backup/cut.h"

namespace quern::backup {

namespace {

using GroupStep = wire::CutRequest::Step;
using CatalogueStep = metadata::ChangeUpkeep::Step;

constexpr Duration cut_look_interval = Duration::milliseconds(100);
constexpr Duration cut_waited_for_max = Duration::seconds(30);  // for a move to end, or a group's time to pass
constexpr Duration cut_keep_interval = Duration::seconds(30);

}  // namespace

Cut::~Cut() {
    if (!announced_) return;
    std::vector<wire::Request> ends{request_of(wire::UpkeepRequest{{CatalogueStep::end_cut, time_}})};
    for (const GroupId group : groups_) ends.push_back(step(GroupStep::end, group));
    calls_.clear_up(std::move(ends));
}

Result<void> Cut::tell_catalogue(CatalogueStep step) {
    const Result<wire::Response> told = calls_.ask(wire::UpkeepRequest{{step, time_, cutter_}});
    return told ? Result<void>() : fail(told.error());
}

Result<size_t> Cut::tell_groups(GroupStep told) {
    std::vector<wire::Request> requests;
    for (const GroupId group : groups_) requests.push_back(step(told, group));
    const Result<Calls::Answers> answers = calls_.ask_all(std::move(requests));
    if (!answers) return fail(answers.error());
    return static_cast<size_t>(std::ranges::count_if(*answers, [](const wire::Response& answer) {
        const auto* body = std::get_if<wire::CutResponse>(&answer.body);
        return body != nullptr && body->reached;
    }));
}

Result<void> Cut::announce(Duration lead) {
    for (const Instant end = calls_.now() + cut_waited_for_max;; calls_.wait(cut_look_interval)) {
        const Result<wire::Response> answer = calls_.ask(wire::ClusterStatusRequest{});
        const auto status = body_of<wire::ClusterStatusResponse>(answer);
        if (!status) return fail(status.error());
        time_ = answer->time.plus_ms(lead.to_milliseconds());
        due_ = calls_.now() + lead;
        const Result<void> begun = tell_catalogue(CatalogueStep::begin_cut);
        announced_ = begun || begun.error().outcome != Outcome::not_applied;
        if (!begun && begun.error().code == ErrorCode::queue_changed && calls_.now() < end) continue;
        for (const wire::ClusterStatusResponse::Group& group : status->groups) {
            if (group.id != metadata_group && !group.replicas.empty()) groups_.push_back(group.id);
        }
        return begun;
    }
}

Result<void> Cut::take(Duration lead) {
    if (Result<void> announced = announce(lead); !announced) return announced;
    // After the first round no batch of dead letters ends. The second shows that the cut was still ahead of all groups
    // then. So a batch that has left its source has reached its target.
    for (const GroupStep round : {GroupStep::begin, GroupStep::keep}) {
        const Result<size_t> reached = tell_groups(round);
        if (!reached) return fail(reached.error());
        if (*reached > 0) return fail(ErrorCode::not_found, "the backup point passed before all groups were notified");
    }
    calls_.wait(std::max(Duration::zero(), due_ - calls_.now()));
    // A group fixes its state only when it gets a later entry.
    for (const Instant end = calls_.now() + cut_waited_for_max; calls_.now() < end; calls_.wait(cut_look_interval)) {
        const Result<size_t> reached = tell_groups(GroupStep::keep);
        if (!reached) return fail(reached.error());
        if (*reached < groups_.size()) continue;
        // This also shows that no queue could move until now.
        if (Result<void> kept = tell_catalogue(CatalogueStep::keep_cut); !kept) return kept;
        kept_ = calls_.now();
        const Result<wire::CutResponse> first = catalogue_piece(0);
        if (!first) return fail(first.error());
        if (first->reached) return {};
    }
    return fail(ErrorCode::not_found, "a group's time did not reach the backup point");
}

Result<void> Cut::keep() {
    if (calls_.now() - kept_ < cut_keep_interval) return {};
    kept_ = calls_.now();
    const Result<size_t> reached = tell_groups(GroupStep::keep);
    return reached ? tell_catalogue(CatalogueStep::keep_cut) : fail(reached.error());
}

Result<wire::CutResponse> Cut::catalogue_piece(uint64_t number) {
    wire::Request request = step(GroupStep::read, metadata_group, {}, number);
    request.is_topic = true;  // this program can read topics
    Result<Calls::Answers> answers = calls_.ask_all({std::move(request)});
    if (!answers) return fail(std::move(answers.error()));
    return body_of<wire::CutResponse>(std::move(answers->front()));
}

}  // namespace quern::backup
