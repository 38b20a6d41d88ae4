#include "system/console/live_pages.h"

#include "system/json/answers.h"

namespace quern::console {

namespace {

constexpr Duration page_lifetime = Duration::milliseconds(900);
constexpr Duration page_timeout = Duration::seconds(3);
constexpr size_t pages_max = 64;
constexpr size_t waiting_max = 256;

}  // namespace

void LivePages::answer(metadata::Look look, Session& session, Answer answer) {
    const Instant now = session.now();
    std::erase_if(pages_, [now](const auto& one) {
        return one.second.waiting.expired() && (one.second.text.empty() || now - one.second.asked >= page_lifetime);
    });
    const Key key{look.span, look.one_queue, look.account, look.prefix};
    const auto found = pages_.find(key);
    if (found != pages_.end() && !found->second.text.empty()) return answer.give_json(found->second.text);
    if (const auto waiting = found == pages_.end() ? nullptr : found->second.waiting.lock()) {
        if (waiting->size() >= waiting_max)
            return answer.refuse(ErrorCode::overloaded, "too many requests are waiting for this page");
        return waiting->push_back(std::move(answer));
    }
    const auto waiting = std::make_shared<Waiting>();
    waiting->push_back(std::move(answer));
    if (pages_.size() < pages_max) pages_[key] = {now, {}, waiting};
    wire::Request request;
    request.operation = wire::ClusterStatusRequest{std::make_shared<metadata::Look>(std::move(look))};
    auto answered = [this, key, waiting](Result<wire::Response> response) {
        const auto* status = response ? std::get_if<wire::ClusterStatusResponse>(&response->body) : nullptr;
        const bool is_whole = status != nullptr && status->observation != nullptr;
        const std::string text = is_whole ? json::text_of(json::of_live(*status)) : "";
        if (const auto page = pages_.find(key); page != pages_.end()) page->second = {page->second.asked, text, {}};
        // The others must not take a refusal of the one who asked for their own.
        const Error error =
            Error(ErrorCode::unavailable,
                  response ? "the cluster's version does not support the console" : response.error().detail)
                .with_advice();
        for (Answer& one : std::exchange(*waiting, {})) is_whole ? one.give_json(text) : one.refuse(error);
    };
    session.ask(std::move(request), std::move(answered), page_timeout);
}

}  // namespace quern::console
