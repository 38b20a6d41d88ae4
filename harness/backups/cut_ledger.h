// Knows from what clients were answered which messages a backup must have, and which it must not have. A queue's time
// never goes back, and an answer bears a time at which its request had been applied.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "system/base/time.h"

namespace quern::harness {

// The bodies in each queue, oldest first.
using QueueContents = std::map<std::string, std::vector<std::string>>;

class CutLedger {
public:
    // Bodies are unique in each queue. Messages that leave `source` may be in `target` instead.
    void lead_to(const std::string& source, const std::string& target, bool by_clients) {
        paths_[source] = {target, by_clients};
    }
    void seen(const std::string& queue, ClusterTime time) { latest_[queue] = std::max(latest_[queue], time); }
    void sending(const std::string& queue, const std::string& body);
    void sent(const std::string& queue, const std::string& body, ClusterTime time);
    void deleting(const std::string& queue, const std::string& body);
    void deleted(const std::string& queue, const std::string& body, ClusterTime time);

    // A body has only one error that consumers name.
    static std::string error_for(std::string_view body) { return "error " + std::to_string(body.size() % 3); }
    std::set<std::string> reported;  // the bodies whose error was acknowledged
    // Without faults no request is applied and then repeated, so an answer bears the very time of its entry.
    bool times_are_exact = false;

    struct Verdict {
        std::vector<std::string> wrong;
        uint64_t required = 0;
        uint64_t forbidden = 0;
    };
    // With `one_moment` the leaders' times were close, so a message on its way is nowhere twice and never missing.
    Verdict judge(const QueueContents& restored, ClusterTime cut, bool one_moment) const;

private:
    struct Life {
        ClusterTime sent_after;
        ClusterTime sent_by = ClusterTime::never();
        ClusterTime deleted_after = ClusterTime::never();
        ClusterTime deleted_by = ClusterTime::never();
        uint64_t sends = 0;
        uint64_t number = 0;  // in the order of acknowledgements
    };
    struct Path {
        std::string target;
        bool by_clients = false;  // they send there, and then delete here; else these are dead letters
    };
    using Key = std::pair<std::string, std::string>;
    void judge_order(const std::string& queue, const std::vector<std::string>& bodies, Verdict& verdict) const;

    std::map<Key, Life> lives_;
    std::map<std::string, ClusterTime> latest_;
    std::map<std::string, Path> paths_;
    uint64_t acknowledged_ = 0;
};

}  // namespace quern::harness
