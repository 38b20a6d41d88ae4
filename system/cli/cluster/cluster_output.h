// Prints the state of a cluster for people and for scripts.
#pragma once

#include "system/wire/client_messages.h"

namespace quern::cli {

// Prints the sentence, the problems and an empty line.
void print_problems(const metadata::Observation& seen);
void print_cluster_status(const wire::ClusterStatusResponse& status, bool json);
void print_cluster_plan(const wire::ClusterStatusResponse& status, bool json);

}  // namespace quern::cli
