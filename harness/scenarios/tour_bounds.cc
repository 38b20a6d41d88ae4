// The tour along the limits of docs/concepts/guarantees.md: what is at a limit is taken, and one more is refused. The numbers are
// written out, so that a wrong constant in the product shows.
#include "harness/scenarios/tours.h"

namespace quern::harness {

namespace {

std::map<std::string, std::string> tags_of(size_t count, size_t key_bytes, size_t value_bytes) {
    std::map<std::string, std::string> tags = {{std::string(key_bytes, 'k'), std::string(value_bytes, ' ')}};
    while (tags.size() < count) tags[std::to_string(tags.size())];
    return tags;
}

}  // namespace

void Tours::bounds() {
    const auto wrong = [this](wire::Operation operation, ErrorCode code) {
        if (random_.below(2) == 0) refused(std::move(operation), code);
    };
    const std::string longest = name_ + "AZaz09-_" + std::string(72 - name_.size(), 'x');
    for (const std::string& name : {longest + "x", name_ + "@", name_ + "/", std::string()}) {
        queue_ = name;
        wrong(wire::CreateQueueRequest{}, ErrorCode::invalid_name);
    }
    queue_ = longest;
    for (const std::string& name : {longest + "x", name_ + "/", std::string()})
        wrong(wire::CreateUserRequest{name, ""}, ErrorCode::invalid_name);
    wrong(wire::CreateUserRequest{name_, "12345678901"}, ErrorCode::invalid_argument);
    wrong(wire::CreateUserRequest{name_, "12345678901x"}, ErrorCode::invalid_argument);
    new_key(wire::CreateUserRequest{longest, "909090909090"});
    ask(wire::GrantRequest{longest, {metadata::Effect::allow, 1, longest}});
    for (const metadata::Grant& grant : {metadata::Grant{{}, 1, longest + "x"},
                                         {{}, 0, ""},
                                         {{}, 1, "$"},
                                         {{}, 1, "a*"},
                                         {{}, metadata::all_actions, "a"}}) {
        wrong(wire::GrantRequest{longest, grant}, ErrorCode::invalid_argument);
    }
    ask(wire::DeleteUserRequest{longest});

    for (const auto& tags :
         {tags_of(51, 1, 0), tags_of(1, 129, 0), tags_of(1, 0, 0), tags_of(1, 1, 257), {{"k", "\x1f"}}}) {
        wrong(wire::CreateQueueRequest{{}, tags}, ErrorCode::invalid_argument);
    }
    const wire::CreateQueueRequest creation{{.message_bytes_max = 1024}, tags_of(50, 128, 256)};
    expect(ask<wire::QueueResponse>(creation).record.tags == creation.tags, "a queue has other tags");
    for (const uint32_t count : {0u, 1001u}) wrong(wire::ListQueuesRequest{"", "", count}, ErrorCode::invalid_argument);
    for (const uint32_t count : {0u, 501u}) wrong(wire::ListUsersRequest{"", count}, ErrorCode::invalid_argument);
    ask<wire::ListQueuesResponse>(wire::ListQueuesRequest{"", "", 1000});
    ask<wire::ListUsersResponse>(wire::ListUsersRequest{"", 500});

    expect(!call(client_, wire::SendRequest{}, {ErrorCode::batch_empty}).index, "an empty send reaches the log");
    wrong(wire::DeleteRequest{}, ErrorCode::batch_empty);
    wrong(wire::ChangeVisibilityRequest{}, ErrorCode::batch_empty);
    wrong(wire::SendRequest{std::vector<queue::SendEntry>(1001)}, ErrorCode::batch_too_large);
    wrong(wire::DeleteRequest{std::vector<wire::ReceiptBytes>(1001)}, ErrorCode::batch_too_large);
    wrong(wire::ReceiveRequest{0, 0, -1}, ErrorCode::invalid_argument);
    wrong(wire::ReceiveRequest{1001, 0, -1}, ErrorCode::invalid_argument);
    wrong(wire::ReceiveRequest{1, 0, 12 * 3'600'000 + 1}, ErrorCode::invalid_argument);
    const std::string bytes(1025, 'x');
    std::vector<queue::SendEntry> entries(random_.below(4) == 0 ? 1000 : 2);
    entries[0].content = as_bytes(bytes);
    entries[1].content = as_bytes(bytes).first(1024);
    const auto results = ask<wire::SendResponse>(wire::SendRequest{entries}).results;
    expect(results.size() == entries.size() && results[0].error == ErrorCode::message_too_large &&
               results[0].limit == 1024 && results[0].actual == 1025 && results[1].error == ErrorCode::ok,
           "the largest message is refused, or a larger one is not refused with its size and the limit");
    ask<wire::ReceiveResponse>(wire::ReceiveRequest{1000, 0, 12 * 3'600'000});
    // A send that cannot have been done before needs no note in the log to be refused.
    ask<wire::QueueResponse>(wire::SetAttributesRequest{{.queue_messages_max = 1}, 2});
    const wire::Response full = call(client_, wire::SendRequest{{queue::SendEntry{}}}, {ErrorCode::ok});
    const auto* refusal = std::get_if<wire::SendResponse>(&full.body);
    expect(refusal != nullptr && refusal->results.at(0).error == ErrorCode::queue_full, "a full queue takes a message");
    expect(!may_converse() || !full.index, "a full queue refuses a first attempt by way of the log");
    ask<wire::QueueResponse>(wire::DeleteQueueRequest{});
}

}  // namespace quern::harness
