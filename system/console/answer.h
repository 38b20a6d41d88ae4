// The answer to one request of the console, which is given exactly once.
#pragma once

#include "system/base/result.h"
#include "system/http/port.h"

namespace quern::console {

class Answer {
public:
    explicit Answer(http::Reply reply) : reply_(std::make_unique<http::Reply>(std::move(reply))) {}
    Answer(Answer&&) = default;
    // If none was given, the session has ended while the request was under way, and the answer says so.
    ~Answer();

    // Adds the headers that keep other sites away from it.
    void give(http::Response response);
    void give_json(std::string text, int status = 200) { give({status, "application/json", {}, std::move(text)}); }
    // `sentence` may say how the cluster is.
    void refuse(const Error& error, const std::string& sentence = {});
    void refuse(ErrorCode code, std::string detail) { refuse(Error(code, std::move(detail)).with_advice()); }

private:
    std::unique_ptr<http::Reply> reply_;
};

}  // namespace quern::console
