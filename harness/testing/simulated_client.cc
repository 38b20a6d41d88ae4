// quern::Client from the SDK's own sources, on the simulated loop and engine. The module `sdk` is not linked, since it
// has the real quern::Client.
#include "harness/testing/simulated_engine.h"

namespace quern::api {

using Engine = testing::SimulatedEngine;
using BackgroundLoop = testing::SimulatedLoop;
constexpr auto resolve_target = testing::simulated_target;

}  // namespace quern::api

#define QUERN_SIMULATED_CLIENT
#include "system/sdk/client.cc"         // NOLINT(bugprone-suspicious-include)
#include "system/sdk/client_flow.cc"    // NOLINT(bugprone-suspicious-include)
#include "system/sdk/client_topics.cc"  // NOLINT(bugprone-suspicious-include)
#include "system/sdk/engine.cc"         // NOLINT(bugprone-suspicious-include)
