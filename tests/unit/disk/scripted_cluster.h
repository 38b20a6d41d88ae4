// The logs of a cluster, written command by command, and disks in memory that hold any part of them.
#pragma once

#include <gtest/gtest.h>

#include "system/backup/contents.h"
#include "system/disk/salvage/salvage.h"
#include "system/queue/group_state.h"
#include "system/queue/label.h"
#include "system/replica/group/local_snapshot.h"
#include "system/wire/command_codec.h"
#include "tests/unit/each_level.h"
#include "tests/unit/storage/mem_world.h"

namespace quern::disk {

using Bodies = std::vector<std::string>;
using Lengths = std::map<uint32_t, size_t>;  // of the groups' logs
using QueueOperation = decltype(queue::Command::operation);

// Three nodes, and the data groups 1 and 2. Queues go to these in turn.
struct Script {
    explicit Script(uint32_t group_level) : level(group_level) {
        metadata::Bootstrap first;
        first.level = level == old_level ? upkeep_level : level;
        first.cluster = {1, 2};
        first.seed = {5, 6};
        first.data_groups = 2;
        for (const uint32_t id : {1u, 2u, 3u}) first.nodes.push_back({NodeId(id), {}, "host", 1, 2, true, {}, {}});
        first.first_user = {{}, "admin", metadata::default_account, {{"KEY", Buffer::copy_of("sealed")}}, {}, {}};
        change(first);
    }

    void change(decltype(metadata::Command::operation) operation) {
        const metadata::Command command{{}, UserId(1), std::move(operation)};
        logs[0].push_back(wire::encode_metadata_commands(now = now.plus_ms(1), {command}));
        catalogue.begin_entry(LogIndex(logs[0].size()), now);
        EXPECT_FALSE(std::holds_alternative<Error>(catalogue.apply(command).result));
    }
    const metadata::QueueRecord& record(const std::string& name) const {
        return *catalogue.find_queue({metadata::default_account, name});
    }
    void apply(uint32_t group, QueueId id, CatalogueVersion version, QueueOperation operation) {
        const uint32_t raised = level > states[group].level() ? level : same_level;
        const Buffer& payload = logs[group].emplace_back(
            wire::encode_commands(now = now.plus_ms(1), {{id, version, UserId(1), {}, std::move(operation)}}, raised));
        EXPECT_FALSE(std::holds_alternative<Error>(run(states[group], payload).result));
    }
    void apply(const std::string& name, QueueOperation operation) {
        apply(record(name).group.value, record(name).id, record(name).version, std::move(operation));
    }
    static queue::Reply run(queue::GroupState& state, const Buffer& payload) {
        wire::CommandBatch batch;
        EXPECT_TRUE(wire::decode_commands(payload, batch));
        state.begin_entry(state.index().next(), batch.time, batch.level);
        return state.apply(batch.commands.at(0), payload.data());
    }

    void ensure(const std::string& name) {
        apply(name, queue::EnsureQueue{record(name).attributes_in_group(), catalogue.version(), {}, record(name).home});
    }
    void create(const std::string& name, const QueueAttributes& attributes = {}, const std::string& dead = "") {
        change(metadata::CreateQueue{{metadata::default_account, name}, attributes, {}, metadata::QueuePolicies{dead}});
        ensure(name);
    }
    static queue::SendEntry entry_of(const std::string& body) {
        return {as_bytes(body), static_cast<uint32_t>(body.size())};
    }
    void send(const std::string& name, const std::string& body) { apply(name, queue::Send{{entry_of(body)}}); }
    void remove(const std::string& name, uint64_t number) {
        apply(name, queue::Delete{{{record(name).id, MessageSeq(number), LeaseEpoch(1)}}});
    }
    Buffer bytes_of(uint32_t group, const queue::QueueImageParts& parts) {
        BufferChain image(parts.head);
        for (const BodyRef& body : parts.bodies)
            image.append(logs[group][body.index.value - 1].slice(body.offset_bytes, body.size_bytes));
        return image.flatten();
    }
    Lengths lengths() const {
        Lengths all;
        for (const auto& [group, log] : logs) all[group] = log.size();
        return all;
    }

    uint32_t level;  // of the data groups
    ClusterTime now{1'800'000'000'000};
    std::map<uint32_t, std::vector<Buffer>> logs;
    metadata::Catalogue catalogue;
    std::map<uint32_t, queue::GroupState> states;
};

// The disk of a node that has the beginning of some logs, all of term 1.
struct Stopped {
    Stopped(const Script& script, const Lengths& lengths, uint32_t id = 1) : logs(script.logs) {
        world.identity = {0, script.catalogue.cluster(), {3, id}, NodeId(id)};
        world.options.segment_bytes = 256 * 1024;
        EXPECT_TRUE(world.format());
        node = world.open().value();
        for (const metadata::GroupRecord& group : script.catalogue.groups()) {
            if (!lengths.contains(group.id.value)) continue;
            storage::GroupChange created = test::create_group(group.id.value);
            created.incarnation = group.incarnation;
            EXPECT_TRUE(world.commit(*node, {created}));
            for (size_t i = 0; i < lengths.at(group.id.value); ++i)
                append(group.id.value, i + 1, 1, logs[group.id.value][i]);
        }
    }
    explicit Stopped(const Script& script, uint32_t id = 1) : Stopped(script, script.lengths(), id) {}

    void append(uint32_t group, uint64_t index, uint64_t term, const Buffer& payload) {
        EXPECT_TRUE(world.commit(*node, {test::entries(group, index, term, {std::string(payload.text())})}));
    }
    void snapshot(uint32_t group, uint64_t index) {
        queue::GroupState state;
        for (size_t i = 0; i < index; ++i) Script::run(state, logs[group][i]);
        raft::SnapshotMeta meta{LogIndex(index), Term(1), {}};
        meta.configuration.voters = {NodeId(1)};
        const auto succeed = [](const Result<void>& done) { EXPECT_TRUE(done); };
        const auto writer = node->write_snapshot(GroupId(group), meta.index);
        for (const Buffer& chunk : {replica::encode_snapshot_header(meta), state.freeze()->next_chunk(1 << 20)}) {
            writer->append(chunk, succeed);
            world.run();
        }
        writer->finish(succeed);
        node->carry_over(GroupId(group), state.freeze()->next_bodies(1000), succeed);
        world.run();
        EXPECT_TRUE(world.commit(*node, {test::snapshot_at(group, index)}));
    }
    // Changes the last byte of this text, wherever it stands in the files below the folder.
    void spoil(const std::string& folder, std::string_view text) {
        size_t found = 0;
        for (const std::string& path : world.disk.paths()) {
            const size_t at = as_text(world.disk.inode(path).bytes).find(text);
            if (!path.starts_with(folder) || at == std::string_view::npos) continue;
            world.disk.flip(path, at + text.size() - 1);
            ++found;
        }
        EXPECT_GT(found, 0u) << folder;
    }
    void lose(const std::string& folder) {
        for (const std::string& path : world.disk.paths()) {
            if (path.starts_with(folder)) world.disk.remove(path, [](const Result<void>&) {});
        }
        world.run();
    }

    std::map<uint32_t, std::vector<Buffer>> logs;
    test::MemWorld world;
    std::unique_ptr<storage::NodeStorage> node;
};

// Salvages the disks, and reads the result as `quern backup` does.
struct Salvaged : backup::Store {
    explicit Salvaged(const std::vector<Stopped*>& nodes) {
        std::deque<NodeFiles> opened;
        std::vector<NodeFiles*> directories;
        for (Stopped* one : nodes) {
            test::MemWorld& world = one->world;
            directories.push_back(&opened.emplace_back("node" + std::to_string(world.identity.node.value), world.env,
                                                       world.disk, [&world](Callback<bool()>) { world.run(); }));
        }
        Report report([this](const std::string& line) { said += line + "\n"; });
        manifest = salvage(directories, *this, report);
        complete = report.is_complete();
        if (manifest) read_back();
    }
    void read_back() {
        const backup::Contents& read = contents.emplace(backup::Contents::open(*this, {}).value());
        EXPECT_TRUE(read.visit([&](const std::vector<queue::SavedMessage>& page) {
            for (const queue::SavedMessage& one : page) {
                queues[read.whole_of(one.id.queue).name.name].emplace_back(as_text(one.content.first(one.body_bytes)));
                all.push_back(queues[read.whole_of(one.id.queue).name.name].back());
            }
            return Result<void>();
        }));
        std::ranges::sort(all);
    }
    bool says(std::string_view text) const { return said.find(text) != std::string::npos; }
    const metadata::QueueRecord* record(const std::string& name) const {
        return contents.value().catalogue().find_queue({metadata::default_account, name});
    }

    std::string place() const override { return "memory"; }
    Result<std::string> get(const std::string& name) override { return files.at(name); }
    Result<void> add(const std::string& name, std::string_view bytes) override { return publish(name, bytes); }
    Result<std::vector<std::string>> flush() override { return fail(ErrorCode::not_supported); }
    Result<std::vector<backup::StoredFile>> list(const std::string&) override { return fail(ErrorCode::not_supported); }
    Result<void> remove(std::span<const backup::StoredFile>, const OnRemoved&) override {
        return fail(ErrorCode::not_supported);
    }
    Result<void> publish(const std::string& name, std::string_view bytes) override {
        files[name] = bytes;
        return {};
    }

    std::map<std::string, std::string> files;
    Result<backup::Manifest> manifest;
    std::optional<backup::Contents> contents;
    bool complete = false;
    std::string said;
    std::map<std::string, Bodies> queues;
    Bodies all;  // sorted
};

}  // namespace quern::disk
