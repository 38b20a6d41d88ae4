#include "system/daemon/test_fields.h"

#ifdef QUERN_CLOCK_OFFSET

#include "system/daemon/config_reader.h"
#include "system/node/node.h"

void quern::daemon::read_test_fields(ConfigReader& reader, node::Config& config) {
    const auto usual_entries = static_cast<int64_t>(config.snapshot_entries);
    const auto usual_kib = static_cast<int64_t>(config.storage.segment_bytes / 1024);
    config.snapshot_entries = static_cast<size_t>(reader.number("test_snapshot_entries", 1, 1'000'000, usual_entries));
    const int64_t segment_kib = reader.number("test_segment_kib", 64, 1 << 20, usual_kib);
    config.storage.segment_bytes = static_cast<uint64_t>(segment_kib) * 1024;
    // With a lower level the program acts as an earlier version.
    config.level_max = config.first_level =
        static_cast<uint32_t>(reader.number("test_level", 1, config.level_max, config.level_max));
}

#else

void quern::daemon::read_test_fields(ConfigReader&, node::Config&) {}

#endif
