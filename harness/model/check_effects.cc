#include "harness/model/check_effects.h"

#include "harness/model/effect_check.h"

namespace quern::harness {

void check_effects(const HistoryIndex& index, const Journal& journal, const EffectOptions& options, Verdict& verdict) {
    std::map<std::string, std::vector<const QueueJournal*>> journals;
    for (const auto& [id, queue] : journal.queues()) {
        if (queue.name) {
            journals[queue.name->name].push_back(&queue);
        } else if (const Operation* naming = index.first_naming(id)) {
            journals[naming->queue].push_back(&queue);
        }
    }
    std::map<std::string, EffectCheck> checks;
    for (const auto& [name, timeline] : index.timeline().queues()) {
        checks.try_emplace(name, index, name, journals[name], options, verdict);
    }
    for (const Operation& op : index.history().operations) {
        const auto found = checks.find(op.queue);
        if (found != checks.end() && op.returned()) found->second.check(op);
    }
    for (auto& [name, check] : checks) check.finish();
}

}  // namespace quern::harness
