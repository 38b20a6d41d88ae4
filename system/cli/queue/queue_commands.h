// The parts of the queue commands that the topic commands share. A `queue` may be a topic (client/topics.h).
#pragma once

#include <map>
#include <string>

#include "system/cli/command.h"
#include "system/wire/client_messages.h"

namespace quern::cli {

// Connects, and makes one request.
Result<wire::Response> ask_cluster(const GlobalOptions& global, wire::Request request);

// Adds the policy, if there is one. Its meaning depends on the account and region.
Result<wire::SetAttributesRequest> with_policy(wire::SetAttributesRequest given, const std::string& document,
                                               const std::string& queue, const GlobalOptions& global);
// The cluster accepts a create of what exists without comparing tags, or attributes given with their defaults.
Result<void> check_created(const metadata::QueueRecord& queue, const wire::SetAttributesRequest& given,
                           const std::map<std::string, std::string>& tags);
Result<void> check_alert_tag(const std::map<std::string, std::string>& tags);

// Adds --policy. The command has --no-policy already.
void add_policy_option(CLI::App* command, std::string& document, const std::string& description);
// Adds the command `tag` to `quern queue` or `quern topic`.
void add_tag_command(CLI::App& group, Commands& commands);

// Pauses or resumes the named directions alone, or both if neither is named. Returns the bits of those that are paused.
struct PauseOptions {
    std::string queue;
    bool sends = false;
    bool receives = false;
};
Result<uint8_t> change_pause(const GlobalOptions& global, const PauseOptions& options, bool pauses);

// Reads an id of Quern, or the UUID that a client of SQS or SNS has got.
Result<queue::MessageId> message_named(std::string text, ClusterId cluster);

}  // namespace quern::cli
