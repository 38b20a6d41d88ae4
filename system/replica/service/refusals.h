// Answers requests that end with an error. They are answered from the loop, a slice in each turn, because there may be
// many, and whoever is refused may ask again at once.
#pragma once

#include <deque>
#include <utility>

#include "system/base/callback.h"
#include "system/base/open_work.h"
#include "system/io/env.h"

namespace quern::replica {

class Refusals {
public:
    explicit Refusals(Env& env) : env_(env) {}

    // Refuses a request. `applied` gets the error from the loop, never inside the call.
    template <typename Reply>
    void add(Callback<void(Result<Reply>)> applied, Error error) {
        add([applied = std::move(applied), error = std::move(error)]() mutable { applied(fail(std::move(error))); });
    }

    void list_work(OpenWork& work) const { work.add("refusals to tell", refused_.size()); }

private:
    void add(Callback<void()> tell);
    void answer_later();
    void answer_some();

    Env& env_;
    std::deque<Callback<void()>> refused_;
    LifeGuard guard_;
};

}  // namespace quern::replica
