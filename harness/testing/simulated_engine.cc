#include "harness/testing/simulated_engine.h"

#include <fmt/format.h>

#include "system/client/topics.h"

namespace quern::testing {

namespace {

// Keeps a loop of polls that do not wait from taking minutes of CPU time to outlast one lease.
constexpr Duration shortest_empty_poll = Duration::milliseconds(20);

std::string group_of(const client::OutgoingMessage& message) {
    return std::string(queue::decode_label(message.content.span(), message.label_bytes).value_or(queue::Label{}).group);
}

// `target` is a queue, or a topic with its mark.
consumer::EventKind sending_kind(const std::string& target) {
    return client::names_topic(target) ? consumer::EventKind::publish : consumer::EventKind::send;
}

std::string sending_text(const consumer::Event& event) {
    return (event.kind == consumer::EventKind::publish ? "publishes " : "sends ") + names_text(event.entries);
}

consumer::Event poll_of(const std::string& queue) {
    return {.kind = consumer::EventKind::receive, .entries = {{{queue, 0}, 0}}};
}

}  // namespace

SimulatedEngine::SimulatedEngine(LoopState& loop, Options options)
    : simulation_(*Simulation::current()), loop_(loop), life_(loop.life) {
    const Unmanaged unmanaged;
    engine_ = std::make_unique<sdk::Engine>(loop.host.machine->env(), std::move(options));
}

SimulatedEngine::~SimulatedEngine() {
    const Unmanaged unmanaged;
    guard_.reset();
    engine_.reset();
}

// --- between the client's thread and the simulator ------------------------------------------------------

template <typename T>
SimulatedEngine::Done<T> SimulatedEngine::relay(Done<T> done) {
    callbacks_[++last_number_] = std::make_shared<Done<T>>(std::move(done));
    ++loop_.host.calls;
    return guard_->wrap([this, number = last_number_](Result<T> result) {
        loop_.post([this, number, result = std::move(result)]() mutable {
            --loop_.host.calls;
            const auto callback = std::static_pointer_cast<Done<T>>(callbacks_.extract(number).mapped());
            (*callback)(std::move(result));
        });
    });
}

template <typename Step>
void SimulatedEngine::step(Step step) {
    simulation_.workers.post(life_, guard_->wrap(std::move(step)));
}

template <typename Next>
void SimulatedEngine::at(const consumer::Event& event, Next next) {
    simulation_.faults.at(life_, event, guard_->wrap(std::move(next)));
}

template <typename T, typename Issue>
void SimulatedEngine::change(const consumer::Event& event, std::string verb, Done<T> done, Issue issue) {
    auto respond = [this, event = event, verb = std::move(verb),
                    done = relay(std::move(done))](Result<T> result) mutable {
        if (!result && result.error().detail == injected_detail) return done(std::move(result));
        step([this, event, verb, done = std::move(done), result = std::move(result)]() mutable {
            const std::string failure = result ? "" : fmt::format(", which fails: {}", error_name(result.error().code));
            if (life_.worker != 0)
                simulation_.timeline.add(life_.worker, consumer::EntryKind::call, verb + failure, event.entries);
            if (!result) return done(std::move(result));
            if (event.kind == consumer::EventKind::remove) simulation_.note_progress();
            event.phase = consumer::Phase::after;
            at(event, [done = std::move(done), result = std::move(result)](std::optional<Injected> injected) mutable {
                injected ? done(fail(std::move(injected->error))) : done(std::move(result));
            });
        });
    };
    step([this, event, issue = std::move(issue), respond = Done<T>(std::move(respond))]() mutable {
        at(event, [issue = std::move(issue), respond = std::move(respond)](
                      const std::optional<Injected>& injected) mutable { issue(injected, std::move(respond)); });
    });
}

void SimulatedEngine::ask(const std::string& queue, QueueId part, wire::Operation operation,
                          Done<wire::Response> done) {
    Done<wire::Response> relayed = relay(std::move(done));
    const Unmanaged unmanaged;
    engine_->ask(queue, part, std::move(operation), std::move(relayed));
}

void SimulatedEngine::ask(wire::Request request, Done<wire::Response> done) {
    Done<wire::Response> relayed = relay(std::move(done));
    const Unmanaged unmanaged;
    engine_->ask(std::move(request), std::move(relayed));
}

// --- sending --------------------------------------------------------------------------------------------

consumer::EventEntry SimulatedEngine::name_outgoing(const std::string& queue, const client::OutgoingMessage& message) {
    const std::string_view body = message.content.text().substr(0, message.body_bytes);
    simulation_.timeline.hash(body);
    const std::string target = client::shown_name(queue);
    if (life_.worker == 0) return {{target, 0}, 0};
    const consumer::MessageName name = simulation_.names.next_other(target);
    if (!client::names_topic(queue)) simulation_.names.expect(name, body);
    simulation_.note_send(Duration::milliseconds(message.delay_ms));
    return {name, 0};
}

void SimulatedEngine::send(const std::string& queue, client::OutgoingMessage message, Done<queue::MessageId> done) {
    const consumer::Event event{.kind = sending_kind(queue), .entries = {name_outgoing(queue, message)}};
    auto issue = [this, queue, message = std::move(message)](const std::optional<Injected>& injected,
                                                             Done<queue::MessageId> respond) mutable {
        const std::pair group(queue, group_of(message));
        if (failed_groups_.contains(group)) return respond(fail(failed_groups_.at(group)));
        if (!injected) return engine_->send(queue, std::move(message), std::move(respond));
        if (queue.ends_with(".fifo")) {
            failed_groups_.emplace(group, injected->error);
            loop_.post([this, group] { step([this, group] { failed_groups_.erase(group); }); });
        }
        respond(fail(injected->error));
    };
    change(event, sending_text(event), std::move(done), std::move(issue));
}

void SimulatedEngine::send_batch(const std::string& queue, std::vector<client::OutgoingMessage> messages,
                                 Done<BatchSent> done) {
    consumer::Event event{.kind = sending_kind(queue), .batch = true};
    for (const client::OutgoingMessage& message : messages) event.entries.push_back(name_outgoing(queue, message));
    auto issue = [this, queue, messages = std::move(messages)](const std::optional<Injected>& injected,
                                                               Done<BatchSent> respond) mutable {
        if (!injected) return engine_->send_batch(queue, std::move(messages), std::move(respond));
        send_part(queue, std::move(messages), *injected, std::move(respond));
    };
    change(event, sending_text(event), std::move(done), std::move(issue));
}

// Sends the entries that the fault spares. In a FIFO queue, the later ones of the same group fail too.
void SimulatedEngine::send_part(const std::string& queue, std::vector<client::OutgoingMessage> messages,
                                const Injected& injected, Done<BatchSent> done) {
    if (!injected.entry) return done(fail(injected.error));
    const size_t first = *injected.entry;
    const std::string group = group_of(messages[first]);
    std::vector<size_t> refused;
    std::vector<client::OutgoingMessage> spared;
    for (size_t i = 0; i < messages.size(); ++i) {
        const bool fails = i == first || (i > first && queue.ends_with(".fifo") && group_of(messages[i]) == group);
        fails ? refused.push_back(i) : spared.push_back(std::move(messages[i]));
    }
    if (spared.empty()) return done(fail(injected.error));
    auto merge = [refused, code = injected.error.code, done = std::move(done)](Result<BatchSent> sent) mutable {
        for (size_t i = 0; sent && i < refused.size(); ++i) {
            sent->results.insert(sent->results.begin() + static_cast<ptrdiff_t>(refused[i]),
                                 queue::SendResult{code, {}});
        }
        done(std::move(sent));
    };
    engine_->send_batch(queue, std::move(spared), std::move(merge));
}

// --- receiving ------------------------------------------------------------------------------------------

void SimulatedEngine::deliver(const std::string& queue, const std::vector<wire::ReceivedMessage>& messages,
                              Callback<void(std::optional<Error>)> next) {
    consumer::Event event{.kind = consumer::EventKind::receive, .phase = consumer::Phase::after};
    std::vector<sdk::Delivery> deliveries;
    for (const wire::ReceivedMessage& message : messages) {
        event.entries.push_back(simulation_.names.delivered(queue, message));
        deliveries.push_back({queue, message.seq, message.receipt});
    }
    if (life_.worker != 0) {
        const std::string text = "receives " + names_text(event.entries, true);
        simulation_.timeline.add(life_.worker, consumer::EntryKind::call, text, event.entries);
    }
    for (const consumer::EventEntry& entry : event.entries) simulation_.note_delivery(life_, entry);
    at(event, [this, deliveries, next = std::move(next)](std::optional<Injected> injected) mutable {
        if (!injected) return next(std::nullopt);
        for (const sdk::Delivery& delivery : deliveries) let_go(delivery);
        next(std::move(injected->error));
    });
}

void SimulatedEngine::receive(const std::string& queue, wire::ReceiveRequest request, Done<Received> done) {
    Done<Received> respond = [this, queue, earliest = simulation_.world.now() + shortest_empty_poll,
                              done = relay(std::move(done))](Result<Received> received) mutable {
        if (!received || received->messages.empty()) {
            return schedule(
                simulation_.world, std::max(earliest - simulation_.world.now(), Duration::zero()),
                [done = std::move(done), received = std::move(received)]() mutable { done(std::move(received)); });
        }
        step([this, queue, done = std::move(done), received = std::move(*received)]() mutable {
            deliver(queue, received.messages, [done = std::move(done), received](std::optional<Error> error) mutable {
                error ? done(fail(std::move(*error))) : done(std::move(received));
            });
        });
    };
    step([this, queue, request = std::move(request), respond = std::move(respond)]() mutable {
        simulation_.note_poll(life_, queue);
        at(poll_of(queue), [this, queue, request,
                            respond = std::move(respond)](std::optional<Injected> injected) mutable {
            injected ? respond(fail(std::move(injected->error))) : engine_->receive(queue, request, std::move(respond));
        });
    });
}

Result<void> SimulatedEngine::subscribe(client::SubscriptionOptions options, client::Subscription::Handler handler) {
    const std::string queue = options.queue;
    const uint64_t number = ++last_number_;
    const auto arrived = [this, queue, number](Result<wire::ReceivedMessage> pushed) {
        step([this, queue, number, pushed = std::move(pushed)] {
            if (!pushed) return push(queue, number, pushed);
            deliver(queue, {*pushed}, [this, queue, number, pushed](std::optional<Error> error) {
                error ? push(queue, number, fail(std::move(*error))) : push(queue, number, pushed);
            });
        });
    };
    {
        const Unmanaged unmanaged;
        if (Result<void> begun = engine_->subscribe(std::move(options), arrived); !begun) return begun;
    }
    subscribers_[queue] = {number, std::make_shared<client::Subscription::Handler>(std::move(handler))};
    ++loop_.host.subscriptions;
    // The subscription polls by itself, so its start stands for all its polls.
    step([this, queue, number] {
        simulation_.note_poll(life_, queue);
        at(poll_of(queue), [this, queue, number](std::optional<Injected> injected) {
            if (injected) push(queue, number, fail(std::move(injected->error)));
        });
    });
    return {};
}

void SimulatedEngine::push(const std::string& queue, uint64_t subscription, Result<wire::ReceivedMessage> pushed) {
    loop_.post([this, queue, subscription, pushed = std::move(pushed)]() mutable {
        const auto found = subscribers_.find(queue);
        if (found == subscribers_.end() || found->second.number != subscription) {
            if (pushed) let_go({queue, pushed->seq, pushed->receipt});
            return;
        }
        const auto handler = found->second.handler;
        (*handler)(std::move(pushed));
    });
}

void SimulatedEngine::unsubscribe(const std::string& queue, Done<void> done) {
    loop_.host.subscriptions -= static_cast<uint32_t>(subscribers_.erase(queue));
    Done<void> relayed = relay(std::move(done));
    const Unmanaged unmanaged;
    engine_->unsubscribe(queue, std::move(relayed));
}

// --- settling -------------------------------------------------------------------------------------------

void SimulatedEngine::let_go(const sdk::Delivery& delivery) {
    const Unmanaged unmanaged;
    simulation_.note_release(life_, simulation_.names.of_receipt(delivery.queue, delivery.receipt));
    engine_->let_go(delivery);
}

void SimulatedEngine::finish(const sdk::Delivery& delivery, Done<void> done) {
    const consumer::EventEntry entry = simulation_.names.of_receipt(delivery.queue, delivery.receipt);
    auto issue = [this, delivery, entry](const std::optional<Injected>& injected, Done<void> respond) {
        simulation_.note_release(life_, entry);
        if (!injected) return engine_->finish(delivery, std::move(respond));
        engine_->let_go(delivery, true);
        respond(fail(injected->error));
    };
    change({.kind = consumer::EventKind::remove, .entries = {entry}}, "deletes " + names_text({entry}), std::move(done),
           std::move(issue));
}

void SimulatedEngine::change_lease(const sdk::Delivery& delivery, int64_t lease_ms, const std::string& error,
                                   Done<void> done) {
    const consumer::EventEntry entry = simulation_.names.of_receipt(delivery.queue, delivery.receipt);
    auto issue = [this, delivery, entry, lease_ms, error](const std::optional<Injected>& injected, Done<void> respond) {
        simulation_.note_release(life_, entry);
        simulation_.note_lease(entry, Duration::milliseconds(std::clamp<int64_t>(lease_ms, 0, 12 * 3'600'000)));
        if (!injected) return engine_->change_lease(delivery, lease_ms, error, std::move(respond));
        engine_->let_go(delivery);
        respond(fail(injected->error));
    };
    change({.kind = consumer::EventKind::change_visibility, .entries = {entry}},
           fmt::format("sets the lease of {} to {} ms", names_text({entry}), lease_ms), std::move(done),
           std::move(issue));
}

}  // namespace quern::testing
