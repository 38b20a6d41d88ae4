// Records the history of the clients' calls, and tells the story of the run to people.
#pragma once

#include "harness/history/history.h"
#include "harness/workload/workload_host.h"
#include "system/base/callback.h"
#include "system/wire/client_messages.h"

namespace quern::harness {

class Recorder {
public:
    explicit Recorder(WorkloadHost& host) : host_(host) {}

    // Records that an operation is asked now, and returns its index. The answer to a hostile client's operation may
    // be missing.
    size_t invoke(Operation operation);
    // Records the answer to an operation, with the present time.
    const Operation& complete(size_t index, const Result<wire::Response>& response);

    // Sets callbacks that are called with each operation when it is asked and when it is answered. Give both or
    // neither.
    using Watch = Callback<void(const Operation&)>;
    void watch(Watch* asked, Watch* answered) {
        asked_ = asked;
        answered_ = answered;
    }

    // Counts the operations of honest clients that are not answered yet.
    size_t open_count() const { return open_; }
    const History& history() const { return history_; }
    History& history() { return history_; }
    // Adds a line to the story. Callers ask telling() before they build `text`.
    bool telling() const { return host_.telling(); }
    void tell(std::string_view who, std::string_view what, std::string_view text) { host_.tell(who, what, text); }

private:
    WorkloadHost& host_;
    History history_;
    size_t open_ = 0;
    Watch* asked_ = nullptr;
    Watch* answered_ = nullptr;
};

// Counts successful SQS calls as "sqs.action.NAME", and SQS errors as "sqs.error.CODE".
void tally_sqs_calls(const History& history, std::map<std::string, uint64_t>& tallies);

}  // namespace quern::harness
