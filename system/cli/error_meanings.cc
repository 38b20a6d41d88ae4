#include "system/cli/error_meanings.h"

namespace quern::cli {

std::string_view meaning_of(ErrorCode code) {
    using enum ErrorCode;
    switch (code) {
        case ok: return "The request was done.";
        case io_failed: return "A disk has failed to read, write or sync.";
        case no_space: return "A disk is full.";
        case not_found: return "A file, a dead-letter queue or something else that was named does not exist.";
        case already_exists: return "Something that was to be made exists already.";
        case permission_denied: return "The operating system refuses a file or a port.";
        case address_in_use: return "Another process listens at that address.";
        case connection_refused: return "Nobody listens at that address.";
        case connection_reset: return "The connection broke.";
        case connection_closed: return "The connection was closed before the answer came.";
        case cancelled: return "The caller has given up the request.";
        case timed_out: return "No final answer came in time.";
        case corrupt: return "Stored data does not match its checksum.";
        case data_foreign: return "The directory holds the data of another node or cluster.";
        case data_version_unknown: return "Another version of Quern has written this data.";
        case not_supported: return "This machine or this version cannot do that.";
        case queue_does_not_exist:
            return "No queue has that name in this account and region, or you may not know of it.";
        case queue_already_exists: return "A queue of that name exists, and its attributes differ.";
        case invalid_name: return "The name is empty, too long, or has a character that is not allowed.";
        case invalid_attribute: return "An attribute is out of range, or does not fit the kind of queue.";
        case invalid_argument: return "A value in the request is not allowed.";
        case message_too_large: return "Body and attributes together exceed the queue's maximum.";
        case batch_too_large: return "The request has too many entries or bytes.";
        case batch_empty: return "The request has no entries.";
        case queue_full: return "The queue holds as many messages or bytes as it may.";
        case over_limit: return "There are too many leased messages, queues, users or the like.";
        case receipt_invalid: return "This cluster has not given out that receipt for this queue.";
        case receipt_stale: return "The lease has ended, or the message is gone.";
        case insufficient_storage: return "The nodes lack disk space or memory for further messages of this user.";
        case session_expired: return "The cluster has forgotten whether it has done this request.";
        case queue_paused: return "Sends to the queue are paused.";
        case queue_changed: return "Somebody has changed the queue since you read it.";
        case unauthenticated: return "The access key is unknown, or the secret is wrong.";
        case access_denied: return "The user's grants or the queue's policy do not allow this.";
        case user_does_not_exist: return "No user has that name.";
        case user_already_exists: return "The name or the access key belongs to a user already.";
        case certificate_refused: return "One side does not trust the other's certificate.";
        case not_leader: return "The node does not lead the queue's group. Balancers handle this.";
        case stale_catalogue: return "A queue or a permission has changed meanwhile. Balancers handle this.";
        case needs_attributes: return "The group does not know the queue's record yet. Balancers handle this.";
        case unavailable: return "The group has no leader, since too few of its nodes reach each other.";
        case overloaded: return "The user has more under way than his share allows.";
        case deadline_exceeded: return "The request arrived after its deadline.";
        case outcome_unknown: return "The leader was lost while the request was under way.";
        case shutting_down: return "The balancer is stopping.";
        case group_does_not_exist: return "The node has no replica of that group. Balancers handle this.";
        case queue_moving: return "The queue is moving to another group. Balancers handle this.";
        case parts_changed: return "The queue has other parts than the client knows. The client library handles this.";
        case protocol_error: return "The other side has sent bytes that make no sense.";
        case protocol_version: return "The two sides have no version of the protocol in common.";
        case frame_too_large: return "The request is longer than the protocol allows.";
        case unsupported_operation: return "The server, or the cluster's level, does not know this operation.";
        case tls_mismatch: return "One side speaks TLS, and the other does not.";
    }
    return {};
}

std::string_view meaning_of(sqs::FaultKind kind) {
    using enum sqs::FaultKind;
    switch (kind) {
        case access_denied: return "The user's grants or the queue's policy do not allow this.";
        case batch_entry_ids_not_distinct: return "Two entries of a batch have the same Id.";
        case batch_request_too_long: return "The messages of a batch have more than 1 MiB together.";
        case empty_batch_request: return "The batch has no entries.";
        case incomplete_signature: return "The signature lacks a part, or does not cover Host and the action.";
        case internal_failure: return "The request may have been done. The SDK repeats it with the same invocation id.";
        case invalid_action: return "SQS has no such action, or not at this URL.";
        case invalid_attribute_name: return "This kind of queue has no such attribute.";
        case invalid_attribute_value: return "An attribute is out of range, or cannot be changed.";
        case invalid_batch_entry_id: return "An Id has 1 to 80 letters, digits, hyphens and underscores.";
        case invalid_message_contents: return "The body has characters that SQS does not allow; encode it.";
        case invalid_parameter_value: return "A parameter is not allowed; the message names it.";
        case malformed_query_string: return "The form or the query string cannot be decoded.";
        case missing_authentication_token: return "The request is not signed.";
        case missing_parameter: return "A required parameter is missing; the message names it.";
        case over_limit: return "The queue is full, or there is too much of something else.";
        case queue_does_not_exist:
            return "No queue has that name in this account and region, or you may not know of it.";
        case queue_name_exists: return "A queue of that name exists, and its attributes differ.";
        case receipt_handle_is_invalid: return "This cluster has not given out that handle for this queue.";
        case request_throttled: return "The user has more under way than his share allows.";
        case resource_not_found: return "The queue or the move task that was named does not exist.";
        case serialization: return "The body is not the JSON that the action needs.";
        case service_unavailable: return "Nothing was done, and the cause may pass. The header X-Quern-Error names it.";
        case signature_does_not_match:
            return "The key is unknown, the secret is wrong, or the clock is five minutes off.";
        case too_many_entries_in_batch_request: return "A batch has at most 10 entries.";
        case unknown_operation: return "The request names no action.";
        case unsupported_operation: return "SQS has this, and Quern has not.";
    }
    return {};
}

}  // namespace quern::cli
