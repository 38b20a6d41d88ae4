// Q19: cached permissions and waiting polls end because the catalogue's policy version rises. So it must rise with every
// change that takes something from a user. This compares the records of the first users from one version to the next.
#pragma once

#include <fmt/format.h>

#include <algorithm>

#include "harness/testbed/workload.h"

namespace quern::harness {

class Revocations final : public Workload {
public:
    explicit Revocations(const Script& script) : Workload(script) {
        bed_.auditor().watch_catalogue(guard_.wrap([this](const metadata::Catalogue& catalogue) { see(catalogue); }));
    }
    // Reports last, so that a client that has used the permission comes first.
    void check(Stage stage) override {
        if (stage == Stage::finished) expect(unmarked_.empty(), "Q19", unmarked_);
    }

private:
    static constexpr size_t users_max = 32;

    // True if each grant of `part` with this effect is within one of `whole`.
    static bool is_within(const metadata::UserRecord& part, const metadata::UserRecord& whole,
                          metadata::Effect effect) {
        return std::ranges::all_of(part.grants, [&](const metadata::Grant& one) {
            return one.effect != effect || std::ranges::any_of(whole.grants, [&one](const metadata::Grant& other) {
                       return other.effect == one.effect && other.queue_prefix == one.queue_prefix &&
                              (one.actions & ~other.actions) == 0;
                   });
        });
    }

    static bool keeps_all(const metadata::UserRecord& before, const metadata::UserRecord& after) {
        const auto is_kept = [&after](const metadata::AccessKey& key) {
            return std::ranges::count(after.keys, key.id, &metadata::AccessKey::id) > 0;
        };
        return std::ranges::all_of(before.keys, is_kept) && is_within(before, after, metadata::Effect::allow) &&
               is_within(after, before, metadata::Effect::deny);
    }

    void see(const metadata::Catalogue& catalogue) {
        if (catalogue.version() <= version_ || !unmarked_.empty()) return;
        for (const metadata::UserRecord& before : users_) {
            const metadata::UserRecord* after = catalogue.find_user(before.id);
            if (catalogue.policy_version() > version_ || (after != nullptr && keeps_all(before, *after))) continue;
            unmarked_ = fmt::format("catalogue version {} takes a permission from {}, but the policy version stays {}",
                                    catalogue.version().value, before.name, catalogue.policy_version().value);
        }
        version_ = catalogue.version();
        users_.clear();
        for (const metadata::UserRecord* user : catalogue.list_users("", users_max)) users_.push_back(*user);
    }

    CatalogueVersion version_;
    std::vector<metadata::UserRecord> users_;  // at that version
    std::string unmarked_;
};

}  // namespace quern::harness
