// The stored bodies of all groups of a node.
#pragma once

#include <set>

#include "system/base/open_work.h"
#include "system/storage/bodies/group_bodies.h"
#include "system/storage/log_reader.h"

namespace quern::storage {

class BodyStore final : public GroupBodies::Listener {
public:
    class Listener {
    public:
        virtual ~Listener() = default;
        // Called when storing bodies has failed for good. Must not destroy the caller.
        virtual void on_bodies_failed(const Error& error) = 0;
    };

    BodyStore(Env& env, const Uuid& node_uuid, uint64_t segment_bytes, const GroupLogs& groups, LogReader& log,
              Listener& listener);

    // Reads what the folder holds: footers, or whole segments where there is none. Removes files of groups or
    // incarnations that the WAL does not know.
    void recover(Callback<void(Result<void>)> done);
    // Returns the group's bodies, which are made when first asked for.
    GroupBodies& of(GroupId group);
    bool holds(GroupId group, const BodyRef& body) const;
    const std::set<BodyRef>& missing(GroupId group) const;
    // Removes all bodies of this incarnation of the group, which will never come back.
    void end(GroupId group, const Uuid& incarnation);
    // See NodeStorage::carry_over. Bodies that cannot be read are left out, and the error says so.
    void carry_over(GroupId group, std::vector<BodyRef> live, Callback<void(Result<void>)> done);

    void on_bodies_failed(const Error& error) override { listener_.on_bodies_failed(error); }
    void on_rewrite_wanted(GroupId group) override;

    void compact(uint64_t free_bytes) {
        for (const auto& [group, bodies] : bodies_) bodies->compact(free_bytes);
    }
    // Returns null if the group has never stored a body.
    const GroupBodies* find(GroupId group) const {
        const auto at = bodies_.find(group);
        return at != bodies_.end() ? at->second.get() : nullptr;
    }

    uint64_t file_bytes() const {
        uint64_t bytes = 0;
        for (const auto& [group, bodies] : bodies_) bytes += bodies->file_bytes();
        return bytes;
    }

    void check_invariants() const {
        for (const auto& [group, bodies] : bodies_) bodies->check_invariants();
    }
    void list_work(OpenWork& work) const {
        work.add("rewrites of bodies", rewrites_wanted_.size() + rewriting_);
        for (const auto& [group, bodies] : bodies_) bodies->list_work(work);
    }

private:
    class Recovery;
    class CarryOver;
    void start_rewrite();

    Env& env_;
    Uuid node_uuid_;
    uint64_t segment_bytes_;
    const GroupLogs& groups_;
    LogReader& log_;
    Listener& listener_;
    std::map<GroupId, std::unique_ptr<GroupBodies>> bodies_;
    std::set<GroupId> rewrites_wanted_;
    bool rewriting_ = false;
    bool rewrite_posted_ = false;
    LifeGuard guard_;
};

}  // namespace quern::storage
