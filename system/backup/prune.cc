#include "system/backup/prune.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "system/backup/contents.h"
#include "system/base/number_text.h"
#include "system/base/planted/planted_bug.h"

namespace quern::backup {

namespace {

constexpr size_t files_removed_at_once = 16;

class Prune {
public:
    Prune(Store& store, const PruneOptions& options)
        : store_(store), options_(options), lock_(store, options.id, options.now) {}
    Result<void> run();
    Pruned& result() { return pruned_; }

private:
    Result<void> read_manifests(bool may_remove);
    void take(const Manifest& manifest, const StoredFile& file, bool may_remove);
    Result<bool> is_intact(ClusterTime cut);
    Result<void> choose_oldest_kept();
    Result<std::vector<StoredFile>> find_unneeded_files();
    Result<void> remove(std::span<const StoredFile> files);
    Result<void> check_interrupt() const {
        return options_.interrupted() ? Result<void>(fail(ErrorCode::cancelled, "interrupted")) : Result<void>();
    }

    Store& store_;
    const PruneOptions& options_;
    PruneLock lock_;
    Manifest latest_;
    std::set<std::string> read_;                 // names of manifests
    std::map<ClusterTime, StoredFile> backups_;  // the manifests of the latest backup's cluster
    // For each data file, the newest backup that needs it; never() for one that must stay whatever its age.
    std::map<std::string, ClusterTime> needed_until_;
    ClusterTime oldest_kept_;
    Pruned pruned_;
};

void Prune::take(const Manifest& manifest, const StoredFile& file, bool may_remove) {
    const bool is_own = are_of_one_cluster(manifest, latest_);
    if (is_own && may_remove) backups_[manifest.cut] = file;
    if (!is_own) ++pruned_.of_other_clusters;
    for (const std::string& name : data_names(manifest)) {
        ClusterTime& until = needed_until_[name];
        until = std::max(until, is_own && may_remove ? manifest.cut : ClusterTime::never());
    }
}

// Reads those that it has not read before. One that is listed but missing must be gone from the next listing, as it is
// if another prune has removed it.
Result<void> Prune::read_manifests(bool may_remove) {
    for (std::set<std::string> missing;;) {
        Result<std::vector<StoredFile>> files = store_.list(manifest_folder);
        if (!files) return fail(files.error());
        std::erase_if(*files, [this](const StoredFile& one) { return !cut_of(one.name) || read_.contains(one.name); });
        std::vector<std::string> names;
        names.reserve(files->size());
        for (const StoredFile& file : *files) names.push_back(file.name);
        store_.read_ahead(names);
        std::vector<std::pair<Manifest, StoredFile>> unnamed;  // reading their catalogues would disturb the read-ahead
        const size_t missing_before = missing.size();
        for (const StoredFile& file : *files) {
            if (Result<void> wanted = check_interrupt(); !wanted) return wanted;
            const Result<std::string> text = store_.get(file.name);
            if (!text && text.error().code == ErrorCode::not_found && missing.insert(file.name).second) continue;
            Result<Manifest> manifest = text ? parse_manifest(*text) : fail(text.error());
            if (manifest && manifest->cut != cut_of(file.name))
                manifest = fail(ErrorCode::corrupt, "its manifest belongs to another backup point");
            if (!manifest) {
                const bool is_damaged = manifest.error().code == ErrorCode::corrupt;
                return fail(manifest.error().code,
                            fmt::format("cannot tell which files {}/{} needs: {}{}", store_.place(), file.name,
                                        manifest.error().detail,
                                        is_damaged ? "; repair that file, or delete it to give up its backup" : ""));
            }
            read_.insert(file.name);
            if (manifest->founding) take(*manifest, file, may_remove);
            if (!manifest->founding) unnamed.emplace_back(std::move(*manifest), file);
        }
        for (auto& [manifest, file] : unnamed) {
            if (Result<void> wanted = check_interrupt(); !wanted) return wanted;
            if (Result<void> found = find_founding(store_, manifest); !found) return found;
            take(manifest, file, may_remove);
        }
        if (missing.size() == missing_before) return {};
    }
}

Result<bool> Prune::is_intact(ClusterTime cut) {
    const Result<Contents> contents = Contents::open(store_, cut == latest_.cut ? ClusterTime{} : cut);
    uint64_t messages = 0;
    const auto count = [&](const std::vector<queue::SavedMessage>& page) {
        options_.on_progress(messages += page.size());
        return check_interrupt();
    };
    const Result<void> read = contents ? contents->visit(count) : fail(contents.error());
    if (read) return true;
    if (read.error().code != ErrorCode::corrupt) return fail(read.error());
    options_.on_damaged(cut, read.error());
    return false;
}

// A manifest that is newer than the latest is of a backup that has not completed. It is kept, and does not count.
Result<void> Prune::choose_oldest_kept() {
    std::vector<ClusterTime> cuts;
    for (const auto& [cut, file] : backups_) {
        if (cut <= latest_.cut) cuts.push_back(cut);
    }
    std::ranges::reverse(cuts);
    size_t kept = std::clamp<uint64_t>(options_.keep, 1, cuts.size());
    while (kept < cuts.size() && cuts[kept] >= options_.keep_since) ++kept;
    oldest_kept_ = cuts[kept - 1];
    if (kept == cuts.size()) return {};
    for (const ClusterTime cut : cuts) {
        const Result<bool> intact = is_intact(cut);
        if (!intact) return fail(intact.error());
        oldest_kept_ = std::min(oldest_kept_, cut);
        if (*intact) return {};
    }
    return fail(ErrorCode::corrupt, "no backup in " + store_.place() + " is intact; take a new one first");
}

// Every backup first writes its catalogue, which differs from all earlier ones. So a backup that has begun since the
// latest one, and has not completed, shows as a newer file that no manifest names. It may be reusing any file.
Result<std::vector<StoredFile>> Prune::find_unneeded_files() {
    Result<std::vector<StoredFile>> files = store_.list(data_folder);
    if (!files) return files;
    // A backup that has completed meanwhile keeps its files, and does not count as running.
    if (const Result<void> read = read_manifests(false); !read) return fail(read.error());
    ClusterTime running_since = options_.now().plus_ms(-options_.grace_ms);
    if (!latest_.catalogue.empty()) {
        const auto first = std::ranges::find(*files, data_name(latest_.catalogue.front()), &StoredFile::name);
        if (first != files->end()) running_since = std::max(running_since, first->modified);
    }
    bool is_running = false;
    std::erase_if(*files, [&](const StoredFile& file) {
        if (const auto until = needed_until_.find(file.name); until != needed_until_.end())
            return PLANTED(prune_takes_oldest_kept) ? until->second > oldest_kept_ : until->second >= oldest_kept_;
        const bool is_ours = is_data_name(file.name);
        is_running = is_running || (is_ours && file.modified >= running_since && options_.grace_ms > 0);
        return !is_ours;
    });
    if (!is_running) return files;
    pruned_.files_deferred = files->size();
    for (const StoredFile& file : *files) pruned_.bytes_deferred += file.bytes;
    return std::vector<StoredFile>();
}

Result<void> Prune::remove(std::span<const StoredFile> files) {
    const Store::OnRemoved count = [this](const StoredFile& file) {
        ++pruned_.files_removed;
        pruned_.bytes_removed += file.bytes;
        if (const std::optional<ClusterTime> cut = cut_of(file.name)) pruned_.removed.push_back(*cut);
    };
    if (options_.dry_run) std::ranges::for_each(files, count);
    for (size_t from = 0; from < files.size() && !options_.dry_run; from += files_removed_at_once) {
        Result<void> done = check_interrupt();
        if (done) done = lock_.renew();
        if (done)
            done = store_.remove(files.subspan(from, std::min(files_removed_at_once, files.size() - from)), count);
        if (!done) return done;
    }
    return {};
}

Result<void> Prune::run() {
    Result<Manifest> latest = get_manifest(store_);
    if (!latest) return fail(latest.error());
    latest_ = std::move(*latest);
    if (Result<void> found = find_founding(store_, latest_); !found) return found;
    take(latest_, {}, true);
    Result<void> done = read_manifests(true);
    if (done) done = choose_oldest_kept();
    if (!done) return done;
    std::vector<StoredFile> manifests;
    for (const auto& [cut, file] : backups_) {
        if (cut < oldest_kept_) manifests.push_back(file);
        if (cut >= oldest_kept_) pruned_.kept.push_back(cut);
    }
    if (manifests.empty() && !options_.dry_run) {  // if there is nothing to do, nothing is written
        const Result<std::vector<StoredFile>> files = find_unneeded_files();
        if (!files) return fail(files.error());
        if (files->empty()) return {};
    }
    if (!options_.dry_run) done = lock_.acquire();
    if (done && !options_.dry_run && !manifests.empty()) done = note_oldest_kept(store_, oldest_kept_);
    if (done) done = remove(manifests);
    if (!done) return done;
    const Result<std::vector<StoredFile>> files = find_unneeded_files();
    return files ? remove(*files) : fail(files.error());
}

}  // namespace

Result<Pruned> prune(Store& store, const PruneOptions& options) {
    Prune work(store, options);
    const Result<void> done = work.run();
    Pruned& pruned = work.result();
    std::ranges::reverse(pruned.kept);
    std::ranges::sort(pruned.removed, std::greater<>());
    if (done) return std::move(pruned);
    Error error = done.error();
    const bool has_removed = pruned.files_removed > 0 && !options.dry_run;
    error.detail += has_removed ? fmt::format("; removed so far: {} and {}; run the same command again to finish",
                                              counted_text(pruned.removed.size(), "backup"),
                                              counted_text(pruned.files_removed, "file"))
                                : "; the prune has stopped";
    // A removal that got no response may have happened.
    const bool has_begun = !pruned.kept.empty() && !options.dry_run;
    return fail(std::move(error).with_outcome(has_begun ? Outcome::unknown : Outcome::not_applied).with_advice());
}

}  // namespace quern::backup
