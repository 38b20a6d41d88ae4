// A client that behaves like an SDK, while connections break, streams are cut into pieces, and machines die. Each
// message must be stored once, and come out once.
#include "tests/unit/door/door_site.h"

namespace quern::sim {
namespace {

class StruckClient {
public:
    explicit StruckClient(uint64_t seed) : site({.balancers = 0}, seed), dice_(seed) {
        for (Machine* machine : site.cluster.machines()) {
            if (dice_.chance(1, 3)) site.world.fabric().set_read_bytes_max(machine->index(), 7 + dice_.below(100));
            if (dice_.chance(1, 3)) site.world.fabric().set_write_pieces(machine->index(), 4);
        }
    }

    // Repeats the call at any door until it succeeds.
    SqsAnswer call(const std::string& action, const std::string& members) {
        const std::string id = std::to_string(++calls_);
        SqsAnswer answer;
        for (int attempt = 1; attempt <= 30 && answer.status != 200; ++attempt) {
            if (!client_) client_.emplace(site, 1 + dice_.below(3));
            client_->set_invocation(id, attempt);
            client_->begin(action, members);
            site.world.run_for(Duration::microseconds(static_cast<int64_t>(dice_.below(3000))));
            strike();
            answer = dice_.chance(1, 5) ? SqsAnswer{} : client_->answer(Duration::seconds(5));
            EXPECT_TRUE(answer.status < 400 || answer.status >= 500) << answer.body;
            if (answer.status == 200) break;
            client_.reset();
            site.world.run_for(Duration::milliseconds(50) * attempt);
        }
        EXPECT_EQ(answer.status, 200) << action << answer.body;
        return answer;
    }

    DoorSite site;

private:
    void strike() {
        if (!dice_.chance(1, 12)) return;
        if (dead_ != nullptr) return std::exchange(dead_, nullptr)->start();
        dead_ = &site.machine(static_cast<uint32_t>(1 + dice_.below(3)));
        dice_.chance(1, 2) ? dead_->kill() : dead_->power_loss();
    }

    Prng dice_;
    std::optional<SqsClient> client_;
    Machine* dead_ = nullptr;
    int calls_ = 0;
};

class DoorFaults : public testing::TestWithParam<uint64_t> {};

TEST_P(DoorFaults, each_message_is_stored_once_and_comes_out_once) {
    constexpr int count = 40;
    StruckClient client(GetParam());
    client.call("CreateQueue", R"("QueueName":"q","Attributes":{"VisibilityTimeout":"600"})");
    std::map<std::string, std::string> sent;
    for (int n = 0; n < count; ++n) {
        const std::string body = std::to_string(n) + std::string(n * n * 5, 'x');
        sent[client.call("SendMessage", R"("MessageBody":")" + body + '"').field("MessageId")] = body;
    }
    const auto ready = [&] {
        return client.call("GetQueueAttributes", R"("AttributeNames":["All"])").field("ApproximateNumberOfMessages");
    };
    ASSERT_EQ(ready(), std::to_string(count));
    std::map<std::string, std::string> received;
    for (int n = 0; n < count; ++n) {
        const SqsAnswer message = client.call("ReceiveMessage", R"("WaitTimeSeconds":2)");
        received[message.field("MessageId")] = message.field("Body");
    }
    EXPECT_TRUE(received == sent) << received.size();
    EXPECT_EQ(ready(), "0");
}

INSTANTIATE_TEST_SUITE_P(Seeds, DoorFaults, testing::Range<uint64_t>(1, 31));

}  // namespace
}  // namespace quern::sim
