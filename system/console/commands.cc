#include "system/console/commands.h"

#include "system/base/telemetry/log.h"
#include "system/console/topic_sample.h"
#include "system/json/answers.h"
#include "system/json/topics.h"
#include "system/metadata/authorise.h"
#include "system/metadata/validate.h"

namespace quern::console {

namespace {

using json::Json;

// Reads the members of an object, and remembers the first that is wrong. One that is missing has its default.
class Arguments {
public:
    explicit Arguments(std::string_view text) {
        constexpr size_t members_max = 64;
        const auto keeps = [this](int depth, nlohmann::json::parse_event_t, nlohmann::json&) {
            return depth <= 2 && ++events_ <= 4 * members_max;
        };
        object_ = nlohmann::json::parse(text, keeps, false);
        if (!object_.is_object() || events_ > 4 * members_max) wrong = "the request";
    }
    bool has(const std::string& name) const { return object_.is_object() && object_.contains(name); }
    std::string text(const std::string& name) {
        if (has(name) && object_[name].is_string()) return object_[name].get<std::string>();
        if (has(name)) wrong = name;
        return {};
    }
    uint64_t number(const std::string& name, uint64_t most = INT64_MAX, uint64_t otherwise = 0) {
        if (has(name) && object_[name].is_number_unsigned() && object_[name].get<uint64_t>() <= most)
            return object_[name].get<uint64_t>();
        if (has(name)) wrong = name;
        return otherwise;
    }
    std::vector<std::string> texts(const std::string& name) {
        if (!has(name)) return {};
        const nlohmann::json& list = object_[name];
        if (list.is_array() && std::ranges::all_of(list, &nlohmann::json::is_string))
            return list.get<std::vector<std::string>>();
        wrong = name;
        return {};
    }
    NodeId node() { return NodeId(static_cast<uint32_t>(number("node", UINT32_MAX))); }
    Failure failure() const {
        return fail(Error(ErrorCode::invalid_argument, reason.empty() ? wrong + " is malformed" : reason));
    }

    std::string wrong;
    std::string reason;  // why it is wrong, if more can be said

private:
    nlohmann::json object_;
    size_t events_ = 0;
};

// Makes the answer from the response's body, if that is of the right kind.
template <typename Body, typename Write>
void asks(Command& command, wire::Operation operation, Write write) {
    command.request.operation = std::move(operation);
    command.write = [write](const wire::Response& response) {
        const Body* body = std::get_if<Body>(&response.body);
        return json::text_of(body != nullptr ? Json(write(*body, response)) : Json::object());
    };
}

void orders(Command& command, wire::Operation operation) {
    asks<wire::OkResponse>(command, std::move(operation), [](const auto&, const auto&) { return Json::object(); });
}

void show_queue(Arguments&, Command& command) {
    asks<wire::QueueStatusResponse>(command, wire::QueueStatusRequest{},
                                    [](const auto& status, const wire::Response& response) {
                                        Json queue = json::of_queue(status.record, &status);
                                        queue["index"] = response.index.value;
                                        queue.update(json::of_redrives(status.transfers.redrives));
                                        return queue;
                                    });
}

void list_queues(Arguments& given, Command& command) {
    wire::ListQueuesRequest list{given.text("prefix"), "", metadata::observed_queues_max};
    asks<wire::ListQueuesResponse>(command, std::move(list), [](const auto& page, const auto&) {
        return Json{{"queues", page.names}};
    });
}

// The version makes sure that nobody overwrites a change that he has not seen.
void set_queue(Arguments& given, Command& command) {
    wire::SetAttributesRequest set;
    set.expected = CatalogueVersion(given.number("version"));
    for (const metadata::AttributeInfo& info : metadata::attribute_table()) {
        const std::string name(info.name);
        if (!given.has(name)) continue;
        set.mask |= info.bit;
        metadata::set_attribute_value(set.attributes, info,
                                      static_cast<int64_t>(given.number(name, static_cast<uint64_t>(info.maximum))));
    }
    asks<wire::QueueResponse>(command, std::move(set),
                              [](const auto& done, const auto&) { return json::of_queue(done.record, nullptr); });
}

void purge_queue(Arguments&, Command& command) {
    asks<wire::PurgeResponse>(command, wire::PurgeRequest{}, [](const auto& done, const auto&) {
        return Json{{"purged", done.purged}};
    });
}

void send(Arguments& given, Command& command) {
    std::string content = given.text("body");
    const auto body_bytes = static_cast<uint32_t>(content.size());
    const std::string group = given.text("group");
    const std::string once = given.text("deduplication_id");
    if (std::max(group.size(), once.size()) > limits::label_id_bytes_max)
        return (void)(given.wrong = "the group or the id");
    const uint32_t label_bytes = queue::append_label({group, once}, content);
    command.body = Buffer::copy_of(content);
    wire::SendRequest one{{{command.body.span(), body_bytes, -1, label_bytes}}};
    asks<wire::SendResponse>(command, std::move(one), [](const auto& sent, const wire::Response& response) -> Json {
        const queue::SendResult result =
            sent.results.empty() ? queue::SendResult{ErrorCode::protocol_error, {}} : sent.results.front();
        if (result.error != ErrorCode::ok) return json::of_error(Error(result.error, "", result.limit, result.actual));
        return {{"id", queue::message_id_to_text({response.queue, result.seq})}};
    });
}

void peek(Arguments& given, Command& command) {
    constexpr size_t found_max = 1000;
    constexpr size_t listed_body_bytes_max = 256;
    command.request.queue = QueueId(given.number("part"));
    Search& search = command.search;
    search.text = given.text("text");
    search.found_max = std::max<size_t>(given.number("max", found_max, 50), 1);
    search.body_bytes_max = given.number("whole", 1) != 0 ? SIZE_MAX : listed_body_bytes_max;
    if (given.has("state")) search.state = static_cast<queue::MessageState>(given.number("state", 2));
    if (search.text.size() > listed_body_bytes_max) given.wrong = "text";
    const bool takes_all = !search.state && search.text.empty();
    command.request.operation = wire::PeekRequest{MessageSeq(given.number("from")),
                                                  static_cast<uint32_t>(takes_all ? search.found_max : found_max),
                                                  QueueId(given.number("from_part"))};
}

void explain(Arguments& given, Command& command) {
    command.request.queue = QueueId(given.number("part"));
    asks<wire::ExplainResponse>(command, wire::ExplainRequest{MessageSeq(given.number("number"))},
                                [](const auto& answer, const auto&) { return json::of_findings(answer.findings); });
}

void start_redrive(Arguments& given, Command& command) {
    queue::StartRedrive start{
        given.text("to"), static_cast<uint32_t>(given.number("rate", UINT32_MAX)), {given.text("from")}};
    if (given.has("error")) start.choice.error = given.text("error");
    orders(command, wire::StartRedriveRequest{std::move(start)});
}

void cancel_redrive(Arguments& given, Command& command) {
    orders(command, wire::CancelRedriveRequest{given.number("id")});
}

// The name may begin with an account.
void name_topic(Arguments& given, Command& command) {
    std::string name = given.text("topic");
    command.request.queue_name = name.insert(name.rfind(':') + 1, 1, metadata::topic_mark);
    command.request.is_topic = true;
}

void list_topics(Arguments& given, Command& command) {
    const std::string after = given.text("after");
    wire::ListQueuesRequest list{metadata::topic_mark + given.text("prefix"),
                                 after.empty() ? "" : metadata::topic_mark + after, metadata::observed_queues_max};
    command.request.is_topic = true;
    asks<wire::ListQueuesResponse>(command, std::move(list), [](const auto& page, const auto&) {
        Json names = Json::array();
        for (const std::string& name : page.names) names.push_back(metadata::without_topic_mark(name));
        return Json{{"topics", std::move(names)}, {"more", page.more}};
    });
}

void show_topic(Arguments& given, Command& command) {
    name_topic(given, command);
    asks<wire::QueueStatusResponse>(command, wire::QueueStatusRequest{}, [](const auto& status, const auto&) {
        return json::of_topic(status.record, &status);
    });
}

// The sample's attributes come as three lists of equal length.
void match_topic(Arguments& given, Command& command) {
    name_topic(given, command);
    const std::vector<std::string> names = given.texts("names");
    const std::vector<std::string> types = given.texts("types");
    const std::vector<std::string> values = given.texts("values");
    if (types.size() != names.size() || values.size() != names.size())
        return (void)(given.wrong = "the attribute list");
    wire::AttributeList attributes;
    for (size_t i = 0; i < names.size(); ++i) attributes.push_back({names[i], types[i], values[i]});
    Result<TopicSample> sample = make_topic_sample(given.text("body"), std::move(attributes));
    if (!sample) {
        given.wrong = "an attribute";
        given.reason = sample.error().detail;
        return;
    }
    asks<wire::QueueStatusResponse>(command, wire::QueueStatusRequest{},
                                    [sample = std::move(*sample)](const auto& status, const auto&) {
                                        return match_topic_sample(status.record, sample);
                                    });
}

void list_users(Arguments& given, Command& command) {
    asks<wire::ListUsersResponse>(command, wire::ListUsersRequest{given.text("after")},
                                  [](const auto& page, const auto&) {
                                      Json users = json::of_users(page);
                                      users["more"] = page.more;
                                      return users;
                                  });
}

void create_user(Arguments& given, Command& command) {
    const std::string name = given.text("user");
    asks<wire::CreateUserResponse>(
        command, wire::CreateUserRequest{name, ""},
        [name](const auto& created, const auto&) { return json::of_new_key(name, created); });
}

// `actions` are names with a space between them.
template <bool revokes>
void grant(Arguments& given, Command& command) {
    metadata::Grant what{given.number("deny", 1) != 0 ? metadata::Effect::deny : metadata::Effect::allow, 0,
                         given.text("queue_prefix")};
    const std::string names = given.text("actions");
    for (size_t begin = 0, end = 0; begin < names.size(); begin = end + 1) {
        end = std::min(names.find(' ', begin), names.size());
        const metadata::Action action = metadata::action_from(names.substr(begin, end - begin));
        action == metadata::Action::count ? (void)(given.wrong = "actions")
                                          : (void)(what.actions |= metadata::action_bit(action));
    }
    orders(command, wire::GrantRequest{given.text("user"), std::move(what), revokes});
}

template <metadata::NodeStateKind state>
void set_node(Arguments& given, Command& command) {
    orders(command, wire::SetNodeStateRequest{{given.node(), state}});
}

void transfer_leader(Arguments& given, Command& command) {
    orders(command, wire::TransferLeaderRequest{GroupId(static_cast<uint32_t>(given.number("group", UINT32_MAX))),
                                                given.node()});
}

constexpr std::pair<std::string_view, void (*)(Arguments&, Command&)> commands[] = {
    {"queue/show", show_queue},
    {"queue/list", list_queues},
    {"queue/set", set_queue},
    {"queue/purge", purge_queue},
    {"send", send},
    {"peek", peek},
    {"explain", explain},
    {"redrive/start", start_redrive},
    {"redrive/cancel", cancel_redrive},
    {"topic/list", list_topics},
    {"topic/show", show_topic},
    {"topic/match", match_topic},
    {"user/list", list_users},
    {"user/create", create_user},
    {"user/grant", grant<false>},
    {"user/revoke", grant<true>},
    {"cluster/drain", set_node<metadata::NodeStateKind::draining>},
    {"cluster/undrain", set_node<metadata::NodeStateKind::active>},
    {"cluster/remove", set_node<metadata::NodeStateKind::removed>},
    {"cluster/transfer-leader", transfer_leader},
};

}  // namespace

Result<Command> parse_command(std::string_view name, std::string_view arguments) {
    for (const auto& [known, read] : commands) {
        if (known != name) continue;
        Arguments given(arguments);
        Command command;
        command.request.queue_name = given.text("queue");
        read(given, command);
        if (!given.wrong.empty()) return given.failure();
        return command;
    }
    return fail(ErrorCode::not_found, "unknown command " + printable(name));
}

Result<SignIn> parse_sign_in(std::string_view arguments) {
    constexpr size_t sign_in_bytes_max = 1024;
    Arguments given(arguments.size() <= sign_in_bytes_max ? arguments : "");
    SignIn asked{given.text("key"), given.text("secret"), given.text("link")};
    if (!given.wrong.empty()) return given.failure();
    return asked;
}

}  // namespace quern::console
