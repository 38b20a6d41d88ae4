#include "system/backup/manifest.h"

#include <fmt/format.h>

#include <charconv>
#include <nlohmann/json.hpp>

#include "system/base/base64.h"
#include "system/queue/label.h"

namespace quern::backup {

namespace {

using Json = nlohmann::json;

constexpr uint64_t manifest_format = 1;
constexpr uint64_t sealed_manifest_format = 2;
constexpr uint64_t topics_manifest_format =
    3;  // so that no earlier release takes such a backup for one of queues alone

// The library's parser does not recurse, but its writer does.
Json shallow_json(std::string_view text) {
    constexpr int depth_max = 64;
    bool too_deep = false;
    const auto watch = [&too_deep](int depth, Json::parse_event_t, Json&) { return !(too_deep |= depth > depth_max); };
    Json json = Json::parse(text, watch, false);
    return too_deep ? Json() : json;
}

bool is_checksum(const std::string& text) {
    return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

bool is_sound(const Manifest& manifest) {
    constexpr int64_t cut_ms_max = int64_t{1} << 50;
    return manifest.previous.ms >= 0 && manifest.previous < manifest.cut && manifest.cut.ms <= cut_ms_max &&
           std::ranges::all_of(manifest.catalogue, is_checksum) &&
           std::ranges::all_of(manifest.pages, is_checksum, &Manifest::Page::sha256);
}

// The library says by exceptions what is missing, or of the wrong type.
ClusterTime time_in(const Json& json) { return {static_cast<int64_t>(json.get<uint64_t>())}; }

Uuid id_in(const Json& json) {
    const std::string text = json;
    return {std::stoull(text.substr(0, 16), nullptr, 16), std::stoull(text.substr(16), nullptr, 16)};
}

std::string manifest_id_text(const Uuid& id) { return fmt::format("{:016x}{:016x}", id.high, id.low); }

Manifest manifest_in(const Json& json) {
    Manifest manifest{id_in(json.at("cluster")), time_in(json.at("cut_ms")), time_in(json.at("previous_cut_ms")),
                      json.at("queues"),         json.at("users"),           json.at("messages"),
                      json.at("bytes")};
    manifest.left_out = json.value("left_out", uint64_t{0});
    manifest.topics = json.value("topics", uint64_t{0});
    if (json.contains("founding")) manifest.founding = id_in(json.at("founding"));
    if (json.contains("region")) manifest.settings.region = json.at("region").get<std::string>();
    if (json.contains("settings")) json.at("settings").get_to(manifest.settings.others);
    for (const Json& piece : json.at("catalogue")) manifest.catalogue.push_back(piece.get<std::string>());
    for (const Json& page : json.at("pages")) {
        manifest.pages.push_back(
            {page.at(0).get<std::string>(), QueueId(page.at(1).get<uint64_t>()), QueueId(page.at(2).get<uint64_t>())});
    }
    return manifest;
}

std::string with_checksum(Json json) {
    const std::string checksum = sha256_text(json.dump());
    json["sha256"] = checksum;
    return json.dump() + "\n";
}

// Calls `read` if the text is intact and has this format. The two plain formats count as one.
template <typename Read>
std::invoke_result_t<Read, Json> read_checked(std::string_view text, uint64_t format, Read read) {
    try {
        Json json = shallow_json(text);
        // A later format may have another checksum.
        if (!json.contains("sha256") && json.at("format").get<uint64_t>() > topics_manifest_format)
            return made_by_newer_version();
        const std::string checksum = json.at("sha256").get<std::string>();
        json.erase("sha256");
        if (sha256_text(json.dump()) != checksum) return fail(ErrorCode::corrupt, "its manifest fails its checksum");
        const Json& found = json.at("format");
        const bool is_plain = found == manifest_format || found == topics_manifest_format;
        if (format == manifest_format ? is_plain : found == format) return read(json);
        const bool is_sealed = found == sealed_manifest_format && json.contains("sealed");
        if (!is_sealed && !is_plain) return made_by_newer_version();
        return fail(
            Error(ErrorCode::invalid_argument, is_sealed ? "the backups in this location are encrypted; pass --key-file"
                                                         : "this location has a backup that is not encrypted; "
                                                           "encrypted backups need a location of their own")
                .with_advice());
    } catch (const std::exception&) {
        return fail(ErrorCode::corrupt, "its manifest cannot be read");
    }
}

}  // namespace

std::string sha256_text(std::string_view bytes) { return queue::id_of_body(as_bytes(bytes)); }
std::string manifest_name(ClusterTime cut) { return fmt::format("manifests/{}.json", cut.ms); }
std::string data_name(const std::string& sha256) { return fmt::format("data/{}/{}", sha256.substr(0, 2), sha256); }

std::vector<std::string> data_names(const Manifest& manifest) {
    std::vector<std::string> names;
    for (const std::string& piece : manifest.catalogue) names.push_back(data_name(piece));
    for (const Manifest::Page& page : manifest.pages) names.push_back(data_name(page.sha256));
    return names;
}

std::optional<int64_t> number_in_name(std::string_view name, std::string_view before, std::string_view after) {
    int64_t number = -1;
    if (name.starts_with(before)) std::from_chars(name.data() + before.size(), name.data() + name.size(), number);
    return number >= 0 && name == fmt::format("{}{}{}", before, number, after) ? std::optional(number) : std::nullopt;
}

std::optional<ClusterTime> cut_of(const std::string& manifest_name) {
    const std::optional<int64_t> ms = number_in_name(manifest_name, manifest_folder, ".json");
    return ms ? std::optional(ClusterTime{*ms}) : std::nullopt;
}

bool is_data_name(const std::string& name) {
    const std::string sha256 = name.substr(name.rfind('/') + 1, 64);
    return is_checksum(sha256) && (name == data_name(sha256) || name == data_name(sha256) + ".new");
}

std::string to_json(const Manifest& manifest) {
    Json json = {{"format", manifest_format},       {"cluster", manifest_id_text(manifest.cluster)},
                 {"cut_ms", manifest.cut.ms},       {"previous_cut_ms", manifest.previous.ms},
                 {"queues", manifest.queues},       {"users", manifest.users},
                 {"messages", manifest.messages},   {"bytes", manifest.bytes},
                 {"catalogue", manifest.catalogue}, {"pages", Json::array()}};
    for (const Manifest::Page& page : manifest.pages)
        json["pages"].push_back(Json::array({page.sha256, page.first.value, page.last.value}));
    if (manifest.founding) json["founding"] = manifest_id_text(manifest.founding);
    if (manifest.settings.region) json["region"] = *manifest.settings.region;
    if (!manifest.settings.others.empty()) json["settings"] = manifest.settings.others;
    if (manifest.left_out > 0) json["left_out"] = manifest.left_out;
    if (manifest.topics > 0) json.update({{"format", topics_manifest_format}, {"topics", manifest.topics}});
    return with_checksum(std::move(json));
}

Result<Manifest> parse_manifest(std::string_view text) {
    return read_checked(text, manifest_format, [](const Json& json) -> Result<Manifest> {
        Manifest manifest = manifest_in(json);
        if (!is_sound(manifest)) return fail(ErrorCode::corrupt, "its manifest is invalid");
        return manifest;
    });
}

std::string to_json(const SealedManifest& manifest) {
    return with_checksum(
        {{"format", sealed_manifest_format}, {"id", manifest.id}, {"sealed", to_base64(manifest.sealed)}});
}

Result<SealedManifest> parse_sealed_manifest(std::string_view text) {
    return read_checked(text, sealed_manifest_format, [](const Json& json) -> Result<SealedManifest> {
        std::string id = json.at("id");
        std::string sealed = from_base64(json.at("sealed").get<std::string>()).value();
        return SealedManifest{std::move(id), std::move(sealed)};
    });
}

Failure made_by_newer_version() {
    return fail(Error(ErrorCode::data_version_unknown,
                      "the backup was made by a newer version of Quern; use that version to read it")
                    .with_advice());
}

Failure damaged(const Store& store, const std::string& why) {
    return fail(Error(ErrorCode::corrupt, fmt::format("the backup in {} is damaged: {}", store.place(), why))
                    .with_outcome(Outcome::not_applied)
                    .with_advice());
}

Result<Manifest> get_manifest(Store& store, ClusterTime cut) {
    const std::string name = cut.ms == 0 ? latest_manifest : manifest_name(cut);
    const Result<std::string> text = store.get(name);
    if (!text && text.error().code == ErrorCode::not_found)
        return fail(ErrorCode::not_found,
                    fmt::format("there is no such backup in {}: {} is missing", store.place(), name));
    Result<Manifest> manifest = text ? parse_manifest(*text) : fail(text.error());
    if (manifest && cut.ms != 0 && manifest->cut != cut)
        return damaged(store, name + " belongs to another backup point");
    if (!manifest && manifest.error().code == ErrorCode::corrupt) {
        return damaged(store, manifest.error().detail +
                                  (cut.ms == 0 ? "; copy the last file of manifests/ over manifest.json" : ""));
    }
    return manifest;
}

Result<void> put_manifest(Store& store, const Manifest& manifest) {
    const std::string text = to_json(manifest);
    const Result<void> published = store.publish(manifest_name(manifest.cut), text);
    return published ? store.publish(latest_manifest, text) : published;
}

Result<std::string> get_data(Store& store, const std::string& sha256) {
    Result<std::string> bytes = store.get(data_name(sha256));
    if (!bytes && bytes.error().code == ErrorCode::not_found) return damaged(store, data_name(sha256) + " is missing");
    if (bytes && sha256_text(*bytes) != sha256) return damaged(store, data_name(sha256) + " fails its checksum");
    return bytes;
}

}  // namespace quern::backup
