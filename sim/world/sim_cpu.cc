#include "sim/world/sim_cpu.h"

#include <utility>

namespace quern::sim {

namespace {
// As in system/os/event_loop.cc.
constexpr uint32_t posted_rounds_max = 8;
constexpr Duration posted_rounds_time = Duration::microseconds(100);
}  // namespace

Cpu::Cpu(Scheduler& scheduler, Core& core, Owner owner, const Prices& prices)
    : scheduler_(scheduler), core_(core), owner_(owner), prices_(prices) {
    QUERN_ASSERT(owner != world_owner && scheduler.cpu(owner) == nullptr);
    scheduler_.set_cpu(owner_, this);
}

Cpu::~Cpu() { scheduler_.set_cpu(owner_, nullptr); }

void Cpu::charge(Work work, uint64_t count) {
    counts_.of(work) += count;
    owed_ = owed_ + prices_.of(work) * static_cast<int64_t>(count) / (work == Work::byte ? 1024 : 1);
}

void Cpu::hold(EventId event, EventKind kind) {
    (kind == EventKind::post ? posted_ : due_).push(event);
    if (std::exchange(awake_, true)) return;
    charge(Work::wake_up);
    core_.wake(*this);
}

void Cpu::begin_turn() {
    std::swap(running_, due_);
    rounds_ = 0;
}

bool Cpu::advance() {
    if (owed_ > Duration::zero()) return true;
    if (running_.empty()) {
        if (rounds_ == 0) rounds_began_ = scheduler_.now();
        const bool enough = rounds_ == posted_rounds_max || scheduler_.now() - rounds_began_ >= posted_rounds_time;
        if (posted_.empty() || enough) return false;
        ++rounds_;
        std::swap(running_, posted_);
    }
    scheduler_.run_held(running_.pop());
    return true;
}

Duration Cpu::pay() {
    busy_ = busy_ + owed_;
    return std::exchange(owed_, Duration::zero());
}

Cpu& Core::add(Owner machine, const Prices& prices) {
    return *cpus_.emplace_back(std::make_unique<Cpu>(scheduler_, *this, machine, prices));
}

void Core::wake(Cpu& cpu) {
    awake_.push(&cpu);
    if (awake_.size() > 1) return;
    cpu.begin_turn();
    step_after(Duration::zero());
}

// Even without a delay the next step comes after the tasks that this one has posted have reached their Cpu.
void Core::step_after(Duration delay) {
    next_step_ = scheduler_.after(delay, world_owner, EventKind::user, 0, [this] { step(); });
}

void Core::step() {
    while (!awake_.empty()) {
        Cpu& cpu = *awake_.front();
        if (cpu.advance()) return step_after(cpu.pay());
        awake_.pop();
        cpu.awake_ = !cpu.due_.empty() || !cpu.posted_.empty();
        if (cpu.awake_) awake_.push(&cpu);
        if (!awake_.empty()) awake_.front()->begin_turn();
    }
}

}  // namespace quern::sim
