#include "system/backup/calls.h"

namespace quern::backup {

namespace {

constexpr size_t calls_at_once = 64;
constexpr Duration clearing_patience = Duration::seconds(5);
constexpr Duration answers_look_interval = Duration::seconds(1);

}  // namespace

Result<Calls::Answers> Calls::ask_all(std::vector<wire::Request> requests) {
    struct Gathered {
        Answers answers;
        size_t ended = 0;
        std::optional<Error> error{};
    };
    // It is shared with the callbacks, which may run after an error has ended the wait.
    const auto all = std::make_shared<Gathered>(Gathered{Answers(requests.size())});
    for (size_t begun = 0; all->ended < requests.size();) {
        if (interrupted_()) return fail(Error(ErrorCode::cancelled, "interrupted"));
        for (; begun < requests.size() && begun - all->ended < calls_at_once; ++begun) {
            client_.call(std::move(requests[begun]), [all, begun](Result<wire::Response> response) {
                ++all->ended;
                const Error& error = response ? response->error : response.error();
                if (error.code != ErrorCode::ok && !all->error) all->error = error;
                if (response) all->answers[begun] = std::move(*response);
            });
        }
        run_until_([&, ended = all->ended] { return all->ended > ended || interrupted_(); }, answers_look_interval);
        if (all->error) return fail(std::move(*all->error));
    }
    return std::move(all->answers);
}

Result<wire::Response> Calls::ask(wire::Operation operation) {
    Result<Answers> answers = ask_all({request_of(std::move(operation))});
    if (!answers) return fail(std::move(answers.error()));
    return std::move(answers->front());
}

void Calls::clear_up(std::vector<wire::Request> requests) {
    for (size_t from = 0; from < requests.size(); from += calls_at_once) {
        const auto left = std::make_shared<size_t>(0);
        for (size_t i = from; i < std::min(requests.size(), from + calls_at_once); ++i, ++*left)
            client_.call(std::move(requests[i]), [left](const Result<wire::Response>&) { --*left; },
                         {clearing_patience});
        run_until_([&left] { return *left == 0; }, clearing_patience);
        if (*left > 0) return;
    }
}

}  // namespace quern::backup
