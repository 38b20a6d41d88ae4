// The page /metrics/queues?prefix=P&account=A: metrics of those queues that this node leads. Only leaders tell, so sums
// over all nodes are right. The catalogue is read in pages for the names, one page in a turn, and for one query at a
// time. Visitors with the same query share a reading.
//
// Without `account`, or with `*`, the page covers all accounts and regions, and has labels for them. Only `*` labels the
// default account, too, so that its series stay those of earlier releases.
//
// /metrics/topics does the same for topics (topic_metrics.h). A node without a replica of the catalogue also fetches the
// record of each topic that has a backlog, for the names of its subscribers.
#pragma once

#include <map>

#include "system/http/port.h"
#include "system/replica/host/host.h"
#include "system/wire/peer_messages.h"

namespace quern::node {

http::Response metrics_page(const Metrics& metrics);

class QueueMetrics {
public:
    static constexpr size_t queues_max = 10'000;  // or topics and backlogs together
    static constexpr size_t pages_max = 100;
    static constexpr size_t waiting_max = 8;  // of one address, and sixteen times as many in all

    enum class Page : uint8_t { queues, topics };

    explicit QueueMetrics(Env& env) : env_(env) {}
    void answer(replica::ReplicaHost& host, Page page, std::string_view query, const Endpoint& from, http::Reply reply);

private:
    struct Selection {
        bool spans_accounts() const { return account.empty() || account == metadata::all_accounts; }
        std::string account;  // as in the query; empty: not given
        std::string prefix;   // of topics: with topic_mark
        Page page = Page::queues;
        bool operator==(const Selection&) const = default;
    };
    struct Waiting {
        std::string address;
        Selection selection;
        http::Reply reply;
    };
    struct Reading {
        replica::ReplicaHost& host;
        Selection selection;
        std::string after{};
        // The lines of one metric must stand together.
        std::map<std::string_view, std::string> lines{};
        size_t queues = 0;
        size_t pages = 0;
        bool has_more = false;  // the catalogue has another page
        bool left_out = false;
        std::vector<QueueId> unfetched{};  // topics of the last page
    };
    void read_page();
    void finish(const http::Response& response);
    void on_page(Result<wire::QueryReply> reply);
    void go_on();
    void on_topic(Result<wire::QueryReply> reply);
    http::Response response() const;
    std::string labels_of(const metadata::QueueName& name) const;
    void add(const metadata::QueueRecord& record);
    // `listed` lacks the subscriptions.
    void add_listed_topic(const metadata::QueueRecord& listed);
    void add_topic(const metadata::QueueRecord& record);

    Env& env_;
    std::vector<Waiting> waiting_;
    std::unique_ptr<Reading> reading_;  // for the first of them
    LifeGuard guard_;
};

}  // namespace quern::node
