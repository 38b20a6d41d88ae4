#include "harness/workload/door_client.h"

#include <fmt/format.h>

namespace quern::harness {

namespace {

constexpr int door_attempts_max = 4;

// Returns the first value of this name, in JSON or XML.
std::string_view field_of(std::string_view body, std::string_view name) {
    const bool json = body.starts_with('{');
    const std::string before = json ? fmt::format("\"{}\":\"", name) : fmt::format("<{}>", name);
    const size_t at = body.find(before);
    if (at == std::string_view::npos) return {};
    body.remove_prefix(at + before.size());
    return body.substr(0, body.find(json ? '"' : '<'));
}

}  // namespace

DoorClient::DoorClient(Env& env, Options options, uint64_t seed, MessageLedger& ledger, MessageLedger::Found& found)
    : env_(env), options_(std::move(options)), random_(seed), ledger_(ledger), found_(found), timer_(env.timers) {}

void DoorClient::stop() {
    hang_up();
    timer_.cancel();
}

// --- what it asks

void DoorClient::pause() {
    timer_.start(env_.clock.now() + Duration::milliseconds(static_cast<int64_t>(1 + random_.below(800))), [this] {
        while (!lost_.empty() && lost_.begin()->first <= env_.clock.now()) {
            calls_.push_back(std::move(lost_.extract(lost_.begin()).mapped()));
        }
        if (calls_.empty()) act();
        attempt();
    });
}

void DoorClient::act() {
    const uint64_t kind = random_.below(10);
    if (kind < 5) {
        for (uint64_t count = 1 + random_.below(3); count > 0; --count) {
            ledger_.offer(add_send().body, options_.repeats_invocation_ids);
        }
    } else if (kind < 8) {
        SqsRequest& receive = add_call("ReceiveMessage").request;
        receive.parameters.emplace_back("WaitTimeSeconds", std::to_string(random_.below(2)));
        receive.parameters.emplace_back("VisibilityTimeout", "2");
    } else {
        add_forgery();
    }
}

DoorClient::Call& DoorClient::add_call(const char* action) {
    return calls_.emplace_back(Call{{.action = action,
                                     .parameters = {{"QueueUrl", queue}},
                                     .invocation = std::to_string(++last_call_),
                                     .json = random_.chance(2, 3),
                                     .chunked = random_.chance(1, 4),
                                     .expects_continue = random_.chance(1, 8),
                                     .key_id = options_.key_id,
                                     .secret = options_.secret,
                                     .traced = random_.chance(1, 2)}});
}

DoorClient::Call& DoorClient::add_send() {
    Call& call = add_call("SendMessage");
    call.body = fmt::format("{} {}{} {}", queue, MessageLedger::mark, last_call_,
                            std::string(random_.chance(1, 8) ? random_.below(5000) : 0, 'x'));
    if (random_.chance(1, 30)) call.body.resize(message_bytes_max, 'x');
    call.request.parameters.emplace_back("MessageBody", call.body);
    return call;
}

// The ledger is not told of these bodies, so it reports each that is found.
void DoorClient::add_forgery() {
    Call& call = add_send();
    call.request.json = true;
    call.request.chunked = false;
    SqsRequest request = signed_now(call.request);
    const uint64_t kind = random_.below(6);
    if (kind == 0) request.secret += 'x';
    if (kind == 1) request.time.ms /= 2;
    if (kind == 2) request.signs_target = false;
    if (kind == 3) request = {"GetCallerIdentity", {}, "1", false, false, false, "nobody", "", request.time};
    call.forgery = request.text();
    if (kind == 4) call.forgery[call.forgery.rfind(MessageLedger::mark) + 1] = 'y';
    if (kind != 5) return;
    // A proxy that goes by the length sees one request here, and one that goes by the chunks sees two.
    call.forgery = fmt::format(
        "POST / HTTP/1.1\r\nHost: door\r\nContent-Length: {}\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n{}",
        call.forgery.size() + 5, call.forgery);
}

SqsRequest DoorClient::signed_now(SqsRequest request) const {
    request.time = ClusterTime{std::max<int64_t>(0, env_.clock.wall().earliest.ns / 1'000'000)};
    return request;
}

// --- its connection

void DoorClient::attempt() {
    // Some SDKs are so impatient that their first attempt is still under way during the second.
    const Duration patience =
        random_.chance(1, 6) ? Duration::microseconds(static_cast<int64_t>(random_.below(5000))) : Duration::seconds(4);
    timer_.start(env_.clock.now() + patience, [this] { give_up_attempt(); });
    if (connection_ != nullptr) return write();
    env_.network.connect(options_.doors[random_.below(options_.doors.size())],
                         of_connection_->wrap([this](Result<std::unique_ptr<Connection>> made) {
                             if (!made) return give_up_attempt();
                             connection_ = std::move(*made);
                             corrupted_before_ = options_.corrupted();
                             read();
                             write();
                         }));
}

void DoorClient::write() {
    if (writing_) return give_up_attempt();
    std::string bytes;
    for (; written_ < calls_.size(); ++written_) {
        const Call& call = calls_[written_];
        bytes += call.forgery.empty() ? signed_now(call.request).text() : call.forgery;
    }
    writing_ = true;
    connection_->write(Buffer::copy_of(bytes), of_connection_->wrap([this](Result<void>) { writing_ = false; }));
}

void DoorClient::read() {
    connection_->read(space_, of_connection_->wrap([this](Result<size_t> size) {
        if (!size || *size == 0 || options_.corrupted() != corrupted_before_) return give_up_attempt();
        received_ += as_text(std::span(space_).first(*size));
        take_answers();
        if (connection_ != nullptr) read();
    }));
}

void DoorClient::hang_up() {
    of_connection_ = std::make_unique<LifeGuard>();
    connection_.reset();
    received_.clear();
    written_ = 0;
    writing_ = false;
}

void DoorClient::give_up_attempt() {
    hang_up();
    for (Call& call : calls_) {
        ++call.request.attempt;
        if (!options_.repeats_invocation_ids) call.request.invocation += '+';
    }
    std::erase_if(calls_, [](const Call& call) { return call.request.attempt > door_attempts_max; });
    pause();
}

// --- what it hears

void DoorClient::take_answers() {
    constexpr std::string_view length = "Content-Length: ";
    for (size_t end = 0; (end = received_.find("\r\n\r\n")) != std::string::npos;) {
        const int status = received_.starts_with("HTTP/1.1 ") ? std::atoi(received_.c_str() + 9) : 0;
        const size_t length_at = received_.find(length);
        const size_t size =
            length_at < end ? std::strtoul(received_.c_str() + length_at + length.size(), nullptr, 10) : 0;
        if (received_.size() - (end + 4) < size) return;
        const std::string body = received_.substr(end + 4, size);
        received_.erase(0, end + 4 + size);
        if (status == 100) continue;
        if (written_ == 0 || (status != 200 && calls_.front().forgery.empty())) return give_up_attempt();
        const Call call = std::move(calls_.front());
        calls_.pop_front();
        --written_;
        take(call, status, body);
        if (written_ == 0) pause();
    }
}

void DoorClient::take(const Call& call, int status, std::string_view body) {
    if (!call.forgery.empty()) {
        // An unknown key gets as far as the action only if its signature has passed.
        if (status == 200 || field_of(body, "Code") == "InvalidAction") {
            found_("Q19", "the door has accepted a forged request: " + call.forgery.substr(0, 400));
        }
    } else if (call.request.action == "SendMessage") {
        ledger_.acknowledge(call.body);
        ledger_.identify(call.body, field_of(body, "MessageId"));
        if (!options_.repeats_invocation_ids || call.request.attempt > 1 || !random_.chance(1, 4)) return;
        const auto wait_ms = static_cast<int64_t>(random_.below(random_.chance(1, 2) ? 5'000 : 40'000));
        ++lost_.emplace(env_.clock.now() + Duration::milliseconds(wait_ms), call)->second.request.attempt;
    } else if (const std::string_view message = field_of(body, "Body"); !message.empty()) {
        ++messages_received_;
        ledger_.identify(message, field_of(body, "MessageId"));
        if (random_.chance(1, 3)) return;
        ledger_.may_be_deleted(message);
        add_call("DeleteMessage").request.parameters.emplace_back("ReceiptHandle", field_of(body, "ReceiptHandle"));
    }
}

}  // namespace quern::harness
