#include "tests/tidy/include_rules.h"

#include <algorithm>

#include "tests/tidy/source_text.h"

namespace quern::tidy {

namespace {

using Names = std::vector<std::string_view>;

struct Room {
    std::string_view folder;
    Names folders;    // whole rooms that it may include, besides its own
    Names headers;    // single headers of other rooms
    Names libraries;  // headers of libraries that begin so; fmt is allowed everywhere
};

#define QUERN_RAFT_TYPES "system/raft/types.h"
#define QUERN_QUEUE_TYPES                                                                               \
    "system/queue/types.h", "system/queue/command.h", "system/queue/receipt.h", "system/queue/label.h", \
        "system/queue/counter_table.h", "system/queue/routes.h"
#define QUERN_METADATA_TYPES                                                                                         \
    "system/metadata/load.h", "system/metadata/types.h", "system/metadata/command.h", "system/metadata/authorise.h", \
        "system/metadata/listable.h", "system/metadata/observation.h", "system/metadata/problems.h",                 \
        "system/metadata/conditions.h", "system/metadata/condition_values.h", "system/metadata/late_deletes.h",      \
        "system/metadata/replica_count.h", "system/metadata/evidence.h", "system/metadata/health.h",                 \
        "system/metadata/topics.h", "system/metadata/upkeep.h", "system/metadata/validate.h"

// What node.h and host.h hand out, and only declare.
#define QUERN_NODE_VIEWS                                                                         \
    "system/balancer/balancer.h", "system/metadata/cache.h", "system/metadata/catalogue.h",      \
        "system/replica/group/group_replica.h", "system/replica/host/membership/membership.h",   \
        "system/replica/host/peer_requests.h", "system/replica/host/registry/catalogue_calls.h", \
        "system/replica/host/registry/cluster_view.h", "system/replica/observer.h",              \
        "system/replica/service/queue_service.h"

// Headers of the kernel, which no other room may include.
constexpr std::string_view posix[] = {"unistd.h", "fcntl.h",  "signal.h", "pthread.h", "dirent.h", "poll.h",
                                      "sys/",     "netinet/", "arpa/",    "netdb.h",   "linux/",   "sched.h"};

// The first folder that matches counts, so narrower folders must come before wider ones.
const std::vector<Room>& system_rooms() {
    static const std::vector<Room> table = {
        {"system/base", {}, {}, {"xxhash.h", "xxh_x86dispatch.h", "openssl/", "tl/expected.hpp"}},
        {"system/io", {"system/base"}, {}, {}},
        {"system/os",
         {"system/base", "system/io"},
         {},
         {"toml++/", "asio/", "asio.hpp", "spdlog/", "openssl/", "posix", "semaphore.h", "malloc.h", "termios.h"}},
        {"system/storage", {"system/base", "system/io"}, {}, {"zstd.h"}},
        {"system/raft", {"system/base"}, {}, {}},
        {"system/queue", {"system/base"}, {}, {}},
        {"system/metadata", {"system/base"}, {}, {"openssl/"}},
        // catalogue.h has Change, which is sent to those who watch; clock.h has what a clock returns.
        {"system/wire",
         {"system/base", "proto"},
         {QUERN_RAFT_TYPES, QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/metadata/catalogue.h",
          "system/io/clock.h"},
         {"flatbuffers/", "rapidjson/"}},
        {"system/link", {"system/base", "system/io", "system/wire"}, {}, {}},
        {"system/topic",
         {"system/base", "system/wire"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/sqs/json_reader.h", "system/sqs/message_id.h"},
         {"rapidjson/"}},
        {"system/balancer",
         {"system/base", "system/io", "system/wire", "system/link", "system/topic"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/metadata/cache.h", "system/metadata/catalogue.h",
          "system/metadata/secret_box.h"},
         {}},
        {"system/node",
         {"system/base", "system/io", "system/wire", "system/link", "system/storage", "system/raft", "system/queue",
          "system/metadata", "system/replica", "system/door", "system/balancer", "system/http", "system/console"},
         {},
         {}},
        {"system/client",
         {"system/base", "system/io", "system/wire", "system/link"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/queue/explain.h"},
         {}},
    };
    return table;
}

// The programs, and the libraries that only they use.
const std::vector<Room>& program_rooms() {
    static const std::vector<Room> table = {
        {"system/sdk",
         {"system/base", "system/io", "system/os", "system/wire", "system/client"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES},
         {}},
        {"system/daemon",
         {"system/base", "system/io", "system/os", "system/node", "system/balancer"},
         {QUERN_METADATA_TYPES, "system/metadata/secret_box.h", "system/storage/superblock_file.h",
          "system/cli/typed_options.h", "system/http/port.h", "system/metadata/founding_ids.h"},
         {"CLI/", "posix"}},
        {"system/cli",
         {"system/base", "system/io", "system/os", "system/wire", "system/link", "system/client", "system/json",
          "system/console", "system/backup", "system/files", "system/s3"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/metadata/secret_box.h", "system/sdk/target.h",
          "system/sdk/client_file.h", "system/sqs/queue_url.h", "system/sqs/fault.h", "system/sqs/policy.h",
          "system/sqs/message_id.h", "system/topic/filter.h"},
         {"CLI/", "nlohmann/", "posix"}},
        {"system/backup",
         {"system/base"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/client/client.h", "system/queue/snapshot/backup_page.h",
          "system/metadata/catalogue.h", "system/metadata/restored_ids.h", "system/metadata/secret_box.h"},
         {"nlohmann/"}},
        {"system/s3",
         {"system/base"},
         {"system/backup/store.h", "system/backup/manifest.h", "system/http/date.h", "system/io/clock.h",
          "system/io/entropy.h", "system/wire/characters.h", "system/os/text_file.h", "system/sqs/signature.h"},
         {"curl/", "dlfcn.h", "expat.h", "nlohmann/", "openssl/", "posix"}},
        {"system/files", {"system/base"}, {"system/backup/store.h"}, {"posix"}},
        {"system/disk",
         {"system/base", "system/io", "system/os", "system/storage", "system/queue", "system/metadata"},
         {QUERN_RAFT_TYPES, "system/wire/command_codec.h", "system/replica/group/local_snapshot.h",
          "system/backup/contents.h", "system/backup/manifest.h", "system/backup/encrypted_store.h",
          "system/json/texts.h", "system/files/folder_store.h", "system/topic/delivery.h"},
         {"posix"}},
    };
    return table;
}

// The ports that speak HTTP.
const std::vector<Room>& door_rooms() {
    static const std::vector<Room> table = {
        {"system/http", {"system/base", "system/io"}, {}, {"llhttp.h"}},
        {"system/sqs",
         {"system/base"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/wire/client_messages.h", "system/wire/characters.h",
          "system/wire/message_attributes.h", "system/http/message.h", "system/http/date.h", "system/http/fields.h"},
         {"rapidjson/", "nlohmann/", "openssl/"}},
        {"system/sns",
         {"system/base", "system/sqs", "system/topic"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/wire/message_attributes.h", "system/wire/publication.h"},
         {}},
        {"system/door",
         {"system/base", "system/io", "system/http", "system/sqs", "system/sns"},
         {"system/balancer/local_access.h", "system/client/client.h", "system/link/pipe.h"},
         {}},
        {"system/json",
         {"system/base"},
         {QUERN_METADATA_TYPES, "system/io/network.h", "system/wire/client_messages.h",
          "system/wire/message_attributes.h", "system/wire/status_health.h", "system/queue/counter_table.h"},
         {"nlohmann/"}},
        {"system/console",
         {"system/base", "system/io", "system/http", "system/json"},
         {QUERN_METADATA_TYPES, "system/wire/client_messages.h", "system/client/client.h",
          "system/wire/message_attributes.h", "system/wire/publication.h", "system/topic/filter.h"},
         {}},
    };
    return table;
}

// The storage role in floors, each of which may include those below it.
const std::vector<Room>& storage_role_rooms() {
    static const std::vector<Room> table = {
        {"system/replica/peers",
         {"system/base", "system/io", "system/wire", "system/link", "system/raft"},
         {"system/metadata/types.h", "system/replica/observer.h"},
         {}},
        {"system/replica/group",
         {"system/base", "system/io", "system/wire", "system/storage", "system/raft", "system/replica/peers"},
         {"system/replica/observer.h"},
         {}},
        {"system/replica/service",
         {"system/base", "system/io", "system/wire", "system/storage", "system/raft", "system/queue", "system/metadata",
          "system/replica/peers", "system/replica/group"},
         {"system/replica/observer.h"},
         {}},
        {"system/replica/transfer",
         {"system/base", "system/io", "system/wire", "system/storage", "system/raft", "system/replica/peers",
          "system/replica/group"},
         {"system/replica/observer.h"},
         {}},
        {"system/replica/host",
         {"system/base", "system/io", "system/wire", "system/link", "system/storage", "system/raft", "system/metadata",
          "system/replica"},
         {"system/queue/encoding.h"},
         {}},
        // Only observer.h, to which all floors report.
        {"system/replica", {"system/raft", "system/queue"}, {}, {}},
    };
    return table;
}

const std::vector<Room>& test_bed_rooms() {
    static const std::vector<Room> table = {
        // The simulated world does not know what runs in it.
        {"sim/world", {"system/base", "system/io"}, {}, {}},
        {"sim",
         {"system/base", "system/io", "system/node"},
         {QUERN_NODE_VIEWS, "system/storage/types.h", "system/storage/formats.h"},
         {}},
        // It knows a balancer only by its port.
        {"harness/hostile",
         {"system/base", "system/io", "system/wire", "system/link"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES},
         {}},
        {"harness/history", {"system/base"}, {"system/queue/types.h"}, {"nlohmann/"}},
        // Checkers know only what clients were answered.
        {"harness/checkers", {"system/base", "harness/history"}, {}, {}},
        {"harness/model",
         {"system/base", "harness/history", "harness/hostile"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES},
         {}},
        {"harness/invariants",
         {"system/base", "harness/history", "sim/world"},
         {QUERN_QUEUE_TYPES, QUERN_RAFT_TYPES, "system/storage/wal/wal_format.h",
          "system/storage/bodies/body_format.h"},
         {}},
        {"harness/plan", {"system/base", "harness/history", "harness/hostile", "sim/world", "sim/faults"}, {}, {}},
        // The simulated SDK shares no code with the gateway.
        {"harness/workload/sqs",
         {"system/base", "system/io", "harness/history"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/http/date.h", "system/wire/client_messages.h",
          "system/wire/characters.h", "system/wire/message_attributes.h", "system/wire/publication.h"},
         {"expat.h", "llhttp.h", "openssl/", "rapidjson/"}},
        {"harness/workload",
         {"system/base", "system/io", "system/client", "harness/history", "harness/hostile", "harness/plan"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "harness/invariants/belief_rules.h",
          "harness/invariants/part_rules.h", "system/wire/message_attributes.h", "system/http/date.h",
          "system/wire/client_messages.h"},
         {}},
        {"harness/process", {"system/base"}, {}, {"posix"}},
        {"harness/campaign",
         {"system/base", "harness/process", "system/os", "harness/history", "harness/plan", "harness/run"},
         {},
         {"nlohmann/", "posix"}},
        {"harness/shrink", {"system/base", "harness/plan", "harness/campaign"}, {}, {}},
        {"harness/drawn", {"system/base", "harness/campaign"}, {}, {"nlohmann/", "posix"}},
        {"harness/explain",
         {"system/base", "sim/world", "harness/history", "harness/plan", "harness/run", "harness/campaign"},
         // For the messages between machines.
         {"system/wire/client_messages.h", "system/wire/peer_messages.h", "system/wire/frame.h"},
         {"nlohmann/", "posix"}},
        {"harness/main",
         {"system/base", "harness/process", "system/os", "harness/history", "harness/checkers", "harness/plan",
          "harness/run", "harness/campaign", "harness/shrink", "harness/explain", "harness/drawn", "harness/consumer",
          "harness/gateway", "harness/workers", "harness/lambda", "harness/capacity"},
         {"harness/testbed/heap_use.h", "harness/testbed/poisoned_memory.h", "system/cli/typed_options.h"},
         {"nlohmann/", "CLI/", "posix"}},
    };
    return table;
}

// The modules that test real nodes.
const std::vector<Room>& real_node_rooms() {
    static const std::vector<Room> table = {
        // Judges of stopped nodes must apply their logs first.
        {"harness/stopped",
         {"system/base", "harness/history", "harness/model"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, QUERN_RAFT_TYPES, "system/storage/wal/wal_format.h",
          "system/storage/snapshot_format.h", "system/queue/group_state.h", "system/metadata/catalogue.h",
          "harness/invariants/wal_replay.h", "system/wire/command_codec.h"},
         {}},
        {"harness/chaos",
         {"system/base", "harness/process", "system/io", "system/os", "sim/faults", "harness/history",
          "harness/checkers", "harness/plan", "harness/workload", "harness/stopped", "system/cli/job"},
         {"system/cli/typed_options.h"},
         {"nlohmann/", "CLI/", "posix"}},
    };
    return table;
}

// The modules that test users' consumers.
const std::vector<Room>& consumer_test_rooms() {
    static const std::vector<Room> table = {
        // It knows neither how a scenario is run nor the cluster.
        {"harness/consumer",
         {"system/base", "harness/plan", "harness/campaign"},
         {"system/os/clock.h", "system/os/text_file.h", "sim/faults/fault_plan.h", "harness/shrink/delta_debug.h",
          "harness/explain/view.h"},
         {"nlohmann/"}},
        {"harness/gateway/cluster",
         {"system/base", "system/io", "sim", "harness/plan", "harness/testbed"},
         {"system/client/options.h", "system/wire/client_messages.h"},
         {}},
        {"harness/gateway/queues",
         {"system/base", "harness/gateway/cluster"},
         {QUERN_METADATA_TYPES, "system/cli/queue/queues_apply.h"},
         {}},
        {"harness/gateway",
         {"system/base", "system/io", "system/http", "system/sqs", "sim", "harness/consumer", "harness/workload/sqs"},
         {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, "system/sns/api.h"},
         {}},
        {"harness/workers",
         {"system/base", "system/io", "system/os", "harness/consumer", "harness/gateway"},
         {QUERN_METADATA_TYPES, "system/cli/queue/queues_file.h", "system/wire/characters.h"},
         {"posix"}},
        {"harness/lambda",
         {"system/base", "system/io", "system/os", "harness/consumer", "harness/workers", "harness/workload/sqs"},
         {"harness/gateway/http_server.h"},
         {"nlohmann/", "posix"}},
        {"harness/testing",
         {"system/base", "harness/process", "system/io", "system/os", "system/client", "system/sdk", "sim/world",
          "harness/consumer", "harness/gateway/cluster"},
         {"system/wire/client_messages.h"},
         {"posix", "dlfcn.h", "link.h", "semaphore.h", "gtest/", "quern/"}},
    };
    return table;
}

// Benchmarks of simulated clusters. They use the load generator of `quern bench`, and none of the checkers.
const std::vector<Room>& benchmark_rooms() {
    static const std::vector<Room> table = {
        {"harness/capacity",
         {"system/base", "sim"},
         {QUERN_NODE_VIEWS, "system/cli/job/load.h", "system/client/client.h", "system/wire/frame.h"},
         {"nlohmann/"}},
    };
    return table;
}

// These modules see a whole simulated cluster. Each may include the layers before it.
const std::vector<Room>& run_layers() {
    static const std::vector<Room> table = [] {
        Room layer = {{},
                      {"system/base", "sim", "harness/history", "harness/checkers", "harness/model",
                       "harness/invariants", "harness/hostile", "harness/plan", "harness/workload"},
                      {QUERN_QUEUE_TYPES, QUERN_METADATA_TYPES, QUERN_RAFT_TYPES, QUERN_NODE_VIEWS,
                       "system/storage/wal/wal_parse.h", "system/queue/group_state.h", "system/wire/command_codec.h",
                       // For the fault that sets the watermark back.
                       "system/storage/superblock.h", "system/storage/watermark.h",
                       // For the verdict that `safe-to-stop` gives.
                       "system/wire/status_health.h",
                       // For the longest backoff and the tolerated drift.
                       "system/client/options.h", "system/replica/peers/cluster_clock.h"},
                      {"malloc.h"}};
        std::vector<Room> layers;
        for (const char* folder : {"harness/audit", "harness/testbed", "harness/settle", "harness/scenarios",
                                   "harness/drills", "harness/backups", "harness/topics", "harness/run"}) {
            layer.folder = folder;
            if (layer.folder == "harness/scenarios")
                layer.folders.emplace_back("system/sqs");  // to set policies natively
            if (layer.folder == "harness/backups")
                layer.folders.insert(layer.folders.end(), {"system/backup", "system/disk", "system/sqs"});
            if (layer.folder == "harness/topics")
                layer.headers.insert(layer.headers.end(),
                                     {"system/wire/client_messages.h", "system/wire/publication.h"});
            layers.push_back(layer);
            layer.folders.emplace_back(folder);
        }
        return layers;
    }();
    return table;
}

// Libraries that only a few files of a room may include.
struct LibraryFiles {
    std::string_view room;
    std::string_view library;
    Names files;
};
const std::vector<LibraryFiles>& library_files() {
    static const std::vector<LibraryFiles> table = {
        {"system/base",
         "openssl/",
         {"system/base/base64.cc", "system/base/aead.cc", "system/base/mac.cc", "system/base/wipe.cc"}},
        {"system/base", "xxhash.h", {"system/base/checksum.cc"}},
        {"system/base", "sys/auxv.h", {"system/base/checksum.cc"}},
        {"system/base", "xxh_x86dispatch.h", {"system/base/checksum.cc"}},
        {"system/base", "tl/expected.hpp", {"system/base/result.h"}},
        {"system/metadata", "openssl/", {"system/metadata/secret_box.cc"}},
        {"harness/chaos", "fuse3/", {"harness/chaos/disk/quern_chaos_disk.cc"}},
    };
    return table;
}

// Parts of the standard library that touch the world or another thread.
constexpr std::string_view worldly[] = {"thread",    "mutex",      "shared_mutex", "condition_variable", "future",
                                        "semaphore", "latch",      "barrier",      "stop_token",         "chrono",
                                        "random",    "filesystem", "fstream",      "iostream",           "csignal",
                                        "ctime",     "coroutine"};
constexpr std::string_view worldly_folders[] = {"system/os",   "system/sdk",   "system/daemon", "system/cli",
                                                "system/disk", "system/files", "harness"};

bool below(std::string_view path, std::string_view folder) {
    return path.starts_with(folder) && path.size() > folder.size() && path[folder.size()] == '/';
}

template <typename List>
bool any_begins(std::string_view path, const List& beginnings) {
    return std::any_of(std::begin(beginnings), std::end(beginnings),
                       [&](std::string_view beginning) { return path.starts_with(beginning); });
}

const Room* room_of(std::string_view path) {
    for (const std::vector<Room>* rooms :
         {&system_rooms(), &program_rooms(), &door_rooms(), &storage_role_rooms(), &test_bed_rooms(),
          &real_node_rooms(), &consumer_test_rooms(), &benchmark_rooms(), &run_layers()}) {
        for (const Room& room : *rooms) {
            if (below(path, room.folder)) return &room;
        }
    }
    return nullptr;
}

bool may_include_header(const Room& room, std::string_view header) {
    if (below(header, room.folder)) return true;
    for (const std::string_view folder : room.folders) {
        if (below(header, folder)) return true;
    }
    return std::find(room.headers.begin(), room.headers.end(), header) != room.headers.end();
}

bool is_standard(std::string_view header) {
    return header.find('.') == std::string_view::npos && header.find('/') == std::string_view::npos;
}

bool may_include_library(const Room& room, std::string_view path, std::string_view header) {
    // For the calendar alone; word_rules.cc forbids the clocks.
    if (header == "chrono" && path == "system/http/date.cc") return true;
    if (is_standard(header)) {
        const bool plain = std::find(std::begin(worldly), std::end(worldly), header) == std::end(worldly);
        return plain || std::any_of(std::begin(worldly_folders), std::end(worldly_folders),
                                    [&](std::string_view folder) { return below(path, folder); });
    }
    if (header.starts_with("fmt/")) return true;
    for (const LibraryFiles& narrow : library_files()) {
        if (narrow.room != room.folder || !header.starts_with(narrow.library)) continue;
        return std::find(narrow.files.begin(), narrow.files.end(), path) != narrow.files.end();
    }
    if (any_begins(header, posix)) {
        return std::find(room.libraries.begin(), room.libraries.end(), "posix") != room.libraries.end();
    }
    return any_begins(header, room.libraries);
}

}  // namespace

std::vector<std::string> check_includes(std::string_view path, std::string_view text) {
    std::vector<std::string> complaints;
    const Room* room = room_of(path);
    const bool in_rooms = path.starts_with("system/") || below(path, "sim") || below(path, "harness");
    if (room == nullptr) {
        if (in_rooms) complaints.push_back(std::string(path) + ":1: a room that is not in the table");
        return complaints;
    }
    for (const Include& include : find_includes(text)) {
        const bool allowed =
            include.quoted ? may_include_header(*room, include.path) : may_include_library(*room, path, include.path);
        if (allowed) continue;
        complaints.push_back(std::string(path) + ":" + std::to_string(include.line) + ": " + std::string(room->folder) +
                             " may not include " + include.path);
    }
    return complaints;
}

}  // namespace quern::tidy
