#include "system/backup/prune_markers.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

namespace quern::backup {

namespace {

constexpr const char* any_marker = "prune.";
constexpr const char* used_marker = "prune.used";
constexpr const char* lock_marker = "prune.lock.";
constexpr const char* oldest_marker = "prune.oldest.";
constexpr int64_t lock_renewal_interval_ms = 30'000;

bool is_lock(const StoredFile& file) { return number_in_name(file.name, lock_marker, "").has_value(); }

// A lock's age counts from when it was first seen at the latest, in case the store's clock is ahead.
Result<void> wait_for_prunes(Store& store, const TimeOfDay& now,
                             const std::function<Result<void>(const std::string&)>& pause) {
    std::map<std::pair<std::string, ClusterTime>, ClusterTime> renewals;
    for (;;) {
        const ClusterTime asked = now();
        const Result<std::vector<StoredFile>> files = store.list(lock_marker);
        if (!files) return fail(files.error());
        const auto held = std::ranges::find_if(*files, [&](const StoredFile& file) {
            const auto renewal = renewals.try_emplace({file.name, file.modified}, std::min(file.modified, asked)).first;
            return is_lock(file) && asked < renewal->second.plus_ms(prune_lock_expiry_ms);
        });
        if (held == files->end()) return {};
        if (Result<void> paused = pause(held->name); !paused) return paused;
    }
}

}  // namespace

Result<ClusterTime> oldest_kept(Store& store) {
    const Result<std::vector<StoredFile>> files = store.list(oldest_marker);
    if (!files) return fail(files.error());
    ClusterTime oldest;
    for (const StoredFile& file : *files)
        oldest.ms = std::max(oldest.ms, number_in_name(file.name, oldest_marker, "").value_or(0));
    return oldest;
}

Result<void> note_oldest_kept(Store& store, ClusterTime cut) {
    if (Result<void> noted = store.publish(oldest_marker + std::to_string(cut.ms), ""); !noted) return noted;
    Result<std::vector<StoredFile>> files = store.list(oldest_marker);
    if (!files) return fail(files.error());
    std::erase_if(*files, [cut](const StoredFile& file) {
        return number_in_name(file.name, oldest_marker, "").value_or(cut.ms) >= cut.ms;
    });
    return store.remove(*files, [](const StoredFile&) {});
}

PruneLock::PruneLock(Store& store, uint64_t id, TimeOfDay now)
    : store_(store), file_{lock_marker + std::to_string(id >> 1)}, now_(std::move(now)) {}

PruneLock::~PruneLock() {
    if (written_) (void)store_.remove({&file_, 1}, [](const StoredFile&) {});
}

Result<void> PruneLock::acquire() {
    // A lock that cannot be removed would stall backups until it expires, so try that before it exists.
    if (Result<void> allowed = store_.remove({&file_, 1}, [](const StoredFile&) {}); !allowed) {
        allowed.error().detail = "testing the permission to delete: " + allowed.error().detail;
        return allowed;
    }
    written_ = true;
    renewed_ = now_();
    if (Result<void> written = store_.publish(file_.name, ""); !written) return written;
    Result<std::vector<StoredFile>> files = store_.list(any_marker);
    if (!files) return fail(files.error());
    const auto own = std::ranges::find(*files, file_.name, &StoredFile::name);
    if (own == files->end()) {
        return fail(Error(ErrorCode::not_supported,
                          store_.place() + " does not list a file that was just written, so pruning it is not safe")
                        .with_advice());
    }
    const ClusterTime store_now = own->modified;
    if (std::abs(store_now.ms - now_().ms) > prune_lock_expiry_ms / 2) {
        return fail(Error(ErrorCode::invalid_argument,
                          fmt::format("the clocks of this machine and of {} differ by {} s; synchronize them first",
                                      store_.place(), std::abs(store_now.ms - now_().ms) / 1000))
                        .with_advice());
    }
    if (std::ranges::count(*files, used_marker, &StoredFile::name) == 0) {
        if (Result<void> written = store_.publish(used_marker, ""); !written) return written;
    }
    std::erase_if(*files, [store_now](const StoredFile& file) {
        return !is_lock(file) || store_now < file.modified.plus_ms(prune_lock_expiry_ms);
    });
    return store_.remove(*files, [](const StoredFile&) {});
}

// The other half of the expiry is left for a removal's retries, and for clocks that differ.
Result<void> PruneLock::renew() {
    const ClusterTime begun = now_();
    if (begun >= renewed_ && begun < renewed_.plus_ms(lock_renewal_interval_ms)) return {};
    if (Result<void> written = store_.publish(file_.name, ""); !written) return written;
    if (now_() > renewed_.plus_ms(prune_lock_expiry_ms / 2))
        return fail(ErrorCode::timed_out, "the command stalled for so long that its lock may have expired");
    renewed_ = begun;
    return {};
}

Result<bool> has_survived_prunes(Store& store, const Manifest& manifest, const TimeOfDay& now,
                                 const std::function<Result<void>(const std::string&)>& pause) {
    // Any other error, such as that for an archived object, may mean that the marker exists.
    if (const Result<std::string> used = store.get(used_marker); !used && used.error().code == ErrorCode::not_found)
        return true;
    if (const Result<void> waited = wait_for_prunes(store, now, pause); !waited) return fail(waited.error());
    const Result<std::vector<StoredFile>> files = store.list(data_folder);
    if (!files) return fail(files.error());
    const std::vector<std::string> names = data_names(manifest);
    std::set<std::string_view> missing(names.begin(), names.end());
    for (const StoredFile& file : *files) missing.erase(file.name);
    return missing.empty();
}

}  // namespace quern::backup
