#include "harness/topics/topic_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "system/base/checksum.h"

namespace quern::harness {

namespace {

class TopicCheck {
public:
    TopicCheck(const TopicHistory& history, const TopicJournal& journal, Verdict& verdict)
        : history_(history), journal_(journal), verdict_(verdict) {}

    void run() {
        replay_changes();
        for (const TopicHistory::Publish& publish : history_.publishes) {
            for (const TopicMessage& message : publish.messages)
                requested_[hash64(as_bytes(message.content()))] = {&publish, &message};
        }
        for (const TopicJournal::Publish& entry : journal_.publishes) check_entry(entry);
        for (const auto& [hash, request] : requested_) check_result(request);
        for (const TopicJournal::Ending& ending : journal_.endings) check_ending(ending);
        std::set<queue::MessageId> seen;
        for (const TopicHistory::Received& received : history_.received) {
            check_received(received);
            seen.insert({received.queue, received.message.seq});
        }
        check_nothing_is_lost(seen);
    }

private:
    using Fate = TopicJournal::Fate;
    using Ending = TopicJournal::Ending;
    struct Request {
        const TopicHistory::Publish* publish = nullptr;
        const TopicMessage* message = nullptr;
        std::vector<const TopicJournal::Publish*> accepted{};
    };
    struct Stored {
        const Request* request = nullptr;
        const TopicJournal::Publish* entry = nullptr;
        std::map<SubscriptionId, const Ending*> endings{};  // the latest of each recipient
    };
    struct Subscribed {
        Register<SubscriptionState> state;
        Register<std::string> dead_letter_queue;
    };
    struct Target {
        Register<bool> exists;
        Register<bool> forbids;
    };

    template <typename Value>
    static void write(Register<Value>& into, Value value, TopicHistory::Call call) {
        if (call.outcome == Outcome::not_applied) return;
        if (call.outcome == Outcome::unknown) call.when.until_ns = never_ns;
        into.may_write(std::move(value), call.when);
        if (call.outcome == Outcome::applied) into.overwrite(call.when);
    }

    void replay_changes() {
        using Kind = TopicHistory::Change::Kind;
        for (const TopicHistory::Change& change : history_.changes) {
            Target& target = targets_[change.queue];
            if (change.kind == Kind::subscription) {
                Subscribed& subscribed = subscriptions_[change.topic][change.queue];
                write(subscribed.state, change.state, change.call);
                if (change.state.is_open) write(subscribed.dead_letter_queue, change.dead_letter_queue, change.call);
                if (!change.dead_letter_queue.empty()) targets_.try_emplace(change.dead_letter_queue);
                continue;
            }
            if (change.kind == Kind::create_queue || change.kind == Kind::delete_queue)
                write(target.exists, change.kind == Kind::create_queue, change.call);
            if (change.kind != Kind::create_queue) write(target.forbids, change.kind == Kind::forbid, change.call);
        }
        const Interval at_first{-1, -1};
        for (auto& [name, target] : targets_) {
            for (Register<bool>* each : {&target.exists, &target.forbids}) {
                each->may_write(false, at_first);
                each->finish();
            }
        }
        for (auto& [topic, all] : subscriptions_) {
            for (auto& [queue, subscribed] : all) {
                subscribed.state.may_write({}, at_first);
                subscribed.state.finish();
                subscribed.dead_letter_queue.finish();
            }
        }
    }

    template <typename Key>
    static std::string name_in(const std::map<Key, std::string>& names, Key key) {
        const auto found = names.find(key);
        return found == names.end() ? fmt::format("#{}", key.value) : found->second;
    }
    std::string text_of(queue::MessageId id) const {
        return fmt::format("message {} of {} ({})", id.seq.value, name_in(history_.names, id.queue), id.queue.value);
    }
    void report(const char* invariant, const Ending& ending, std::string_view what) const {
        verdict_.add(invariant,
                     fmt::format("{} for {} {}", text_of(ending.message),
                                 name_in(history_.subscribers, ending.subscription), what),
                     ending.at_ns);
    }

    // Returns the states that a subscription can have had for this entry. Its record, if known, leaves only one.
    std::vector<SubscriptionState> states_for(const TopicJournal::Publish& entry, const Request& request,
                                              const std::string& queue) {
        std::vector<SubscriptionState> states =
            subscriptions_[entry.topic][queue].state.values({request.publish->call.when.from_ns, entry.at_ns});
        const auto record = history_.records.find({entry.topic, entry.record_version});
        if (record == history_.records.end()) return states;
        const auto open = std::ranges::find_if(
            record->second, [&queue](const auto& one) { return one.queue.name == queue && !one.closed_at; });
        std::erase_if(states, [&](const SubscriptionState& state) {
            if (open == record->second.end()) return state.is_open;
            const TopicFilter& filter = history_.filters.at(state.filter);
            return !state.is_open || state.raw != open->raw || filter.text != open->filter ||
                   filter.scope != open->filter_scope;
        });
        return states;
    }

    // Returns what is wrong with the recipients that the balancer has found, or with its refusal.
    std::string flaw_of_route(const TopicJournal::Publish& entry, const Request& request) {
        const TopicMessage& message = *request.message;
        std::map<std::string, bool> raw_for;
        for (const queue::Recipient& recipient : entry.route.recipients) {
            const std::string queue = name_in(history_.subscribers, recipient.subscription);
            if (!subscriptions_[entry.topic].contains(queue)) return "goes to " + queue + ", which never subscribed";
            if (!raw_for.emplace(queue, recipient.raw).second) return "goes twice to " + queue;
            if (recipient.raw && message.is_too_wide_for_raw()) return "has too many attributes for " + queue;
        }
        const bool is_refused = entry.route.refusal.error != ErrorCode::ok;
        bool may_be_refused = false;
        for (const auto& [queue, subscribed] : subscriptions_[entry.topic]) {
            const std::vector<SubscriptionState> states = states_for(entry, request, queue);
            if (states.empty()) return "is routed by a subscription of " + queue + " that did not hold during the call";
            const auto given = raw_for.find(queue);
            bool fits = is_refused;
            for (const SubscriptionState& state : states) {
                const bool gets_it = state.is_open && history_.filters.at(state.filter).matches(message);
                fits |= given == raw_for.end() ? !gets_it : gets_it && state.raw == given->second;
                may_be_refused |= gets_it && state.raw && message.is_too_wide_for_raw();
            }
            if (fits) continue;
            return fmt::format("{} {}, against its subscription (filter {})",
                               given == raw_for.end() ? "misses" : "goes to", queue,
                               history_.filters.at(states.back().filter).text);
        }
        return is_refused && !may_be_refused ? "is refused without a cause" : "";
    }

    void check_entry(const TopicJournal::Publish& entry) {
        const auto wrong = [&](const std::string& what) {
            verdict_.add("Q36", fmt::format("{} {}", text_of({entry.topic, entry.result.seq}), what), entry.at_ns);
        };
        const auto found = requested_.find(entry.hash);
        if (found == requested_.end()) return wrong("was never published");
        Request& request = found->second;
        if (const std::string flaw = flaw_of_route(entry, request); !flaw.empty()) wrong(flaw);
        if (entry.result.error != ErrorCode::ok) return;
        for (const TopicJournal::Publish* earlier : request.accepted) {
            if (earlier->stored && entry.stored && (earlier->topic == entry.topic || !request.publish->by_sdk))
                wrong("is stored a second time");
        }
        request.accepted.push_back(&entry);
        if (entry.stored) stored_[{entry.topic, entry.result.seq}] = {&request, &entry};
    }

    void check_result(const Request& request) const {
        const TopicHistory::Publish& publish = *request.publish;
        const TopicHistory::Call& call = publish.call;
        if (call.outcome == Outcome::unknown) return;
        const auto position = static_cast<size_t>(request.message - publish.messages.data());
        if (call.outcome == Outcome::not_applied || publish.results.at(position).error != ErrorCode::ok) {
            for (const TopicJournal::Publish* entry : request.accepted) {
                if (publish.by_sdk && publish.topic && publish.topic != entry->topic) continue;
                verdict_.add("Q36", text_of({entry->topic, entry->result.seq}) + " was reported as not published",
                             call.when.until_ns);
            }
            return;
        }
        const queue::MessageId id{publish.topic, publish.results.at(position).seq};
        const bool is_logged = std::ranges::any_of(request.accepted, [&](const TopicJournal::Publish* entry) {
            return queue::MessageId{entry->topic, entry->result.seq} == id && entry->at_ns <= call.when.until_ns;
        });
        if (!is_logged) verdict_.add("Q36", text_of(id) + " was acknowledged, but is in no log", call.when.until_ns);
    }

    bool was_discarded_on_request(const Ending& ending) const {
        return std::ranges::any_of(history_.discards, [&ending](const TopicHistory::Discard& discard) {
            return discard.command.subscription == ending.subscription &&
                   discard.command.through >= ending.message.seq && discard.requested_ns <= ending.at_ns;
        });
    }

    // A queue counts as missing or forbidden only if it was so after the message had been stored.
    void check_cause(const Ending& ending, const Stored& stored) {
        const std::string queue = name_in(history_.subscribers, ending.subscription);
        const Interval waited{stored.entry->at_ns, ending.at_ns};
        const Interval since_call{stored.request->publish->call.when.from_ns, ending.at_ns};
        const Register<std::string>& dead_letter_queue = subscriptions_[ending.message.queue][queue].dead_letter_queue;
        const bool was_missing = targets_[queue].exists.may_be(false, waited);
        if (ending.fate == Fate::discarded) {
            if (!was_discarded_on_request(ending) && !(was_missing && dead_letter_queue.may_be("", since_call)))
                report("Q38", ending, "is discarded without a cause");
            return;
        }
        const std::string target = name_in(history_.names, ending.copy.queue);
        const bool diverts = ending.fate == Fate::diverted;
        if (diverts && !was_missing && !targets_[queue].forbids.may_be(true, waited))
            report("Q38", ending, "is diverted without a cause");
        if (diverts ? !dead_letter_queue.may_be(target, since_call) : target != queue) {
            report("Q38", ending, "arrives in " + target);
        } else if (!targets_[target].forbids.may_be(false, since_call)) {
            report("Q38", ending, "arrives in " + target + ", whose policy forbids that");
        }
    }

    void check_ending(const Ending& ending) {
        const auto stored = stored_.find(ending.message);
        if (stored == stored_.end()) return;  // check_entry() has reported it
        check_cause(ending, stored->second);
        if (const Ending* earlier = std::exchange(stored->second.endings[ending.subscription], &ending)) {
            const Target& first = targets_[name_in(history_.names, earlier->copy.queue)];
            if (!first.exists.may_be(false, {earlier->at_ns, ending.at_ns}))
                report("Q37", ending, "ends a second time, although the queue with its first copy was not deleted");
        }
        if (ending.fate == Fate::discarded) return;
        copies_[ending.copy] = &ending;
        const std::string queue = name_in(history_.subscribers, ending.subscription);
        MessageSeq& last = last_arrived_[{ending.message.queue, queue, ending.copy.queue}];
        if (std::exchange(last, ending.message.seq) > ending.message.seq)
            report("Q39", ending, "arrives behind a later message");
    }

    // The queue's message id tells a redelivery from a second copy.
    void check_received(const TopicHistory::Received& received) const {
        const queue::MessageId id{received.queue, received.message.seq};
        const auto copy = copies_.find(id);
        if (copy == copies_.end()) return verdict_.add("Q37", text_of(id) + " came from no topic", received.at_ns);
        const Ending& ending = *copy->second;
        const Stored& stored = stored_.at(ending.message);
        const std::vector<queue::Recipient>& recipients = stored.entry->route.recipients;
        const bool raw = std::ranges::count(recipients, queue::Recipient{ending.subscription, true}) > 0;
        const std::string topic = name_in(history_.names, ending.message.queue);
        const std::string flaw = flaw_of_copy(
            received.message, {*stored.request->message, metadata::without_topic_mark(topic), ending.message,
                               history_.cluster, raw, metadata::is_fifo_name(name_in(history_.names, id.queue))});
        if (!flaw.empty()) report("Q39", ending, fmt::format("is received as {}, but {}", text_of(id), flaw));
    }

    bool was_emptied_after(QueueId id, int64_t at_ns) const {
        const auto emptied = history_.emptied_ns.find(id);
        return emptied != history_.emptied_ns.end() && emptied->second > at_ns;
    }

    void check_nothing_is_lost(const std::set<queue::MessageId>& received) const {
        for (const auto& [id, stored] : stored_) {
            for (const queue::Recipient& recipient : stored.entry->route.recipients) {
                if (was_emptied_after(id.queue, stored.entry->at_ns) &&
                    !stored.endings.contains(recipient.subscription))
                    report("Q37", {stored.entry->at_ns, id, recipient.subscription}, "has vanished from its topic");
            }
        }
        for (const auto& [id, ending] : copies_) {
            if (was_emptied_after(id.queue, ending->at_ns) && !received.contains(id))
                report("Q37", *ending, "has reached no consumer as " + text_of(id));
        }
    }

    const TopicHistory& history_;
    const TopicJournal& journal_;
    Verdict& verdict_;
    std::map<QueueId, std::map<std::string, Subscribed>> subscriptions_;
    std::map<std::string, Target> targets_;
    std::map<uint64_t, Request> requested_;  // by the hash of the content
    std::map<queue::MessageId, Stored> stored_;
    std::map<queue::MessageId, const Ending*> copies_;
    std::map<std::tuple<QueueId, std::string, QueueId>, MessageSeq> last_arrived_;  // by topic, subscriber and target
};

}  // namespace

void TopicHistory::note(const metadata::QueueRecord& record) {
    names.try_emplace(record.id, record.name.name);
    if (!record.is_topic()) return;
    const std::vector<metadata::Subscription>& subscriptions = record.policies->subscriptions;
    if (!records.try_emplace({record.id, record.version}, subscriptions).second) return;
    for (const metadata::Subscription& one : subscriptions) subscribers.try_emplace(one.id, one.queue.name);
}

void check_topics(const TopicHistory& history, const TopicJournal& journal, Verdict& verdict) {
    TopicCheck(history, journal, verdict).run();
}

}  // namespace quern::harness
