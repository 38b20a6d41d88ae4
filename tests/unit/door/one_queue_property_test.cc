// The same operations give the same results on a plain queue and on one whose partitions come and go, on one in another
// region, and on one of another account. The operations avoid the differences that docs/concepts/queues.md lists: each
// receive drains the queue, results are sorted, and the limit of leases is never reached.
#include <fmt/ranges.h>
#include <rapidcheck.h>

#include <cstdlib>
#include <sstream>

#include "tests/unit/door/library_calls.h"

namespace quern::sim {
namespace {

enum class QueueKind : uint8_t { plain, partitioned, other_region, other_account };
enum class QueueStep : uint8_t { send, receive, remove, release, purge, pause, wait, redrive, repartition, count };

class ComparedQueue {
public:
    ComparedQueue(DoorSite& site, QueueKind kind)
        : site_(site), kind_(kind), name_(kind == QueueKind::plain ? "plain" : "odd"), library_(site, name_) {
        const std::string qualifier = kind == QueueKind::other_region ? "there:000000000000:" : "";
        queue_ = qualifier + name_;
        url_ = fmt::format("/{}000000000000/{}", qualifier.empty() ? "" : "there.", name_);
        library_.get<wire::QueueResponse>(queue_ + "-target", wire::CreateQueueRequest{});
        const metadata::QueuePolicies policies{.dead_letter_queue = name_ + "-target"};
        library_.get<wire::QueueResponse>(
            queue_, wire::CreateQueueRequest{{.receives_max = 2, .visibility_ms = 40'000'000}, {}, policies});
        if (kind == QueueKind::partitioned) library_.set_partitions(queue_, 3);
        if (kind != QueueKind::other_account) return;
        sqs("AddPermission", R"("AWSAccountIds":["111122223333"],"Label":"all","Actions":["*"])");
        key_ = site.add_user("guest", metadata::queue_actions, "111122223333");
    }

    // Returns all that the step has shown, and the state after it.
    std::string take(QueueStep step, unsigned number) {
        std::string shown = perform(step, number);
        EXPECT_TRUE(site_.until([this] { return library_.status(queue_).transfers.leaving == 0; }));
        const wire::QueueStatusResponse status = library_.status(queue_);
        const queue::Counters& c = status.counters;
        shown += fmt::format("\nready {} leased {} sent {} received {} deleted {} purged {} moved {}\n", c.ready,
                             c.leased, c.sent, c.received, c.deleted, c.purged, status.transfers.moved);
        shown += sqs("GetQueueAttributes", R"("AttributeNames":["ApproximateNumberOfMessages"])").body;
        for (const queue::Finding& one : library_.get<wire::ExplainResponse>(queue_, wire::ExplainRequest{}).findings) {
            if (one.reason != "nobody_asks") shown += "\n" + one.text;  // that one depends on the time
        }
        return fmt::format("{}\nhere {}\nin the target {}", shown, fmt::join(library_.peek_all(queue_), " "),
                           fmt::join(library_.peek_all(queue_ + "-target"), " "));
    }

private:
    SqsAnswer sqs(const std::string& action, const std::string& members = "") {
        return QueueCalls(site_, 1 + ++calls_ % 3, key_).on(url_, action, members);
    }
    void set(const QueueAttributes& attributes, const char* name) {
        library_.get<wire::QueueResponse>(queue_,
                                          wire::SetAttributesRequest{attributes, metadata::attribute_bit(name)});
    }

    std::string perform(QueueStep step, unsigned number) {
        switch (step) {
            case QueueStep::send: return send(1 + number);
            case QueueStep::receive: return receive_all();
            case QueueStep::remove: return use_receipts("DeleteMessage", "", number);
            case QueueStep::release:
                return use_receipts("ChangeMessageVisibility", R"(,"VisibilityTimeout":0)", number);
            case QueueStep::purge: receipts_.clear(); return std::to_string(sqs("PurgeQueue").status);
            case QueueStep::pause:
                set({.paused = static_cast<uint8_t>(number < 3 ? 1 + number : 0)}, "paused");
                return {};
            case QueueStep::wait: return wait(number % 3);
            case QueueStep::redrive: return redrive();
            default: repartition(static_cast<uint8_t>(1 + number % 3)); return {};
        }
    }
    std::string send(unsigned count) {
        std::string results;
        for (unsigned i = 0; i < count; ++i) {
            const std::string body = fmt::format("m{}", ++sent_);
            results +=
                i % 2 == 0
                    ? std::to_string(sqs("SendMessage", R"("MessageBody":")" + body + '"').status)
                    : error_name(library_.get<wire::SendResponse>(queue_, send_request(body)).results.at(0).error);
        }
        return results;
    }
    std::string receive_all() {
        std::set<std::string> got;
        for (unsigned i = 0; i <= sent_; ++i) {
            const SqsAnswer one =
                sqs("ReceiveMessage", R"("WaitTimeSeconds":0,"AttributeNames":["ApproximateReceiveCount"])");
            if (one.field("Body").empty()) return fmt::format("{} then {}", fmt::join(got, " "), one.status);
            got.insert(one.field("Body") + "/" + one.field("ApproximateReceiveCount"));
            receipts_[one.field("Body")] = one.field("ReceiptHandle");
        }
        return "it does not end";
    }
    // Uses the receipts in the order of the bodies, and leaves out every nth.
    std::string use_receipts(const char* action, const char* more, unsigned number) {
        std::string results;
        unsigned place = 0;
        std::erase_if(receipts_, [&](const auto& held) {
            if (++place % (2 + number) == 0) return false;
            results +=
                fmt::format("{} ", sqs(action, fmt::format(R"("ReceiptHandle":"{}"{})", held.second, more)).status);
            return true;
        });
        return results;
    }
    std::string wait(unsigned seconds) {
        const std::string before = receive_all();
        set({.receive_wait_ms = int64_t{seconds} * 2000}, "receive_wait_ms");
        const SimTime begun = site_.world.now();
        const SqsAnswer empty = sqs("ReceiveMessage");
        return fmt::format("{}, {} after {} s", before, empty.body,
                           (site_.world.now() - begun).to_milliseconds() / 1000);
    }
    std::string redrive() {
        library_.get<wire::RedriveResponse>(queue_, wire::StartRedriveRequest{{name_ + "-target"}});
        const queue::Redrive done = library_.await_redrive(queue_);
        return fmt::format("redrive {} {} {} of {}", done.id, redrive_state_name(done.state), done.moved, done.to_move);
    }
    void repartition(uint8_t count) {
        if (kind_ != QueueKind::partitioned) return;
        library_.set_partitions(queue_, count);
        if (library_.status(queue_).counters.live() == 0) library_.await_removals(queue_);
    }

    DoorSite& site_;
    QueueKind kind_;
    std::string name_;
    std::string queue_;
    std::string url_;
    LibraryCalls library_;
    SqsKey key_;
    unsigned calls_ = 0;
    unsigned sent_ = 0;
    std::map<std::string, std::string> receipts_;  // by body
};

// With RC_PARAMS="max_success=200" it checks that many cases, from a random seed.
void expect_like_a_plain_queue(QueueKind kind, int cases) {
    rc::detail::TestParams params = rc::detail::configuration().testParams;
    if (std::getenv("RC_PARAMS") == nullptr) {
        params.seed = 1;
        params.maxSuccess = cases;
    }
    const auto property = [kind] {
        const auto steps = rc::gen::weightedOneOf<int>(
            {{1, rc::gen::just(0)}, {3, rc::gen::inRange(0, static_cast<int>(QueueStep::count))}});
        const auto script = *rc::gen::resize(100, rc::gen::container<std::vector<std::pair<int, unsigned>>>(
                                                      30, rc::gen::pair(steps, rc::gen::inRange(0U, 7U))));
        DoorSite site(with_quick_partitions());
        ComparedQueue plain(site, QueueKind::plain);
        ComparedQueue odd(site, kind);
        const auto take = [&](QueueStep step, unsigned number) {
            const std::string expected = plain.take(step, number);
            RC_ASSERT(odd.take(step, number) == expected);
        };
        for (const auto& [step, number] : script) take(static_cast<QueueStep>(step), number);
        take(QueueStep::purge, 0);
        take(QueueStep::repartition, 0);
    };
    const rc::detail::TestResult result = rc::detail::checkTestable(property, rc::detail::TestMetadata(), params);
    if (result.is<rc::detail::SuccessResult>()) return;
    std::ostringstream report;
    rc::detail::printResultMessage(result, report);
    FAIL() << report.str();
}

TEST(LikeAPlainQueue, is_one_whose_partitions_come_and_go) { expect_like_a_plain_queue(QueueKind::partitioned, 8); }
TEST(LikeAPlainQueue, is_one_in_another_region) { expect_like_a_plain_queue(QueueKind::other_region, 2); }
TEST(LikeAPlainQueue, is_one_of_another_account) { expect_like_a_plain_queue(QueueKind::other_account, 2); }

}  // namespace
}  // namespace quern::sim
