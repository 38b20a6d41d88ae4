// Owns the producers and consumers of a run (workload/library_client.h) and their queue, and gives its log to their
// judge. The queue is theirs alone, so the history of the other clients stays complete.
#pragma once

#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "harness/testbed/client_numbers.h"
#include "harness/testbed/workload.h"
#include "harness/workload/library_client.h"

namespace quern::harness {

class LibraryRun final : public Workload {
public:
    static constexpr uint32_t first_client = client_numbers::first_of_library;

    explicit LibraryRun(const Script& script);
    bool prepare() override;
    void start(Duration /*length*/) override;
    // Lets the producers stop, and the consumers hurry.
    void stop() override;
    // Waits until the queue is empty and the library owes no callback (C4). Then deletes the queue.
    void check(Stage stage) override;

private:
    void on_command(const AppliedCommand& applied);
    std::string owed() const;
    std::string unfinished();

    LibraryClient::Judges judges_;
    std::vector<std::unique_ptr<LibraryClient>> clients_;
    QueueId queue_;
    Callback<void(const AppliedCommand&)> watcher_;
    // The last entry of each group that has had the queue; who applied it first, and when.
    std::map<GroupId, std::tuple<LogIndex, NodeId, int64_t>> newest_;
};

}  // namespace quern::harness
