// The gateway with scripted workers. Its "real" time and sockets are those of a second simulated world, so the limits
// that are measured in real seconds cost none.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <list>

#include "harness/consumer/report.h"
#include "harness/gateway/gateway.h"
#include "harness/gateway/queues/create_queues.h"
#include "harness/workload/sqs/document.h"
#include "harness/workload/sqs/http_connection.h"

namespace quern::harness::gateway {

using consumer::Status;

struct Exchange {
    std::unique_ptr<aws::HttpConnection> connection;
    bool done = false;
    uint32_t status = 0;  // 0: the connection was closed
    std::vector<std::string> bodies{};
    std::vector<std::string> receipts{};
};

class GatewayRun : public testing::Test, private WorkerControl {
protected:
    void start(uint32_t workers, uint32_t messages, const std::string& rules = "", const std::string& attributes = "") {
        prepare(workers, messages, rules, attributes);
        send_and_start();
    }
    void prepare(uint32_t workers, uint32_t messages, const std::string& rules = "",
                 const std::string& attributes = "") {
        consumer::Scenario scenario{.queues = queue_declaration("orders") + attributes, .workers = workers};
        for (uint32_t i = 1; i <= messages; ++i) scenario.messages.push_back({{"orders", i}, std::to_string(i)});
        scenario.delivery = delivery;
        scenario.check = check;
        scenario.rules = consumer::parse_rules(rules).value();
        ASSERT_TRUE(gateway.listen());
        ASSERT_TRUE(gateway.begin_run(scenario));
    }
    void send_and_start() {
        ASSERT_TRUE(gateway.send_input());
        gateway.start_workers();
    }

    Exchange& request(const std::string& head, const std::string& body) {
        Exchange& exchange = exchanges_.emplace_back(
            Exchange{std::make_unique<aws::HttpConnection>(host_.env(), Endpoint{"127.0.0.1", gateway.port()})});
        const std::string text = fmt::format("{}Host: h\r\nContent-Length: {}\r\n\r\n{}", head, body.size(), body);
        exchange.connection->exchange({{text}}, [&exchange](const Result<std::vector<aws::HttpResponse>>& responses) {
            exchange.done = true;
            if (responses) read(responses->front(), exchange);
        });
        wait_ms(30);
        return exchange;
    }
    Exchange& call(uint32_t worker, const std::string& action, const std::string& members,
                   const std::string& headers = "") {
        return request(fmt::format("POST / HTTP/1.1\r\nX-Amz-Target: AmazonSQS.{}\r\n{}Authorization: AWS4-HMAC-SHA256 "
                                   "Credential={}/20270101/us-east-1/sqs/aws4_request\r\n",
                                   action, headers, gateway.worker_identity(worker).access_key),
                       fmt::format(R"({{"QueueUrl":"{}",{}}})", queue, members));
    }
    Exchange& poll(uint32_t worker, const std::string& headers = "") {
        return call(worker, "ReceiveMessage", R"("WaitTimeSeconds":20)", headers);
    }
    Exchange& remove(uint32_t worker, const Exchange& received, const std::string& headers = "") {
        return call(worker, "DeleteMessage", fmt::format(R"("ReceiptHandle":"{}")", received.receipts.at(0)), headers);
    }
    Exchange& extend(uint32_t worker, const Exchange& received, int seconds) {
        return call(worker, "ChangeMessageVisibility",
                    fmt::format(R"("ReceiptHandle":"{}","VisibilityTimeout":{})", received.receipts.at(0), seconds));
    }
    Exchange& publish(uint32_t worker, const std::string& topic, const std::string& headers = "") {
        return request(fmt::format("POST / HTTP/1.1\r\n{}Authorization: AWS4-HMAC-SHA256 "
                                   "Credential={}/20270101/us-east-1/sns/aws4_request\r\n",
                                   headers, gateway.worker_identity(worker).access_key),
                       "Action=Publish&Version=2010-03-31&Message=news&TopicArn=" + Gateway::topic_arn(topic));
    }
    Exchange& point(uint32_t worker, const std::string& name) {
        const std::string key = gateway.worker_identity(worker).access_key;
        return request(fmt::format("GET /worker/{}/point/{} HTTP/1.1\r\n", key, name), "");
    }
    void wait_ms(int64_t milliseconds) { world_.run_for(Duration::milliseconds(milliseconds)); }
    std::string timeline() { return consumer::timeline_text(gateway.result().timeline); }
    void TearDown() override {
        EXPECT_NE(gateway.result().status, Status::quern_bug) << gateway.result().reason;
        if (HasFailure()) ADD_FAILURE() << timeline() << gateway.result().reason;
    }

private:
    static void read(const aws::HttpResponse& response, Exchange& exchange) {
        exchange.status = response.status;
        const aws::Node root = aws::from_json(response.body).value_or(aws::Node{});
        if (root.children.empty()) return;
        for (const aws::Node& message : root.children.front().children) {
            for (const aws::Node& member : message.children) {
                if (member.name == "Body") exchange.bodies.push_back(member.value);
                if (member.name == "ReceiptHandle") exchange.receipts.push_back(member.value);
            }
        }
    }
    void kill(uint32_t worker) override { signals += fmt::format("kill {};", worker); }
    void terminate(uint32_t worker) override { signals += fmt::format("term {};", worker); }
    void restart(uint32_t worker) override { signals += fmt::format("restart {};", worker); }

    sim::World world_;
    sim::Machine& host_ = world_.add_machine({.name = "host"});
    std::list<Exchange> exchanges_;

protected:
    consumer::Delivery delivery = consumer::Delivery::serial;
    std::string queue = "orders";  // that calls go to
    std::string check = "true";
    std::string signals;
    Gateway gateway{host_.env(), {.port = 9324}, this};
};

using Bodies = std::vector<std::string>;

}  // namespace quern::harness::gateway
