// Configuration keys that only test programs accept, which also have an adjustable clock (os/clock_offset.h). They make
// storage so small that snapshots are written and sent, and log segments removed, within seconds.
#pragma once

namespace quern::node {
struct Config;
}

namespace quern::daemon {

class ConfigReader;

void read_test_fields(ConfigReader& reader, node::Config& config);

}  // namespace quern::daemon
