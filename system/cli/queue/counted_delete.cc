#include "system/cli/queue/counted_delete.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "system/base/number_text.h"
#include "system/base/partial_failure.h"
#include "system/queue/receipt.h"

namespace quern::cli {

namespace {

class MessageLookup {
public:
    enum class Found : uint8_t { unknown, present, gone };

    explicit MessageLookup(Session& session) : session_(session) {}

    Found find(queue::MessageId id) {
        if (given_up_) return Found::unknown;
        // No name is given: the client would remember it for this ID, which may be another queue's.
        wire::Request request = on_queue("", wire::ExplainRequest{id.seq});
        request.queue = id.queue;
        const Result<wire::Response> response =
            ask_and_wait(session_.os(), session_.client(), std::move(request),
                         {.timeout = std::min(session_.timeout(), patience)}, [] { return false; });
        given_up_ = !response && response.error().code != ErrorCode::queue_does_not_exist;
        const auto* answer = response ? std::get_if<wire::ExplainResponse>(&response->body) : nullptr;
        if (answer == nullptr) return Found::unknown;
        return std::ranges::count(answer->findings, "gone", &queue::Finding::reason) > 0 ? Found::gone : Found::present;
    }

private:
    static constexpr Duration patience = Duration::seconds(5);

    Session& session_;
    bool given_up_ = false;
};

}  // namespace

Result<Deleted> delete_and_count(Session& session, const std::string& queue,
                                 const std::vector<wire::ReceiptBytes>& receipts) {
    using Found = MessageLookup::Found;
    MessageLookup lookup(session);
    std::vector<Found> before(receipts.size(), Found::unknown);
    if (receipts.size() <= limits::batch_entries_max) {  // else the request is refused
        for (size_t i = 0; i < receipts.size(); ++i) before[i] = lookup.find(queue::message_of_receipt(receipts[i]));
    }
    const auto removed = session.ask_for<wire::DeleteResponse>(on_queue(queue, wire::DeleteRequest{receipts}));
    if (!removed) return fail(removed.error());
    if (removed->results.size() != receipts.size()) {
        return fail(Error(ErrorCode::protocol_error, "the response has the wrong number of results")
                        .with_outcome(Outcome::unknown));
    }
    Deleted deleted;
    std::set<queue::MessageId> counted;
    std::vector<size_t> failed;
    ErrorCode first_error = ErrorCode::ok;
    for (size_t i = 0; i < receipts.size(); ++i) {
        const queue::MessageId id = queue::message_of_receipt(receipts[i]);
        ErrorCode code = removed->results[i];
        if (code == ErrorCode::ok && before[i] != Found::gone && lookup.find(id) == Found::present) {
            code = ErrorCode::receipt_stale;
        }
        if (code != ErrorCode::ok) {
            if (failed.empty()) first_error = code;
            failed.push_back(i + 1);
        } else if (counted.insert(id).second) {
            ++(before[i] == Found::gone ? deleted.already_gone : deleted.messages);
        }
    }
    if (failed.empty()) return deleted;
    std::string text = fmt::format("receipt{} {} of {} deleted nothing", failed.size() == 1 ? "" : "s",
                                   fmt::join(failed, ", "), receipts.size());
    if (deleted.messages == 0) return fail(first_error, std::move(text));
    text += "; the rest deleted " + counted_text(deleted.messages, "message");
    return fail(partial_failure(Error(first_error, std::move(text))));
}

}  // namespace quern::cli
