#include "harness/explain/message_life.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <tuple>

#include <fmt/format.h>

namespace quern::harness {

namespace {

// Returns why an item of the operation did not succeed; nothing if it did.
std::string failure_note(const Operation& op, ErrorCode item) {
    if (!op.returned()) return "no response";
    if (op.outcome == OpOutcome::info) return fmt::format("outcome unknown: {}", error_name(op.error));
    const ErrorCode error = op.ok() ? item : op.error;
    return op.ok() && item == ErrorCode::ok ? "" : fmt::format("refused: {}", error_name(error));
}

class LifeCollector {
public:
    explicit LifeCollector(const History& history) : operations_(history.operations) {}

    std::vector<MessageLife> collect() {
        for (size_t i = 0; i < operations_.size(); ++i) add_messages(i);
        for (size_t i = 0; i < operations_.size(); ++i) add_references(i);
        std::vector<MessageLife> all;
        for (auto& [key, life] : lives_) {
            std::ranges::stable_sort(life.steps, {}, &MessageLife::Step::at_ns);
            all.push_back(std::move(life));
        }
        return all;
    }

private:
    using Key = std::tuple<std::string, QueueId, MessageSeq>;

    MessageLife::Step step(size_t number, std::string_view what, ErrorCode item = ErrorCode::ok) const {
        const Operation& op = operations_[number];
        std::string note = failure_note(op, item);
        const bool ok = note.empty();
        // A request that did not succeed may have taken effect long before the client gave up.
        return {op.ok() ? op.returned_ns : op.invoked_ns, what, number, ok, std::move(note), 0, {}};
    }

    // Not every response carries the queue's ID. Those that do not are taken to mean the latest queue of that name.
    MessageLife& life_of(const Operation& op, MessageSeq seq) {
        MessageLife& life = lives_[{op.queue, ids_[op.queue], seq}];
        life.queue = op.queue;
        life.queue_id = ids_[op.queue];
        life.seq = seq;
        if (op.at.group) life.group = op.at.group;
        return life;
    }

    void add_messages(size_t number) {
        const Operation& op = operations_[number];
        if (op.at.queue) ids_[op.queue] = op.at.queue;
        id_at_.push_back(ids_[op.queue]);
        for (const SentMessage& m : op.sent) {
            if (op.ok() && m.error == ErrorCode::ok) life_of(op, m.seq).steps.push_back(step(number, "send"));
        }
        for (const SeenMessage& m : op.seen) {
            MessageLife& life = life_of(op, m.seq);
            MessageLife::Step seen = step(number, op.kind == OpKind::peek ? "peek" : "receive");
            if (op.kind != OpKind::peek) {
                seen.epoch = m.epoch;
                seen.note = fmt::format("delivery {}", m.receive_count);
                const int64_t lease_ms = op.at.time.ms == 0 ? 0 : m.leased_until.ms - op.at.time.ms;
                if (lease_ms > 0) seen.leased_until_ns = seen.at_ns + std::min(lease_ms, lease_ms_max) * 1'000'000;
            }
            life.steps.push_back(std::move(seen));
            by_content_.try_emplace({op.queue, m.hash}, &life);
        }
    }

    // Adds the operations that do not prove that a message exists: uses of receipts, and unacknowledged sends.
    void add_references(size_t number) {
        const Operation& op = operations_[number];
        for (const ReceiptUse& use : op.receipts) {
            auto found = lives_.find({op.queue, use.receipt.queue, use.receipt.seq});
            if (found == lives_.end()) found = lives_.find({op.queue, id_at_[number], use.receipt.seq});
            if (found == lives_.end()) continue;
            MessageLife::Step used = step(number, op.kind == OpKind::remove ? "delete" : "change", use.result);
            used.epoch = use.receipt.epoch;
            if (!use.genuine) used.note += used.ok ? "forged receipt" : ", forged receipt";
            found->second.steps.push_back(std::move(used));
        }
        for (const SentMessage& m : op.sent) {
            const auto found = by_content_.find({op.queue, m.hash});
            if ((op.ok() && m.error == ErrorCode::ok) || found == by_content_.end()) continue;
            std::vector<MessageLife::Step>& steps = found->second->steps;
            const auto acknowledged = [](const MessageLife::Step& s) { return s.what == "send" && s.ok; };
            if (std::ranges::none_of(steps, acknowledged)) steps.push_back(step(number, "send", m.error));
        }
    }

    static constexpr int64_t lease_ms_max = 1'000'000'000;  // keeps a wrong lease from overflowing

    const std::vector<Operation>& operations_;
    std::map<std::string, QueueId> ids_;  // by name: the latest
    std::vector<QueueId> id_at_;          // by operation
    std::map<Key, MessageLife> lives_;
    std::map<std::pair<std::string, uint64_t>, MessageLife*> by_content_;
};

// Returns the words of the text, without the punctuation around them.
std::vector<std::string_view> plain_words(std::string_view text) {
    constexpr std::string_view separators = " \n:;,()";
    std::vector<std::string_view> words;
    for (size_t at = text.find_first_not_of(separators); at != std::string_view::npos;) {
        const size_t end = text.find_first_of(separators, at);
        words.push_back(text.substr(at, end - at));
        at = text.find_first_not_of(separators, end);
    }
    return words;
}

std::optional<uint64_t> whole_number(std::string_view word) {
    uint64_t value = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), value);
    return error == std::errc() && end == word.data() + word.size() ? std::optional(value) : std::nullopt;
}

// Finds the operation that a word such as "c3#17" names. The final drain numbers its operations from zero again, so
// one that `text` quotes in full is preferred.
std::optional<size_t> named_operation(std::string_view word, const std::string& text, const History& history) {
    const size_t mark = word.find('#');
    if (!word.starts_with('c') || mark == std::string_view::npos) return {};
    const auto client = whole_number(word.substr(1, mark - 1));
    const auto ordinal = whole_number(word.substr(mark + 1));
    std::optional<size_t> first;
    for (size_t i = 0; i < history.operations.size(); ++i) {
        const Operation& op = history.operations[i];
        if (client != op.client || ordinal != op.ordinal) continue;
        if (text.find(to_string(op)) != std::string::npos) return i;
        if (!first) first = i;
    }
    return first;
}

struct NamedMessage {
    std::optional<uint64_t> seq;
    std::optional<uint64_t> queue_id;
    std::string_view queue;
};

NamedMessage named_message(const std::vector<std::string_view>& words) {
    const auto word = [&words](size_t i) { return i < words.size() ? words[i] : std::string_view(); };
    for (size_t i = 0; i < words.size(); ++i) {
        NamedMessage named{words[i] == "message" ? whole_number(word(i + 1)) : std::nullopt, {}, {}};
        if (!named.seq) continue;
        if (word(i + 2) != "of" || word(i + 3) == "group") return named;
        if (word(i + 3) == "queue") named.queue_id = whole_number(word(i + 4));
        if (!named.queue_id) named.queue = word(word(i + 3) == "queue" ? i + 4 : i + 3);
        return named;
    }
    return {};
}

}  // namespace

std::vector<MessageLife> message_lives(const History& history) { return LifeCollector(history).collect(); }

ViolationSubject violation_subject(const std::string& text, const History& history,
                                   const std::vector<MessageLife>& lives) {
    const std::vector<std::string_view> words = plain_words(text);
    std::vector<size_t> operations;
    for (const std::string_view word : words) {
        if (const auto number = named_operation(word, text, history)) operations.push_back(*number);
    }
    const NamedMessage named = named_message(words);
    const auto fits = [&](const MessageLife& life) {
        if (named.seq && named.seq != life.seq.value) return false;
        if (named.queue_id) return named.queue_id == life.queue_id.value;
        if (!named.queue.empty()) return named.queue == life.queue;
        const auto touches = [&life](size_t number) {
            return std::ranges::count(life.steps, number, &MessageLife::Step::operation) > 0;
        };
        if (named.seq) return std::ranges::any_of(operations, touches);
        return !operations.empty() && std::ranges::all_of(operations, touches);
    };
    ViolationSubject subject;
    if (!operations.empty()) subject.operation = operations.front();
    if (std::ranges::count_if(lives, fits) == 1) {
        subject.message = static_cast<size_t>(std::ranges::find_if(lives, fits) - lives.begin());
    }
    return subject;
}

}  // namespace quern::harness
