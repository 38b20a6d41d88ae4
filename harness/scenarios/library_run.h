// Owns the producers and consumers of a run (workload/library_client.h) and their queue, and gives its log to their
// judge. The queue is theirs alone, so the history of the other clients stays complete.
#pragma once

#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "harness/testbed/administrator.h"
#include "harness/testbed/client_numbers.h"
#include "harness/workload/library_client.h"

namespace quern::harness {

class LibraryRun {
public:
    static constexpr uint32_t first_client = client_numbers::first_of_library;

    // All must outlive this object.
    LibraryRun(TestBed& bed, const FaultInjector& faults, Supervisor& supervisor);
    // Creates the queue. Returns false if that failed.
    bool prepare(Administrator& administrator);
    void start();
    // Lets the producers stop, and the consumers hurry.
    void finish();
    // Waits until the queue is empty and the library owes no callback (C4). Then deletes the queue.
    void settle(Administrator& administrator);

private:
    void on_command(const AppliedCommand& applied);
    std::string owed() const;
    std::string unfinished(Administrator& administrator) const;

    TestBed& bed_;
    Supervisor& supervisor_;
    LibraryClient::Judges judges_;
    std::vector<std::unique_ptr<LibraryClient>> clients_;
    QueueId queue_;
    Callback<void(const AppliedCommand&)> watcher_;
    // The last entry of each group that has had the queue; who applied it first, and when.
    std::map<GroupId, std::tuple<LogIndex, NodeId, int64_t>> newest_;
};

}  // namespace quern::harness
