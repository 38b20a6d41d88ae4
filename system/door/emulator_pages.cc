#include "system/door/emulator_pages.h"

namespace quern::door {

// Scripts search these texts with grep, so they have LocalStack's spaces.
std::optional<http::Response> emulator_page(std::string_view path) {
    const auto page = [](const char* text) { return http::Response{200, "application/json", {}, text}; };
    if (path.ends_with('/')) path.remove_suffix(1);
    if (path == "/_localstack/health" || path == "/health") {
        // Scripts wait for "running", for "available", or for the "alive" of a node that is no emulator.
        return page(R"({"status": "alive", "services": {"sns": "running", "sqs": "running", "sts": "running"}, )"
                    R"("installed": {"sns": "available", "sqs": "available"}, )"
                    R"("features": {"initScripts": "initialized"}})");
    }
    if (path == "/_localstack/init")
        return page(R"({"completed": {"BOOT": true, "START": true, "READY": true, "SHUTDOWN": false}, "scripts": []})");
    if (path == "/_localstack/init/boot" || path == "/_localstack/init/start" || path == "/_localstack/init/ready")
        return page(R"({"completed": true, "scripts": []})");
    return std::nullopt;
}

}  // namespace quern::door
