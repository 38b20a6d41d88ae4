#include "harness/gateway/queues/create_queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"
#include "system/cli/queue/queues_apply.h"
#include "system/metadata/validate.h"

namespace quern::harness::gateway {

namespace {

// Returns what is wrong with one --topic; empty if nothing is.
std::string topic_option_problem(const std::string& topic, const std::vector<std::string>& queues,
                                 const DeclaredNames& others) {
    if (const Result<void> valid = metadata::validate_topic_name(metadata::topic_mark + topic); !valid)
        return valid.error().detail;
    if (std::ranges::count(others.topics, topic) > 0) return "the file of --queues declares it too";
    for (const std::string& queue : queues) {
        if (std::ranges::count(others.queues, queue) == 0)
            return fmt::format("there is no queue '{}'; create it with --queue", printable(queue, 100));
        if (metadata::is_fifo_name(queue) && !metadata::is_fifo_name(topic))
            return fmt::format("the FIFO queue {} needs a topic whose name ends with .fifo", queue);
    }
    return {};
}

}  // namespace

Result<DeclaredNames> declared_names(const std::string& text, const std::string& file) {
    DeclaredNames names;
    if (text.empty()) return names;
    Result<cli::QueuesFile> parsed = cli::parse_queues_file(text, file);
    if (!parsed) return fail(std::move(parsed.error()));
    for (const cli::DeclaredQueue& queue : parsed->queues) names.queues.push_back(queue.name);
    for (const cli::DeclaredTopic& topic : parsed->topics) names.topics.push_back(topic.name);
    return names;
}

Result<void> create_queues(SimulatedCluster& cluster, const std::string& text, const std::string& file) {
    if (text.empty()) return {};
    Result<cli::QueuesFile> parsed = cli::parse_queues_file(text, file);
    if (!parsed) return fail(std::move(parsed.error()));
    cli::ApplyReport report =
        cli::apply_queues(*parsed, [&cluster](wire::Request request) { return cluster.call(std::move(request)); });
    if (report.error) return fail(std::move(*report.error));
    return {};
}

std::string queue_declaration(const std::string& name) {
    std::string escaped;
    for (const char c : name) {
        const auto byte = static_cast<unsigned char>(c);
        escaped += byte < ' ' || c == '"' || c == '\\' ? fmt::format("\\u{:04x}", byte) : std::string(1, c);
    }
    return fmt::format("[[queues]]\nname = \"{}\"\n{}", escaped,
                       metadata::is_fifo_name(name) ? "content_deduplication = true\n" : "");
}

Result<std::string> topic_declarations(const TopicOptions& options, const DeclaredNames& others) {
    std::vector<std::string> topics;
    std::map<std::string, std::set<std::string>> subscribers;
    for (const std::string& option : options.topics) {
        const size_t equals = option.find('=');
        const std::string topic = option.substr(0, equals);
        std::vector<std::string> queues;
        if (equals != std::string::npos) queues = split_list(option.substr(equals + 1));
        if (const std::string problem = topic_option_problem(topic, queues, others); !problem.empty())
            return fail(ErrorCode::invalid_argument, fmt::format("--topic '{}': {}", printable(topic, 100), problem));
        if (!subscribers.contains(topic)) topics.push_back(topic);
        subscribers[topic].insert(queues.begin(), queues.end());
    }
    std::string text;
    for (const std::string& topic : topics) {
        text += fmt::format("[[topics]]\nname = \"{}\"\n{}", topic,
                            metadata::is_fifo_name(topic) ? "content_deduplication = true\n" : "");
        for (const std::string& queue : subscribers[topic])
            text += fmt::format("[[topics.subscriptions]]\nqueue = \"{}\"\nraw = {}\n", queue, options.raw_delivery);
    }
    return text;
}

}  // namespace quern::harness::gateway
