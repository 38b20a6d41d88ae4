// The two protocols of SQS. They carry the same parameters, and differ in how they write lists and maps.
#pragma once

#include <cstdint>
#include <string_view>

namespace quern::sqs {

enum class Protocol : uint8_t {
    json,   // AWS JSON 1.0
    query,  // a form comes in, and XML goes out
};

// How a response is written.
enum class Format : uint8_t {
    json,
    xml,
    query_json,  // for a request of the Query protocol that accepts only JSON
};

// The names of a list or a map. The Query protocol repeats each item under a name of its own, and writes a map as a
// list of pairs.
struct Collection {
    std::string_view json;
    std::string_view item;
    std::string_view key{};         // empty: it is a list
    std::string_view query_json{};  // in that format; empty: as `json`
    // As in SNS, a form and XML have the items inside an element that is called `json`.
    bool wrapped = false;
    std::string_view value = "Value";  // the other half of a pair
};

}  // namespace quern::sqs
