// The list of a backup's files (docs/formats/backup.md). It is written last, so without it there is no backup.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "system/backup/store.h"
#include "system/base/ids.h"
#include "system/base/time.h"

namespace quern::backup {

constexpr const char* latest_manifest = "manifest.json";
constexpr const char* manifest_folder = "manifests/";
constexpr const char* data_folder = "data/";

// What the nodes' configuration files say that changes responses.
struct NodeSettings {
    std::optional<std::string> region{};          // sqs_region, which may be empty; nothing if it is unknown
    std::map<std::string, std::string> others{};  // by their keys; empty if they are unknown
};

struct Manifest {
    struct Page {
        std::string sha256;
        QueueId first;  // its messages are of the queues from this id to `last`
        QueueId last;

        bool covers(QueueId id) const { return first <= id && id <= last; }
    };
    ClusterId cluster;
    ClusterTime cut;
    ClusterTime previous{};  // the cut of the backup before it in the same store; 0: it is the first
    uint64_t queues = 0;
    uint64_t users = 0;
    uint64_t messages = 0;
    uint64_t bytes = 0;                    // of all its files
    std::vector<std::string> catalogue{};  // the checksums of its pieces
    std::vector<Page> pages{};
    uint64_t left_out = 0;  // messages that no replica could read
    Uuid founding{};        // see founding_of() in contents.h; 0 in the manifests of releases up to 0.2.0
    NodeSettings settings{};
    uint64_t topics = 0;  // they are not among `queues`, but their messages are among `messages`, once each
};

std::string sha256_text(std::string_view bytes);
// Each backup's manifest stays under this name when a later one becomes the latest.
std::string manifest_name(ClusterTime cut);
std::string data_name(const std::string& sha256);
// Returns the names of the data files that the backup needs.
std::vector<std::string> data_names(const Manifest& manifest);

// These tell Quern's files from others by their names. The first returns N for exactly `before` + N + `after`.
std::optional<int64_t> number_in_name(std::string_view name, std::string_view before, std::string_view after);
std::optional<ClusterTime> cut_of(const std::string& manifest_name);
// Also true for the temporary file of an interrupted write.
bool is_data_name(const std::string& name);

std::string to_json(const Manifest& manifest);
// corrupt, data_version_unknown, or invalid_argument if it is encrypted.
Result<Manifest> parse_manifest(std::string_view text);

// An encrypted manifest. It is stored as a manifest of another format, so that no release takes it for a damaged one.
struct SealedManifest {
    std::string id;
    std::string sealed;
};
std::string to_json(const SealedManifest& manifest);
// corrupt, data_version_unknown, or invalid_argument if it is not encrypted.
Result<SealedManifest> parse_sealed_manifest(std::string_view text);

// Gets the manifest of this cut; with 0, the latest one. not_found: there is none.
Result<Manifest> get_manifest(Store& store, ClusterTime cut = {});
// Completes a backup whose other files were added, and makes it the latest.
Result<void> put_manifest(Store& store, const Manifest& manifest);
// Gets a file by its checksum. corrupt: it is missing, or has other bytes.
Result<std::string> get_data(Store& store, const std::string& sha256);
// Makes the error for intact bytes that this version cannot decode.
Failure made_by_newer_version();
// Makes the error for a backup that cannot be used.
Failure damaged(const Store& store, const std::string& why);

}  // namespace quern::backup
