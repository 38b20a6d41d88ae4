#include "system/replica/group/group_bodies.h"

#include <algorithm>
#include <iterator>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/replica/group/merge_runs.h"
#include "system/replica/group/peer_repair.h"
#include "system/storage/damage.h"

namespace quern::replica {

void GroupBodies::drop(const BodyRef& body) {
    host_.storage().drop_body(group_, body);
    suspects_.erase(body);
    if (body.size_bytes > 0) dropped_while_gathering_.add(body);
}

void GroupBodies::drop_unless_live(const std::vector<BodyRef>& bodies) {
    if (bodies.empty()) return;
    const std::vector<BodyRef> live = this->live();
    for (const BodyRef& body : bodies) {
        if (!std::binary_search(live.begin(), live.end(), body)) host_.storage().drop_body(group_, body);
    }
}

void GroupBodies::retain_live(LogIndex through) {
    const std::vector<BodyRef> live = this->live();
    std::erase_if(suspects_, [&live](const BodyRef& body) { return !std::ranges::binary_search(live, body); });
    const std::set<BodyRef> known = host_.storage().missing_bodies(group_);
    host_.storage().retain_bodies(group_, BodyRef{}, BodyRef{through, UINT32_MAX, UINT32_MAX}, live);
    std::ranges::set_difference(host_.storage().missing_bodies(group_), known,
                                std::inserter(suspects_, suspects_.end()));
    if (!suspects_.empty()) suspects_timer_.start(host_.env().clock.now(), [this] { judge_suspects(false); });
    repair_later();
}

// A snapshot also names bodies that were dropped after it was taken. So a missing one counts as damage only if its
// message is still there when the replica has caught up. It must seem so twice, since a leader's first heartbeat does not
// show how far behind it is.
void GroupBodies::judge_suspects(bool was_caught_up) {
    if (suspects_.empty()) return;
    const bool is_caught_up = is_caught_up_();
    if (!was_caught_up || !is_caught_up) {
        return suspects_timer_.start(host_.env().clock.now() + host_.env().tuning.body_repair_pause / 4,
                                     [this, is_caught_up] { judge_suspects(is_caught_up); });
    }
    storage::report_damage(
        host_.env(), {"bodies", "bodies_missing", {.group = group_.value}},
        "group " + std::to_string(group_.value) + " lacks bodies of messages, fetching them from peers",
        std::exchange(suspects_, {}).size());
}

std::vector<BodyRef> GroupBodies::live() const {
    const std::unique_ptr<SnapshotSource> source = machine_.freeze();
    std::vector<BodyRef> live;
    std::vector<size_t> runs{0};  // where each begins; those of one queue come in order
    for (;;) {
        const std::vector<BodyRef> some = source->next_bodies(host_.env().tuning.bodies_listed_at_once);
        if (some.empty()) break;
        for (const BodyRef& body : some) {
            if (body.size_bytes == 0) continue;  // nothing of it is stored
            if (!live.empty() && body < live.back()) runs.push_back(live.size());
            live.push_back(body);
        }
    }
    runs.push_back(live.size());
    merge_runs(live, std::move(runs));
    return live;
}

void GroupBodies::gather(const std::vector<BodyRef>& bodies, storage::BodyReader reader, bool keep, Found done) {
    const uint64_t gathering = dropped_while_gathering_.begin();
    done = guard_.wrap([this, gathering, inner = std::move(done)](std::vector<Result<Buffer>> found) mutable {
        dropped_while_gathering_.end(gathering);
        inner(std::move(found));
    });
    host_.storage().read_bodies(
        group_, bodies, std::move(reader),
        guard_.wrap([this, bodies, keep, done = std::move(done)](std::vector<Result<Buffer>> found) mutable {
            std::vector<size_t> places;
            std::vector<BodyRef> damaged;
            for (size_t i = 0; i < found.size(); ++i) {
                if (found[i] || found[i].error().code != ErrorCode::corrupt) continue;
                places.push_back(i);
                damaged.push_back(bodies[i]);
            }
            if (damaged.empty()) return done(std::move(found));
            repair_later();
            repair_.fetch(std::move(damaged), keep,
                          [places = std::move(places), found = std::move(found),
                           done = std::move(done)](std::vector<Result<Buffer>> fetched) mutable {
                              for (size_t i = 0; i < places.size() && !PLANTED(peers_copy_not_used); ++i) {
                                  found[places[i]] = std::move(fetched[i]);
                              }
                              done(std::move(found));
                          });
        }));
}

void GroupBodies::read_for_peer(const std::vector<BodyRef>& bodies, Found done) {
    host_.storage().read_bodies(group_, bodies, UserId{},
                                guard_.wrap([this, done = std::move(done)](std::vector<Result<Buffer>> read) mutable {
                                    repair_later();
                                    done(std::move(read));
                                }));
}

// --- missing bodies -----------------------------------------------------------------------------------

// Asks peers after a pause. In that time the log removes the messages whose bodies were dropped before a restart.
void GroupBodies::repair_later() {
    if (repairs_ > 0 || timer_.pending() || host_.storage().missing_bodies(group_).empty()) return;
    if (PLANTED(missing_bodies_stay_missing)) return;
    timer_.start(host_.env().clock.now() + host_.env().tuning.body_repair_pause, [this] { repair(); });
}

// Asks for the next missing bodies, or pauses at the end of a round. The disk's reserve is for the log.
void GroupBodies::repair() {
    if (host_.storage().space() == storage::SpaceState::hard) return repair_later();
    while (repairs_ < host_.env().tuning.chunks_at_once && ask_for_next()) ++repairs_;
    if (repairs_ > 0) return;
    asked_last_ = {};
    lost_ = std::exchange(not_found_, 0);
    repair_later();
}

// Returns false at the end of a round, or if enough bytes are in flight.
bool GroupBodies::ask_for_next() {
    const Tuning& tuning = host_.env().tuning;
    const std::set<BodyRef>& missing = host_.storage().missing_bodies(group_);
    std::vector<BodyRef> bodies;
    uint64_t bytes = 0;
    for (auto at = missing.upper_bound(asked_last_); at != missing.end(); ++at) {
        if (bodies.size() == tuning.repaired_bodies_at_once || repair_bytes_ + bytes > tuning.loaded_bytes_max) break;
        bodies.push_back(*at);
        bytes += at->size_bytes;
    }
    if (bodies.empty()) return false;
    asked_last_ = bodies.back();
    repair_bytes_ += bytes;
    gather(bodies, UserId{}, false, [this, bodies, bytes](std::vector<Result<Buffer>> found) {
        repaired(bodies, std::move(found), [this, bytes] {
            --repairs_;
            repair_bytes_ -= bytes;
            repair();
        });
    });
    return true;
}

// Stores the bodies that are still wanted.
void GroupBodies::repaired(const std::vector<BodyRef>& bodies, std::vector<Result<Buffer>> found,
                           Callback<void()> done) {
    std::vector<std::pair<BodyRef, Buffer>> wanted;
    for (size_t i = 0; i < bodies.size(); ++i) {
        if (!host_.storage().missing_bodies(group_).contains(bodies[i])) continue;
        if (found[i]) {
            wanted.emplace_back(bodies[i], std::move(*found[i]));
        } else {
            ++not_found_;
        }
    }
    if (wanted.empty()) return done();
    lost_ = 0;  // a peer that could not be reached may be back
    host_.storage().store_bodies(group_, std::move(wanted),
                                 guard_.wrap([done = std::move(done)](const Result<void>&) mutable { done(); }));
}

}  // namespace quern::replica
