// Follows one message or one request through every tier of a run: what the client asked, which frames carried it
// between machines, what each replica applied, what was answered.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "harness/run/runner.h"
#include "system/wire/frame.h"

namespace quern::harness {

struct FollowTarget {
    // These name a message: by the queue's name and the message's number there, or by the hash of its content.
    // Histories and stories show that hash; its last 8 digits are enough.
    std::string queue;
    MessageSeq seq;
    uint64_t hash = 0;
    // These name a request: by the client's number and the operation's number within that client.
    uint32_t client = 0;
    uint32_t ordinal = 0;

    // Reads "orders/5" or a hash in hexadecimal digits.
    static std::optional<FollowTarget> message(const std::string& text);
    // Reads "c3#17".
    static std::optional<FollowTarget> request(const std::string& text);
};

class Follow {
public:
    // `line` is called with lines such as "t=1.250000 s1 …".
    Follow(FollowTarget target, Callback<void(const std::string&)> line);
    ~Follow();
    // Adds itself to the options of a run, which it must outlive.
    void watch(RunOptions& options);
    // Returns how many lines there were.
    uint64_t count() const { return lines_; }

private:
    struct Direction;  // the frames so far of one direction of a stream
    using TokenName = std::pair<SessionId, uint64_t>;

    void asked(const Operation& op);
    void on_answer(const Operation& op);
    void flew(const sim::Flight& flight, const std::string& from, const std::string& to);
    void framed(const wire::Frame& frame, const std::string& path, const std::string& back);
    void applied(const AppliedCommand& what);
    bool about(const Operation& op) const;
    std::string effects(const AppliedCommand& what) const;
    bool ours(const Operation& op) const {
        return op.client == target_.client && op.ordinal == target_.ordinal && !op.draining;
    }
    void say(int64_t at_ns, const std::string& text);

    FollowTarget target_;
    Callback<void(const std::string&)> line_;
    uint64_t lines_ = 0;
    int64_t now_ns_ = 0;
    QueueId queue_;         // the message's queue, once it is known
    bool waiting_ = false;  // waits for the frame of the request
    OpKind kind_ = OpKind::send;
    std::set<TokenName> others_;  // tokens of requests that are certainly others
    std::optional<TokenName> token_;
    std::set<std::pair<std::string, uint64_t>> expected_;  // answers to come, by path and request number
    std::map<uint64_t, std::unique_ptr<Direction>> directions_;
};

}  // namespace quern::harness
