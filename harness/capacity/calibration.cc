#include "harness/capacity/calibration.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "system/base/telemetry/log.h"

namespace quern::harness::capacity {

namespace {

// Keeps the first error. After one, what it returns is only a placeholder.
class CalibrationFields {
public:
    using Json = nlohmann::json;

    const Json& get(const Json& object, const char* key, Json::value_t type, const std::string& what) {
        const auto found = object.find(key);
        if (found != object.end() && found->type() == type) return *found;
        complain(key, what);
        return missing_;
    }
    uint32_t number(const Json& object, const char* key, uint32_t least, uint32_t most) {
        const std::string what = fmt::format("an integer from {} to {}", least, most);
        const Json& value = get(object, key, Json::value_t::number_unsigned, what);
        if (!value.is_null() && value >= least && value <= most) return value.get<uint32_t>();
        complain(key, what);
        return least;
    }
    bool flag(const Json& object, const char* key) {
        return get(object, key, Json::value_t::boolean, "true or false") == true;
    }
    RealRun run(const Json& object);
    const std::string& error() const { return error_; }

private:
    void complain(const char* key, const std::string& what) {
        if (error_.empty()) error_ = fmt::format("\"{}\" must be {}", key, what);
    }

    Json missing_;
    std::string error_;
};

RealRun CalibrationFields::run(const Json& object) {
    RealRun run;
    const Json& name = get(object, "name", Json::value_t::string, "a string");
    if (name.is_string()) run.name = name.get<std::string>();
    run.fitted = flag(object, "fitted");
    run.same.groups = 4;  // the default of quernd
    run.same.queues = number(object, "queues", 1, 64);
    run.same.through = number(object, "through", 1, 3);
    run.same.load = {.sends_only = flag(object, "sends_only"),
                     .in_flight = number(object, "in_flight", 1, 4096),
                     .producers = number(object, "producers", 1, 256),
                     .consumers = number(object, "consumers", 1, 256),
                     .size_bytes = number(object, "size_bytes", 8, 64 * 1024),
                     .batch = number(object, "batch", 1, 100),
                     .rate = number(object, "paced_rate", 0, 1'000'000)};
    run.rate = number(object, "rate", 1, 1'000'000'000);
    run.p50 = Duration::microseconds(number(object, "p50_us", 1, 1'000'000'000));
    run.cpu = Duration::nanoseconds(number(object, "cpu_ns", 1, 1'000'000'000));
    return run;
}

}  // namespace

Result<Calibration> calibration_of(std::string_view json) {
    using Json = nlohmann::json;
    Json root;
    try {
        root = Json::parse(json);
    } catch (const Json::exception& error) {
        return fail(ErrorCode::invalid_argument, printable(error.what(), 200));
    }
    if (!root.is_object()) return fail(ErrorCode::invalid_argument, "not a JSON object");
    CalibrationFields fields;
    Calibration calibration;
    const Json& prices = fields.get(root, "prices_ns", Json::value_t::object, "an object");
    for (size_t work = 0; work < sim::work_names.size(); ++work) {
        calibration.costs.prices[work].ns = fields.number(prices, sim::work_names[work], 0, 1'000'000);
    }
    calibration.costs.disk_sync = Duration::microseconds(fields.number(root, "disk_sync_us", 1, 100'000));
    for (const Json& run : fields.get(root, "runs", Json::value_t::array, "an array")) {
        calibration.runs.push_back(fields.run(run));
    }
    if (!fields.error().empty()) return fail(ErrorCode::invalid_argument, fields.error());
    return calibration;
}

}  // namespace quern::harness::capacity
