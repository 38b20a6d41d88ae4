#include "system/cli/dev/emulator_command.h"

#include <fmt/format.h>

#include "system/base/address_range.h"
#include "system/base/telemetry/log.h"
#include "system/cli/local_console.h"
#include "system/cli/output.h"
#include "system/io/endpoint_text.h"
#include "system/json/answers.h"
#include "system/metadata/validate.h"

namespace quern::cli {

namespace {

std::string emulator_banner(const EmulatorSession& session, const EmulatorRequest& request, const ApplyReport& report,
                            const std::string& console, Duration startup) {
    const DevCluster& layout = session.directory().layout();
    return fmt::format(
        R"(Quern's SQS and SNS emulator is ready after {time}. It is for tests only:
  it accepts any credentials, records encryption and KMS attributes without effect,
  accepts late deletes, and trusts a proxy on this machine.

  endpoint  http://{sqs}
  region    {regions}
  account   {account}
  policies  {policies}
  queues    {queues}
  data      {data}{fate}
  console   {console}

For AWS SDKs and tools:
  export AWS_ENDPOINT_URL=http://{sqs} AWS_DEFAULT_REGION={region} AWS_REGION={region}
  export AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test
For the quern command:
  export QUERN_ENDPOINTS={native} QUERN_SECRET_FILE='{secret}'

Ctrl-C stops it.)",
        fmt::arg("time", duration_text(startup.to_milliseconds())), fmt::arg("sqs", session.sqs_endpoint().to_string()),
        fmt::arg("regions", request.region.empty() ? "any; all regions have the same queues"
                                                   : request.region + "; others have their own queues"),
        fmt::arg("account", session.account()),
        fmt::arg("policies", request.ignores_policies ? "recorded without effect" : "enforced"),
        fmt::arg("queues", report.empty() ? "none declared" : summary_of(report)), fmt::arg("data", layout.directory),
        fmt::arg("fate", session.directory().is_temporary() ? " (deleted when it stops)" : ""),
        fmt::arg("console", console), fmt::arg("region", request.region.empty() ? "us-east-1" : request.region),
        fmt::arg("native", session.ports().client->endpoint().to_string()), fmt::arg("secret", layout.secret_file()));
}

std::string emulator_json(const EmulatorSession& session, const EmulatorRequest& request) {
    const DevCluster& layout = session.directory().layout();
    json::Json queues = json::Json::array();
    for (const DeclaredQueue& queue : request.queues.queues) queues.push_back(queue.name);
    json::Json topics = json::Json::array();
    for (const DeclaredTopic& topic : request.queues.topics) topics.push_back(topic.name);
    return json::text_of(json::Json{
        {"endpoint", "http://" + session.sqs_endpoint().to_string()},
        {"port", session.sqs_endpoint().port},
        {"region", request.region.empty() ? json::Json() : json::Json(request.region)},
        {"account", session.account()},
        {"queues", std::move(queues)},
        {"topics", std::move(topics)},
        {"data", layout.directory},
        {"client", session.ports().client->endpoint().to_string()},
        {"admin", session.ports().admin->endpoint().to_string()},
        {"secret_file", layout.secret_file()},
    });
}

}  // namespace

Result<Endpoint> emulator_address(const std::string& listen, std::optional<uint16_t> port) {
    Result<Endpoint> at = parse_endpoint(listen, emulator_default_port);
    if (!at) return fail(Error(ErrorCode::invalid_argument, "--listen: " + at.error().detail).with_advice());
    const bool has_port = parse_endpoint(listen).has_value();
    if (has_port && port && *port != at->port)
        return fail(Error(ErrorCode::invalid_argument, "--listen and --port name different ports").with_advice());
    std::string host = at->host == "localhost" ? "127.0.0.1" : at->host;
    if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
    const std::optional<IpAddress> address = IpAddress::parse(host);
    if (!address) {
        const std::string text = "--listen must be an IP address such as 0.0.0.0, but is " + printable(listen);
        return fail(Error(ErrorCode::invalid_argument, text).with_advice());
    }
    return Endpoint{address->is_v4() ? address->to_string() : "[" + address->to_string() + "]",
                    port.value_or(at->port)};
}

Result<int> run_emulator(const EmulatorRequest& request, bool json) {
    if (!request.region.empty()) {
        if (Result<void> valid = metadata::validate_region(request.region); !valid) return fail(valid.error());
    }
    if (!request.account.empty() && !metadata::validate_account(request.account)) {
        const std::string text = "--account must be 12 digits, but is " + printable(request.account);
        return fail(Error(ErrorCode::invalid_argument, text).with_advice());
    }
    os::OsOptions options;
    options.log_level = LogLevel::error;
    const Result<std::unique_ptr<os::OsEnv>> os = os::OsEnv::open(options);
    if (!os) return fail(os.error());
    Env env = (*os)->env();
    const Instant began = env.clock.now();
    EmulatorSession session(**os);
    const Result<ApplyReport> report = session.start(request);
    if (session.interrupted()) return 0;
    if (!report) return fail(report.error());
    if (const Endpoint& at = session.ports().sqs->endpoint(); !is_loopback(at.host)) {
        fmt::print(stderr, "quern: warning: anyone who can reach {} can read, change and delete all queues\n",
                   at.to_string());
    }
    LocalConsole console(env, {"127.0.0.1", 0}, session.client_options());
    Result<void> done;
    if (json) {
        done = print_line(emulator_json(session, request));
    } else {
        const Result<std::string> link = console.start();
        done = print_line(emulator_banner(session, request, *report, link ? *link : link.error().to_string(),
                                          env.clock.now() - began));
    }
    if (done) done = session.serve();
    if (!done) return fail(std::move(done.error()));
    return 0;
}

}  // namespace quern::cli
