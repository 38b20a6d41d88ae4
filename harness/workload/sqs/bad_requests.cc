#include "harness/workload/sqs/bad_requests.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/workload/sqs/encoding.h"
#include "system/base/assert.h"

namespace quern::harness::aws {

namespace {

// Repetitions may be nested, and the inner ones are expanded first.
std::string expanded(std::string_view pattern, const Session& session) {
    std::string text(pattern);
    if (const size_t at = text.find(":r:"); at != std::string::npos && !session.options.region.empty())
        text.replace(at + 1, 1, session.region);
    for (size_t at = 0; (at = text.find('$', at)) != std::string::npos; ++at) {
        if (text.compare(at, 2, "${") != 0) text.replace(at, 1, session.arn_of({}));
    }
    for (size_t begin = 0; (begin = text.rfind('<')) != std::string::npos;) {
        const size_t mark = text.find_first_of(":,", begin);
        const size_t end = text.find('>', mark);
        const std::string item = text.substr(mark + 1, end - mark - 1);
        const size_t counter = item.find('#');
        const int64_t count = to_integer(text.substr(begin + 1, mark - begin - 1)).value();
        std::string items;
        for (int64_t i = 0; i < count; ++i) {
            if (i > 0 && text[mark] == ',') items += ',';
            items.append(item, 0, counter);
            if (counter != std::string::npos) items.append(std::to_string(i)).append(item, counter + 1);
        }
        text.replace(begin, end + 1 - begin, items);
    }
    return text;
}

Node parameters_of(const BadRequest& bad, const Session& session) {
    Node parameters = from_json('{' + expanded(bad.parameters, session) + '}').value();
    for (Node& member : parameters.children) {
        for (Node& attribute : member.children) {
            if (member.name == "Attributes" && attribute.name.ends_with("Policy") && !attribute.is_scalar())
                attribute = {Node::Type::text, attribute.name, to_json(attribute)};
        }
    }
    return parameters;
}

class BadCall final : public ApiCall {
public:
    explicit BadCall(const BadRequest& bad) : bad_(bad) { request.action = bad.action; }

    void wrap_in_batch() {
        Node entry = std::move(request.parameters.add_text("Id", "only"));
        request.parameters = {};
        request.parameters.add(Node::Type::list, "Entries").children.push_back(std::move(entry));
        request.action += "Batch";
        is_batch_ = true;
    }

    // A missing queue is reported before a malformed receipt or batch entry.
    void use_real_queue() {
        request.queue = "q0";
        may_be_deleted_ = true;
    }

    void on_result(const Reader& result, SqsResult& into) override {
        ApiError error{200};
        if (is_batch_) {
            result.list("Successful", {});
            const std::vector<Reader> failed = result.list("Failed", "BatchResultErrorEntry");
            if (failed.size() == 1 && failed.front().text("Id") == "only") error = read_entry_error(failed.front());
        } else {
            into.details.violation.clear();  // the acceptance matters more than the form of the result
        }
        into.details.error = error.code;
        check(error, into);
    }

    bool on_error(const ApiError& error, SqsResult& into) override {
        // Whether a queue exists is for the cluster to say, and only to a user with a grant.
        const bool reaches_cluster = bad_.error == "NonExistentQueue" || bad_.error == "ResourceNotFoundException";
        if ((reaches_cluster && (error.native == ErrorCode::access_denied || error.status == 500)) ||
            (may_be_deleted_ && error.native == ErrorCode::queue_does_not_exist)) {
            into.response = fail(ErrorCode::invalid_argument, error.message);
        } else {
            check(error, into);
            if (is_batch_ && !reaches_cluster) note(into.details, "one invalid entry fails its whole batch");
        }
        return true;
    }

private:
    void check(const ApiError& error, SqsResult& into) const {
        into.response = fail(ErrorCode::invalid_argument, error.message);
        const std::string code = error.code.empty() ? std::to_string(error.status) : error.code;
        if (code.substr(code.rfind('.') + 1) == bad_.error) return;
        const bool is_refused = error.refuses_signature() || (error.code.empty() && error.status != 200);
        into.details.forgery_accepted = bad_.forgery != Forgery::none && !is_refused;
        note(into.details, fmt::format("{} {:.200}{}{} gets {} instead of {}", request.action, bad_.parameters,
                                       bad_.forgery == Forgery::none ? "" : ", forged ",
                                       percent_encoded(bad_.edit_to.substr(0, 60)), error.to_string(), bad_.error));
    }

    const BadRequest& bad_;
    bool is_batch_ = false;
    bool may_be_deleted_ = false;
};

}  // namespace

const BadRequest& choose_bad_request(bool json, Prng& random) {
    const std::span<const BadRequest> table = random.chance(1, 4) ? forged_requests() : invalid_requests();
    while (true) {
        const BadRequest& bad = table[random.below(table.size())];
        // Forgeries that a broken check would let through matter more than malformed ones.
        const bool is_rare = (bad.flags & BadRequest::large) != 0 || bad.forgery == Forgery::edited;
        if (bad.exists_in(json) && (!is_rare || random.chance(1, 4))) return bad;
    }
}

std::unique_ptr<ApiCall> make_bad_request(const BadRequest& bad, const Session& session, Style& style, Prng& random) {
    const auto has = [&bad](BadRequest::Flags flag) { return (bad.flags & flag) != 0; };
    auto call = std::make_unique<BadCall>(bad);
    ApiRequest& request = call->request;
    if (has(BadRequest::raw)) {
        request.raw_body = expanded(bad.parameters, session);
    } else {
        request.parameters = parameters_of(bad, session);
        if (!has(BadRequest::no_queue)) request.queue = has(BadRequest::fifo) ? "absent.fifo" : "absent";
    }
    if (has(BadRequest::sts)) request.service = "sts";
    const bool as_batch = has(BadRequest::entry) && !has(BadRequest::fifo) && random.chance(1, 3);
    if (as_batch) call->wrap_in_batch();
    if ((as_batch && bad.error != "NonExistentQueue") || bad.error == "ReceiptHandleIsInvalid") call->use_real_queue();
    // An action of the account is refused at the URL of a queue.
    if (bad.error == "InvalidAction") style.url = Style::Url::path;
    request.forgery = bad.forgery;
    request.edit = {std::string(bad.edit_from), expanded(bad.edit_to, session)};
    if (bad.forgery != Forgery::none) style = {.json = style.json, .presigned = has(BadRequest::presigned)};
    return call;
}

std::unique_ptr<ApiCall> make_unknown_action() {
    static constexpr BadRequest unknown{"NoSuchAction", "", "InvalidAction"};
    return std::make_unique<BadCall>(unknown);
}

}  // namespace quern::harness::aws
