// Redis: a stream with a consumer group, on the primary. Each pipeline of XADDs ends with WAIT 1, so an acknowledged
// message is on two nodes.
#include <hiredis/hiredis.h>

#include "bench/peers/load/backend.h"

namespace peers {
namespace {

using Reply = std::unique_ptr<redisReply, void (*)(void*)>;
using Command = std::vector<std::string_view>;

std::string_view text_of(const redisReply* reply) { return {reply->str, reply->len}; }

class RedisConnection {
public:
    explicit RedisConnection(const Options& options)
        : context_(redisConnectWithTimeout("127.0.0.1", int(options.ports[0]), {30, 0}), redisFree) {
        if (!context_ || context_->err != 0) fail("cannot connect");
        redisSetTimeout(context_.get(), {30, 0});
    }

    // The command is sent by the next reply().
    void append(const Command& command) {
        std::vector<const char*> words;
        std::vector<size_t> sizes;
        for (const std::string_view word : command) {
            words.push_back(word.data());
            sizes.push_back(word.size());
        }
        redisAppendCommandArgv(context_.get(), int(words.size()), words.data(), sizes.data());
    }

    Reply reply() {
        void* received = nullptr;
        if (redisGetReply(context_.get(), &received) != REDIS_OK) fail("the connection was lost");
        Reply owned(static_cast<redisReply*>(received), freeReplyObject);
        if (owned->type == REDIS_REPLY_ERROR) fail(std::string(text_of(owned.get())));
        return owned;
    }

private:
    std::unique_ptr<redisContext, void (*)(redisContext*)> context_;
};

class RedisSender : public Sender {
public:
    explicit RedisSender(const Options& options) : queue_(options.queue), connection_(options) {}

    void submit(uint64_t id, std::string_view body) override {
        connection_.append({"XADD", queue_, "*", "body", body});
        ids_.push_back(id);
    }

    // WAIT blocks its connection, so returning at the timeout would not let another send start sooner.
    void collect(std::vector<uint64_t>& acknowledged, std::chrono::microseconds) override {
        connection_.append({"WAIT", "1", "20000"});
        for (size_t i = 0; i < ids_.size(); ++i) connection_.reply();
        if (connection_.reply()->integer < 1) fail("WAIT reached no replica");
        acknowledged.insert(acknowledged.end(), ids_.begin(), ids_.end());
        ids_.clear();
    }

private:
    std::string queue_;
    RedisConnection connection_;
    std::vector<uint64_t> ids_;
};

// Deletes are pipelined with the next read, since the receivers of other systems do not wait for theirs either.
class RedisReceiver : public Receiver {
public:
    RedisReceiver(const Options& options, uint64_t number)
        : options_(options), name_(std::to_string(number)), connection_(options) {}

    void receive(const Handler& handler) override {
        connection_.append({"XREADGROUP", "GROUP", "workers", name_, "COUNT", std::to_string(options_.prefetch),
                            "BLOCK", std::to_string(wait.count()), "STREAMS", options_.queue, ">"});
        finish();
        const Reply streams = connection_.reply();
        if (streams->type != REDIS_REPLY_ARRAY || streams->elements == 0) return;
        const redisReply* entries = streams->element[0]->element[1];
        Command acknowledge{"XACK", options_.queue, "workers"}, remove{"XDEL", options_.queue};
        for (size_t i = 0; i < entries->elements; ++i) {
            const redisReply* entry = entries->element[i];
            handler(text_of(entry->element[1]->element[1]));
            acknowledge.push_back(text_of(entry->element[0]));
            remove.push_back(text_of(entry->element[0]));
        }
        connection_.append(acknowledge);
        connection_.append(remove);
        replies_due_ = 2;
    }

    void finish() override {
        for (; replies_due_ > 0; --replies_due_) connection_.reply();
    }

private:
    const Options& options_;
    std::string name_;
    RedisConnection connection_;
    int replies_due_ = 0;
};

class Redis : public Backend {
public:
    explicit Redis(const Options& options) : options_(options), admin_(options) {}

    void create_queue() override { call({"XGROUP", "CREATE", options_.queue, "workers", "0", "MKSTREAM"}); }
    void delete_queue() override { call({"UNLINK", options_.queue}); }
    uint64_t stored() override { return call({"XLEN", options_.queue})->integer; }
    std::unique_ptr<Sender> sender(uint64_t) override { return std::make_unique<RedisSender>(options_); }
    std::unique_ptr<Receiver> receiver() override { return std::make_unique<RedisReceiver>(options_, ++receivers_); }

private:
    Reply call(const Command& command) {
        admin_.append(command);
        return admin_.reply();
    }

    const Options& options_;
    RedisConnection admin_;
    uint64_t receivers_ = 0;
};

}  // namespace

std::unique_ptr<Backend> make_redis(const Options& options) { return std::make_unique<Redis>(options); }

}  // namespace peers
