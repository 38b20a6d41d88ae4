// An operator who raises the feature level while clients work. The cluster refuses that while a node does not respond,
// so the operator repeats it. If all nodes heal, it must succeed (L15).
#pragma once

#include "harness/testbed/workload.h"

namespace quern::harness {

class RisingLevel final : public Workload {
public:
    using Workload::Workload;

    void start(Duration length) override {
        const uint64_t at =
            bounded(draw(bed_.plan().seed, Concern::features, 5, 0), static_cast<uint64_t>(length.ns) / 2 + 1);
        after(Duration::nanoseconds(static_cast<int64_t>(at)), 0, [this] { ask(); });
    }
    void stop() override { stopped_ = true; }
    void check(Stage stage) override {
        const auto is_healed = [this](const sim::Machine* node) {
            return std::ranges::count(supervisor_.core(), node) > 0 && faults_.is_sound(*node);
        };
        if (stage == Stage::serving && bed_.plan().founders == 0 &&
            std::ranges::all_of(bed_.cluster().machines(), is_healed))
            expect(administrator_.ask(request()).has_value(), "L15", "the feature level cannot be raised");
    }

private:
    static wire::Request request() {
        return request_by_name("", wire::SetClusterRequest{{metadata::Setting::level, newest_level}});
    }

    void ask() {
        if (stopped_) return;
        if (call_ && call_->answer() && call_->answer()->error.code == ErrorCode::ok) {
            ++bed_.tallies()["levels.raised"];
            return bed_.tell("operator", "has raised the feature level");
        }
        if (!call_ || call_->answer()) call_.emplace(crew_.first().library(), request());
        after(Duration::milliseconds(300), 0, [this] { ask(); });
    }

    std::optional<AwaitedCall> call_;
    bool stopped_ = false;
};

}  // namespace quern::harness
