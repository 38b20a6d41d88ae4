#include "system/replica/service/cut_service.h"

#include <fmt/format.h>

#include "system/base/planted/planted_bug.h"

namespace quern::replica {

namespace {

Error no_such_cut(GroupId group) {
    return Error(ErrorCode::not_found,
                 fmt::format("the leader of group {} does not have the backup point", group.value));
}

}  // namespace

void CutService::follow(ClusterTime time) {
    if (!has(at_)) return end();
    if (cut_ != nullptr || (PLANTED(cut_one_entry_late) ? state_.time() : time) <= at_) return;
    cut_ = state_.cut(at_);
    if (!PLANTED(cut_lets_bodies_go)) replica_->body_hold().keep_through(cut_->index());
}

void CutService::end() {
    at_ = {};
    cut_.reset();
    replica_->body_hold().release();
}

void CutService::applied(const queue::Command& command) {
    using Step = queue::HoldCut::Step;
    const auto* hold = std::get_if<queue::HoldCut>(&command.operation);
    if (hold == nullptr) {
        // A leader that did not know of the cut has let a batch end, so this cut may lack messages.
        const auto* ended = at_.ms == 0 ? nullptr : std::get_if<queue::EndTransfer>(&command.operation);
        if (ended != nullptr && ended->through && is_ahead() && state_.index() > begun_) end();
        return;
    }
    if (hold->step == Step::begin && hold->at > latest_ && hold->at >= state_.time()) {
        end();
        at_ = latest_ = hold->at;
        begun_ = state_.index();
        proposals_.pause_after(at_);
    } else if (!has(hold->at)) {
        return;
    }
    hold->step == Step::end ? end() : replica_->body_hold().hold(Duration::milliseconds(metadata::cut_patience_ms));
}

void CutService::handle(uint64_t request, const wire::CutRequest& asked, UserId user, Instant deadline) {
    using Step = wire::CutRequest::Step;
    if (asked.step == Step::begin && asked.cut > answers_.time().plus_ms(2 * metadata::cut_lead_ms_max))
        return answers_.refuse(request, {}, Error(ErrorCode::invalid_argument, "the backup point is too far ahead"));
    static_assert(int(Step::begin) == int(queue::HoldCut::Step::begin) &&
                  int(Step::keep) == int(queue::HoldCut::Step::keep) &&
                  int(Step::end) == int(queue::HoldCut::Step::end));
    if (asked.step <= Step::end)
        return propose(request, {asked.cut, static_cast<queue::HoldCut::Step>(asked.step)}, user, deadline);
    if (!has(asked.cut) || cut_ == nullptr) return answers_.refuse(request, {}, no_such_cut(replica_->group()));
    if (asked.step == Step::read) return read(request, {asked.queue, MessageSeq(asked.number)}, user);
    give(request, {.reached = true, .number = cut_->arrived(asked.queue, asked.source, asked.number).value});
}

void CutService::propose(uint64_t request, queue::HoldCut hold, UserId user, Instant deadline) {
    const bool begins = hold.step == queue::HoldCut::Step::begin;
    beginning_ += begins ? 1 : 0;
    proposals_.submit({{}, {}, user, {}, hold}, {}, deadline,
                      [this, request, hold, begins](Result<queue::Reply> reply) {
                          beginning_ -= begins ? 1 : 0;
                          if (!reply) return answers_.refuse(request, {}, std::move(reply.error()));
                          if (hold.step != queue::HoldCut::Step::end && !has(hold.at))
                              return answers_.refuse(request, {}, no_such_cut(replica_->group()));
                          give(request, {.reached = cut_ != nullptr});
                      });
}

// A page ends before a message that no replica can read. Only a read that begins with exactly that one is refused, so the
// reader knows which it is, and may go on behind it.
void CutService::read(uint64_t request, queue::MessageId from, UserId user) {
    queue::GroupCut::Page page = cut_->page(from);
    const std::vector<BodyRef> bodies = std::move(page.bodies);
    auto answer = [this, request, from, cut = at_, page = std::move(page)](std::vector<Result<Buffer>> found) mutable {
        if (!askers_.has(request)) return;
        if (!has(cut)) return answers_.refuse(request, {}, no_such_cut(replica_->group()));
        std::string bytes;
        for (size_t i = 0; i < found.size(); ++i) {
            queue::SavedMessage& message = page.messages[i];
            if (!found[i] && message.id != from) {
                page.next = message.id;
                break;
            }
            if (!found[i]) {
                const std::string why = fmt::format("message {} cannot be read: {}",
                                                    queue::message_id_to_text(message.id), found[i].error().detail);
                return answers_.refuse(request, {}, Error(ErrorCode::corrupt, why));
            }
            message.content = found[i]->span();
            queue::append_saved(message, bytes);
        }
        give(request, {true, Buffer::copy_of(bytes), page.next.queue, page.next.seq.value});
    };
    replica_->bodies().gather(bodies, {user, nullptr, [this, request] { return !askers_.has(request); }}, false,
                              guard_.wrap(std::move(answer)));
}

void CutService::give(uint64_t request, wire::CutResponse body) {
    answers_.give(request, answers_.without_entry({}, std::move(body)));
}

}  // namespace quern::replica
