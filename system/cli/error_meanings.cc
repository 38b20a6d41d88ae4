#include "system/cli/error_meanings.h"

namespace quern::cli {

std::string_view meaning_of(ErrorCode code) {
    using enum ErrorCode;
    switch (code) {
        case ok: return "The request succeeded.";
        case io_failed: return "A disk read, write or sync failed.";
        case no_space: return "A disk is full.";
        case not_found: return "A file, dead-letter queue or other named resource does not exist.";
        case already_exists: return "The resource to be created already exists.";
        case permission_denied: return "The operating system denied access to a file or port.";
        case address_in_use: return "Another process is listening on that address.";
        case connection_refused: return "Nothing is listening on that address.";
        case connection_reset: return "The connection broke.";
        case connection_closed: return "The connection was closed before the response arrived.";
        case cancelled: return "The caller cancelled the request.";
        case timed_out: return "No final response arrived in time.";
        case corrupt: return "Stored data does not match its checksum.";
        case data_foreign: return "The directory holds the data of another node or cluster.";
        case data_version_unknown: return "The data was written by another version of Quern.";
        case not_supported: return "The operation is not supported on this machine or by this version.";
        case queue_does_not_exist:
            return "No queue or topic has that name in this account and region, or you are not allowed to see it.";
        case queue_already_exists: return "A queue or topic with that name already exists with different attributes.";
        case invalid_name: return "The name is empty, too long, or has a character that is not allowed.";
        case invalid_attribute: return "An attribute is out of range or does not apply to this type of queue.";
        case invalid_argument: return "A value in the request is not allowed.";
        case message_too_large: return "Body and attributes together exceed the queue's maximum.";
        case batch_too_large: return "The request has too many entries or bytes.";
        case batch_empty: return "The request has no entries.";
        case queue_full: return "The queue, or the topic's backlog, has reached its message or byte limit.";
        case over_limit: return "A limit on leased messages, queues, users or another resource was reached.";
        case receipt_invalid: return "This cluster did not issue that receipt for this queue.";
        case receipt_stale: return "The lease has expired, or the message is gone.";
        case insufficient_storage:
            return "The nodes do not have enough disk space or memory for more messages from this user.";
        case session_expired: return "The cluster no longer knows whether it applied this request.";
        case queue_paused: return "Sends to the queue, or publishes to the topic, are paused.";
        case queue_changed: return "The queue was changed after you read it.";
        case unauthenticated: return "The access key is unknown, or the secret is wrong.";
        case access_denied: return "The user's grants or the queue's policy do not allow this.";
        case user_does_not_exist: return "No user has that name.";
        case user_already_exists: return "The name or access key already belongs to a user.";
        case certificate_refused: return "One side does not trust the other's certificate.";
        case not_leader: return "The node is not the leader of the queue's group. Balancers handle this.";
        case stale_catalogue: return "A queue or permission changed during the request. Balancers handle this.";
        case needs_attributes: return "The group does not have the queue's record yet. Balancers handle this.";
        case unavailable:
            return "The group has no leader because too few of its nodes can reach each other. If most of their disks "
                   "are lost, see docs/operating/recovery.md.";
        case overloaded: return "A request, memory or rate limit was reached. Retry with backoff.";
        case deadline_exceeded: return "The request arrived after its deadline.";
        case outcome_unknown: return "The leader or its response was lost while the request was in flight.";
        case shutting_down: return "The balancer is stopping.";
        case group_does_not_exist: return "The node has no replica of that group. Balancers handle this.";
        case queue_moving: return "The queue is moving to another group. Balancers handle this.";
        case parts_changed:
            return "The client's list of the queue's partitions is out of date. The client library handles this.";
        case protocol_error: return "The peer sent malformed data.";
        case protocol_version: return "The two sides have no protocol version in common.";
        case frame_too_large: return "The request is larger than the protocol allows.";
        case unsupported_operation:
            return "The server, or the cluster's feature level, does not support this operation.";
        case tls_mismatch: return "One side uses TLS and the other does not.";
    }
    return {};
}

std::string_view meaning_of(sqs::FaultKind kind) {
    using enum sqs::FaultKind;
    switch (kind) {
        case access_denied: return "The user's grants or the queue's policy do not allow this.";
        case batch_entry_ids_not_distinct: return "Two entries of a batch have the same Id.";
        case batch_request_too_long: return "The messages in a batch total more than 1 MiB.";
        case empty_batch_request: return "The batch has no entries.";
        case incomplete_signature: return "The signature is incomplete, or does not cover Host and the action.";
        case internal_failure:
            return "The request may have been applied. The SDK retries it with the same invocation id.";
        case invalid_action: return "SQS has no such action, or not at this URL.";
        case invalid_attribute_name: return "This type of queue has no such attribute.";
        case invalid_attribute_value: return "An attribute is out of range, or cannot be changed.";
        case invalid_batch_entry_id: return "An Id must be 1 to 80 letters, digits, hyphens and underscores.";
        case invalid_message_contents: return "The body has characters that SQS does not allow; encode it.";
        case invalid_parameter_value: return "A parameter is not allowed; the message names it.";
        case malformed_query_string: return "The form or the query string cannot be decoded.";
        case missing_authentication_token: return "The request is not signed.";
        case missing_parameter: return "A required parameter is missing; the message names it.";
        case over_limit: return "The queue is full, or another limit was reached.";
        case queue_deleted_recently: return "The queue was deleted during this CreateQueue call. Call it again.";
        case queue_does_not_exist:
            return "No queue has that name in this account and region, or you are not allowed to see it.";
        case queue_name_exists: return "A queue with that name already exists with different attributes.";
        case receipt_handle_is_invalid: return "This cluster did not issue that receipt handle for this queue.";
        case request_throttled: return "A request, memory or rate limit was reached. Retry with backoff.";
        case resource_not_found: return "The specified queue or move task does not exist.";
        case serialization: return "The body is not valid JSON for this action.";
        case service_unavailable:
            return "This attempt was not applied, and the cause may be temporary. See the X-Quern-Error header.";
        case signature_does_not_match:
            return "The key is unknown, the secret is wrong, or the clock is more than five minutes off.";
        case too_many_entries_in_batch_request: return "A batch can have at most 10 entries.";
        case unknown_operation: return "The request does not specify an action.";
        case unsupported_operation: return "Quern does not support this SQS feature.";
    }
    return {};
}

}  // namespace quern::cli
