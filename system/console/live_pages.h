// The answers to GET /live. Each is made about once a second and shared by all who want the same, so a hundred viewers cost
// the storage nodes what one does.
#pragma once

#include "system/console/answer.h"
#include "system/console/sessions.h"

namespace quern::console {

class LivePages {
public:
    // The session's user must be allowed to observe.
    void answer(metadata::Look look, Session& session, Answer answer);

private:
    using Key = std::tuple<metadata::Span, bool, std::string, std::string>;
    using Waiting = std::vector<Answer>;
    struct Page {
        Instant asked{};
        std::string text{};                // empty while it is being made
        std::weak_ptr<Waiting> waiting{};  // the call under way owns them
    };

    std::map<Key, Page> pages_;
};

}  // namespace quern::console
