#include "harness/campaign/junit.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "harness/campaign/markup.h"
#include "harness/campaign/seconds.h"

namespace quern::harness {

namespace {

// XML cannot hold control characters, U+FFFE, U+FFFF or broken UTF-8, not even as entities.
std::string xml_text(const std::string& raw) {
    using Json = nlohmann::json;
    const auto text = Json::parse(Json(raw).dump(-1, ' ', false, Json::error_handler_t::replace)).get<std::string>();
    std::string out;
    for (const char c : text) {
        const bool is_control = static_cast<unsigned char>(c) < ' ' && c != '\n';
        out += is_control ? fmt::format("\\x{:02x}", static_cast<int>(c)) : std::string(1, c);
        if (out.ends_with("\xEF\xBF\xBE") || out.ends_with("\xEF\xBF\xBF")) out.back() = '\xBD';
    }
    return markup_escaped(out);
}

}  // namespace

JunitSuite::JunitSuite(const std::string& name) : name_(xml_text(name)) {}

void JunitSuite::add(const JunitCase& test, const std::string& body) {
    cases_.emplace(test.position, fmt::format("    <testcase classname=\"{}\" name=\"{}\" time=\"{:.3f}\"{}\n", name_,
                                              xml_text(test.name), seconds(test.took_ns),
                                              body.empty() ? "/>" : ">\n      " + body + "\n    </testcase>"));
}

void JunitSuite::add_pass(const JunitCase& test, const std::string& output) {
    add(test, output.empty() ? "" : "<system-out>" + xml_text(output) + "</system-out>");
}

void JunitSuite::add_skip(const JunitCase& test, const std::string& message) {
    ++skips_;
    add(test, fmt::format(R"(<skipped message="{}"/>)", xml_text(message)));
}

void JunitSuite::add_failure(const JunitCase& test, const std::string& type, const std::string& message,
                             const std::string& text) {
    ++failures_;
    add(test, fmt::format(R"(<failure type="{}" message="{}">{}</failure>)", xml_text(type), xml_text(message),
                          xml_text(text)));
}

void JunitSuite::add_error(const JunitCase& test, const std::string& type, const std::string& message,
                           const std::string& text) {
    ++errors_;
    add(test, fmt::format(R"(<error type="{}" message="{}"{})", xml_text(type), xml_text(message),
                          text.empty() ? "/>" : ">" + xml_text(text) + "</error>"));
}

std::string JunitSuite::to_xml(int64_t took_ns, const std::string& output) const {
    const std::string counts = fmt::format(R"(tests="{}" failures="{}" errors="{}" time="{:.3f}")", cases_.size(),
                                           failures_, errors_, seconds(took_ns));
    std::string xml = fmt::format(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {0}>\n  <testsuite name=\"{1}\" {0} "
        "skipped=\"{2}\">\n",
        counts, name_, skips_);
    for (const auto& [position, text] : cases_) xml += text;
    return xml + fmt::format("    <system-out>{}</system-out>\n  </testsuite>\n</testsuites>\n", xml_text(output));
}

}  // namespace quern::harness
