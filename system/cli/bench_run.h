// Makes one measurement: creates a queue, puts load on it, prints the result and deletes the queue.
#pragma once

#include <string>

#include "system/cli/session.h"

namespace quern::cli {

struct BenchOptions {
    std::string operation = "cycle";
    size_t in_flight = 64;
    int64_t size_bytes = 1024;
    size_t producers = 4;
    size_t consumers = 4;
    double sends_per_second = 0;  // 0: as many as possible
    int seconds = 10;
    uint32_t batch = 1;
    uint32_t receive_batch = 100;
    uint64_t partitions = 1;
    uint64_t groups = 0;  // 0: a standard queue
    uint64_t backlog = 0;
    bool verify = false;
    uint64_t queues = 1000;  // that the operation "create" makes (bench_queues.h)
};

// Returns the exit status: 1 if there were errors, or messages were lost or duplicated.
Result<int> run_bench(Session& session, const BenchOptions& options, const GlobalOptions& global);

}  // namespace quern::cli
