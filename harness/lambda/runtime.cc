#include "harness/lambda/runtime.h"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>

#include "harness/lambda/response.h"

namespace quern::harness::lambda {

namespace {

constexpr std::string_view function_name = "quern-sim";
constexpr std::string_view api_root = "/2018-06-01/runtime";
constexpr size_t runtime_processes_max = 1024;  // Lambda's own limit

std::string function_arn_beside(const std::string& queue_arn) {
    const std::string_view head = std::string_view(queue_arn).substr(0, queue_arn.rfind(':'));
    return fmt::format("arn:aws:lambda:{}:{}:function:{}", region, head.substr(head.rfind(':') + 1), function_name);
}

std::string random_uuid(Entropy& entropy) {
    const auto bits = [&entropy](unsigned count) { return entropy.next() >> (64 - count); };
    return fmt::format("{:08x}-{:04x}-4{:03x}-8{:03x}-{:012x}", bits(32), bits(16), bits(12), bits(12), bits(48));
}

http::Response api_error(int status, std::string_view type, std::string_view message) {
    return {.status = status,
            .content_type = "application/json",
            .body = fmt::format(R"({{"errorType":"{}","errorMessage":"{}"}})", type, message)};
}

http::Response api_accepted() {
    return {.status = 202, .content_type = "application/json", .body = R"({"status":"OK"})"};
}

std::vector<pid_t> child_processes(pid_t parent) {
    std::vector<pid_t> children;
    std::error_code error;
    for (std::filesystem::directory_iterator thread(fmt::format("/proc/{}/task", parent), error), end;
         !error && thread != end; thread.increment(error)) {
        std::ifstream list(thread->path() / "children");
        for (pid_t child = 0; list >> child;) children.push_back(child);
    }
    return children;
}

// This process's child is the supervisor, which must keep running in order to kill the others.
void signal_runtime(int signal) {
    std::vector<pid_t> parents = child_processes(::getpid());
    for (size_t i = 0; i < std::min(parents.size(), runtime_processes_max); ++i) {
        for (const pid_t child : child_processes(parents[i])) {
            ::kill(child, signal);
            parents.push_back(child);
        }
    }
}

}  // namespace

Runtime::Runtime(os::OsEnv& env, const std::string& queue_arn)
    : os_(env), env_(env.env()), function_arn_(function_arn_beside(queue_arn)), server_(env_, *this) {}

Result<void> Runtime::start(const Words& command) {
    if (Result<void> listening = server_.listen(0); !listening) return listening;
    auto started =
        os::ProcessTree::start(os_, {command, environment()}, [this](std::string_view bytes) { take_output(bytes); });
    if (!started) return fail(std::move(started.error()));
    tree_ = std::move(*started);
    return {};
}

Words Runtime::environment() const {
    std::error_code ignored;
    std::map<std::string, std::string> variables{
        {"AWS_LAMBDA_FUNCTION_NAME", std::string(function_name)},
        {"AWS_LAMBDA_FUNCTION_VERSION", "$LATEST"},
        {"AWS_LAMBDA_FUNCTION_MEMORY_SIZE", "1024"},
        {"AWS_LAMBDA_INITIALIZATION_TYPE", "on-demand"},
        {"AWS_LAMBDA_LOG_GROUP_NAME", fmt::format("/aws/lambda/{}", function_name)},
        {"AWS_LAMBDA_LOG_STREAM_NAME", fmt::format("[$LATEST]{:016x}", env_.entropy.next())},
        {"LAMBDA_TASK_ROOT", std::filesystem::current_path(ignored)},
    };
    for (char** next = environ; *next != nullptr; ++next) {
        const std::string_view entry = *next;
        const size_t equals = entry.find('=');
        if (equals != std::string_view::npos)
            variables[std::string(entry.substr(0, equals))] = entry.substr(equals + 1);
    }
    variables["AWS_LAMBDA_RUNTIME_API"] = fmt::format("127.0.0.1:{}", server_.port());
    Words entries;
    entries.reserve(variables.size());
    for (const auto& [name, value] : variables) entries.push_back(fmt::format("{}={}", name, value));
    return entries;
}

std::string Runtime::problem() const {
    if (!violation_.empty()) return violation_;
    const std::string line = output_.last_line();
    return fmt::format("the runtime {}{}{}", tree_->exit().value_or(os::ChildExit{}).to_string(),
                       line.empty() ? "" : ": ", line);
}

void Runtime::invoke(std::string event, Duration timeout) {
    QUERN_ASSERT(waiting_.has_value());
    request_id_ = random_uuid(env_.entropy);
    reply_.reset();
    output_ = {};
    const int64_t now_ms = gateway::time_of_day(env_.clock).ms;
    http::Response response{.content_type = "application/json", .body = std::move(event)};
    response.headers = {
        {"Lambda-Runtime-Aws-Request-Id", request_id_},
        {"Lambda-Runtime-Deadline-Ms", std::to_string(now_ms + timeout.to_milliseconds())},
        {"Lambda-Runtime-Invoked-Function-Arn", function_arn_},
        {"Lambda-Runtime-Trace-Id", fmt::format("Root=1-{:08x}-{:024x};Parent={:016x};Sampled=0", now_ms / 1000,
                                                env_.entropy.next(), env_.entropy.next())},
    };
    signal_runtime(SIGCONT);
    server_.respond(*std::exchange(waiting_, std::nullopt), std::move(response));
}

void Runtime::on_request(gateway::ConnectionId connection, http::Request request) {
    const std::string_view path = request.path.starts_with(api_root) ? request.path.substr(api_root.size()) : "";
    if (request.method != "GET" || path != "/invocation/next") {
        server_.respond(connection, take_post(request.method == "POST" ? path : "", std::move(request.body)));
    } else if (!request_id_.empty() && !reply_) {
        violation_ = "the runtime asked for the next event without responding to this one";
    } else {
        waiting_ = connection;
        signal_runtime(SIGSTOP);
    }
}

void Runtime::on_hang_up(gateway::ConnectionId connection) {
    if (waiting_ != connection) return;
    waiting_.reset();
    signal_runtime(SIGCONT);
}

http::Response Runtime::take_post(std::string_view path, std::string body) {
    if (path == "/init/error") {
        if (!request_id_.empty()) return api_error(403, "InvalidStateTransition", "Initialisation is over.");
        violation_ = describe_error(body);
        return api_accepted();
    }
    const bool is_error = path.ends_with("/error");
    if (!path.starts_with("/invocation/") || !(is_error || path.ends_with("/response")))
        return api_error(404, "NotFound", "This port serves only the Lambda Runtime API.");
    if (request_id_.empty() || path != fmt::format("/invocation/{}/{}", request_id_, is_error ? "error" : "response"))
        return api_error(400, "InvalidRequestID", "This is not the ID of the current invocation.");
    if (reply_) return api_error(403, "InvalidStateTransition", "The invocation has a result already.");
    reply_ = {is_error, std::move(body)};
    return api_accepted();
}

void Runtime::take_output(std::string_view bytes) {
    output_.add(bytes);
    std::fwrite(bytes.data(), 1, bytes.size(), stdout);
    std::fflush(stdout);
}

}  // namespace quern::harness::lambda
