// Plays the transcripts of tests/transcripts/queue; their README has the language.
#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "system/queue/label.h"
#include "tests/paths.h"
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {
namespace {

class Story {
public:
    explicit Story(uint32_t level) : level_(level) {}

    std::string play(const std::string& line) {
        std::istringstream in(line);
        words_.clear();
        options_.clear();
        for (std::string word; in >> word;) {
            const size_t equals = word.find('=');
            if (equals == std::string::npos) words_.push_back(word);
            if (equals != std::string::npos) options_[word.substr(0, equals)] = word.substr(equals + 1);
        }
        using Verb = std::string (Story::*)();
        static const std::map<std::string, Verb> verbs{
            {"set", &Story::set},        {"send", &Story::send},       {"receive", &Story::receive},
            {"delete", &Story::use},     {"change", &Story::use},      {"wait", &Story::wait},
            {"purge", &Story::purge},    {"restart", &Story::restart}, {"begin", &Story::begin},
            {"admit", &Story::admit},    {"end", &Story::end},         {"redrive", &Story::redrive},
            {"cancel", &Story::redrive}, {"status", &Story::status},   {"explain", &Story::explain}};
        std::string result = (this->*verbs.at(words_.at(0)))();
        if (result.ends_with(' ')) result.pop_back();
        return result.empty() ? "-" : result;
    }

private:
    struct Known {
        QueueId id;
        Attributes attributes;
        CatalogueVersion version{};
        std::map<std::string, Receipt> receipts{};  // the latest for each body
    };
    struct Carried {
        std::string from;
        std::string to;
        AdmitTransfer admit;
        AdmitReply reply{};
    };

    Known& queue() { return queues_.at(words_.at(1)); }
    int64_t number(const char* name, int64_t otherwise) {
        return options_.contains(name) ? std::stoll(options_[name]) : otherwise;
    }
    ByteSpan bytes_of(const BodyRef& body) { return as_bytes(contents_).subspan(body.offset_bytes, body.size_bytes); }
    std::string body_of(const Delivery& one) {
        return std::string(as_text(bytes_of(one.content).first(one.body_bytes)));
    }
    Reply apply(const Known& known, decltype(Command::operation) operation) {
        group_.begin_entry(group_.index().next(), now_, level_);
        const Reply reply =
            group_.apply({known.id, known.version, alice, {}, std::move(operation)}, as_bytes(contents_).data());
        group_.check_invariants();
        return reply;
    }
    static std::string code_of(const Reply& reply) { return std::string(error_name(error_of(reply))); }

    std::string set() {
        Known& known = queues_.try_emplace(words_[1], Known{QueueId(queues_.size() + 1), {}}).first->second;
        Attributes& a = known.attributes;
        a.fifo = words_[1].ends_with(".fifo");
        a.content_deduplication = static_cast<uint8_t>(number("by_content", a.content_deduplication));
        a.group_deduplication = static_cast<uint8_t>(number("per_group", a.group_deduplication));
        a.priority_levels = static_cast<uint8_t>(number("priorities", a.priority_levels));
        a.paused = static_cast<uint8_t>(number("paused", a.paused));
        a.receives_max = static_cast<uint16_t>(number("receives", a.receives_max));
        if (options_.contains("size")) a.queue_messages_max = static_cast<uint64_t>(number("size", 0));
        if (options_.contains("leases")) a.leased_messages_max = static_cast<uint64_t>(number("leases", 0));
        known.version = known.version.next();
        return code_of(apply(known, EnsureQueue{a, {}}));
    }
    std::string send() {
        Send send;
        for (size_t i = 2; i < words_.size(); ++i) {
            const size_t at = contents_.size();
            contents_ += words_[i];
            const std::string group =
                words_[i].substr(0, words_[i].find('-') == std::string::npos ? 0 : words_[i].find('-'));
            const uint32_t label_bytes =
                append_label({group, options_["id"], static_cast<uint8_t>(number("priority", 0))}, contents_);
            send.entries.push_back({as_bytes(contents_).subspan(at), static_cast<uint32_t>(words_[i].size()),
                                    number("delay", -1), label_bytes});
            hash_label(send.entries.back(), queue().attributes);
        }
        const Reply reply = apply(queue(), send);
        if (error_of(reply) != ErrorCode::ok) return code_of(reply);
        std::string text;
        for (const SendResult& one : std::get<SendReply>(reply.result).results) {
            text += (one.seq ? std::to_string(one.seq.value) : std::string(error_name(one.error))) + ' ';
        }
        return text;
    }
    std::string receive() {
        Receive receive{static_cast<uint32_t>(number("max", 10)), number("lease", 1000)};
        receive.attempt = hash_id(options_["attempt"]);
        const Reply reply = apply(queue(), receive);
        if (error_of(reply) != ErrorCode::ok) return code_of(reply);
        std::string text;
        for (const Delivery& one : std::get<ReceiveReply>(reply.result).deliveries) {
            queue().receipts[body_of(one)] = {queue().id, one.seq, one.epoch};
            text += body_of(one) + (one.receive_count > 1 ? fmt::format("/{} ", one.receive_count) : " ");
        }
        return text;
    }
    std::string use() {
        const Receipt receipt = queue().receipts.at(words_.at(2));
        if (words_[0] == "delete")
            return std::string(error_name(std::get<DeleteReply>(apply(queue(), Delete{{receipt}}).result).results[0]));
        const Reply reply = apply(queue(), ChangeVisibility{{{receipt, number("lease", 0)}}});
        return std::string(error_name(std::get<ChangeVisibilityReply>(reply.result).results[0]));
    }
    std::string wait() {
        now_.ms += std::stoll(words_.at(1));
        return code_of(apply({}, Tick{}));
    }
    std::string purge() { return code_of(apply(queue(), Purge{})); }
    std::string restart() {
        const uint64_t before = group_.state_hash();
        group_ = GroupState::restore(snapshot(group_, 64)).value();
        return group_.state_hash() == before ? "ok" : "another state";
    }
    std::string begin() {
        const TransferWork before = group_.transfer_work(queue().id);
        const std::string to = words_.size() > 2 ? words_[2] : before.destination;
        apply(queue(), BeginTransfer{to.empty() ? QueueId{} : queues_.at(to).id, before.redrive, before.source});
        const TransferWork work = group_.transfer_work(queue().id);
        if (work.batch == before.batch) return {};
        Carried& carried = carried_.emplace_back(
            Carried{words_[1], to, {queue().id, work.batch, work.begun, work.of_redrive ? "" : words_[1]}});
        std::string text = fmt::format("batch {} to {}: ", carried_.size(), to);
        for (const Delivery& one : group_.batch(queue().id)) {
            carried.admit.numbers.push_back(one.seq);
            hash_label(carried.admit.entries.emplace_back(
                           SendEntry{bytes_of(one.content), one.body_bytes, 0, one.label_bytes}),
                       {});
            text += body_of(one) + ' ';
        }
        return text;
    }
    std::string admit() {
        Carried& carried = carried_.at(std::stoul(words_.at(1)) - 1);
        const Reply reply = apply(queues_.at(carried.to), carried.admit);
        if (error_of(reply) != ErrorCode::ok) return code_of(reply);
        carried.reply = std::get<AdmitReply>(reply.result);
        return fmt::format("through {}, {}", carried.reply.through.value, error_name(carried.reply.obstacle));
    }
    std::string end() {
        const Carried& carried = carried_.at(std::stoul(words_.at(1)) - 1);
        return code_of(apply(queues_.at(carried.from),
                             EndTransfer{carried.admit.batch, carried.reply.through, carried.reply.obstacle}));
    }
    std::string redrive() {
        if (words_[0] == "cancel") return code_of(apply(queue(), CancelRedrive{std::stoul(words_.at(2))}));
        return code_of(apply(queue(), StartRedrive{options_["to"], static_cast<uint32_t>(number("rate", 0))}));
    }
    std::string status() {
        const Counters counters = group_.counters(queue().id);
        const Transfers transfers = group_.transfers(queue().id);
        std::string text = fmt::format("ready {}, leased {}, leaving {}, moved {}", counters.ready, counters.leased,
                                       transfers.leaving, transfers.moved);
        if (transfers.redrives.empty()) return text;
        const Redrive& last = transfers.redrives.back();
        return fmt::format("{}; redrive {} {}, {} of {}", text, last.id, redrive_state_name(last.state), last.moved,
                           last.to_move);
    }
    std::string explain() {
        std::string text;
        const MessageSeq seq(words_.size() > 2 ? std::stoul(words_[2]) : 0);
        for (const Finding& finding : group_.explain(queue().id, seq, now_)) text += finding.reason + ' ';
        return text;
    }

    uint32_t level_;
    GroupState group_;
    ClusterTime now_{1'000'000};
    std::string contents_ = [] {  // it never moves
        std::string room;
        room.reserve(1 << 16);
        return room;
    }();
    std::map<std::string, Known> queues_;
    std::vector<Carried> carried_;
    std::vector<std::string> words_;
    std::map<std::string, std::string> options_;
};

// Returns the result that this line gives for the level.
std::string expected_result(const std::string& line, uint32_t level) {
    constexpr std::string_view old_mark = " | old: ";
    const size_t arrow = line.find(" => ");
    if (arrow == std::string::npos) return "ok";
    const std::string results = line.substr(arrow + 4);
    const size_t old = results.find(old_mark);
    if (old == std::string::npos) return results;
    return level == old_level ? results.substr(old + old_mark.size()) : results.substr(0, old);
}

TEST_AT_EACH_LEVEL(QueueTranscripts, each_goes_as_it_is_written) {
    size_t lines = 0;
    for (const auto& file :
         std::filesystem::directory_iterator(std::string(tests::source_folder()) + "/tests/transcripts/queue")) {
        if (file.path().extension() != ".txt") continue;
        std::ifstream in(file.path());
        Story story(level);
        size_t number = 0;
        for (std::string line; ++number, std::getline(in, line);) {
            if (line.empty() || line.starts_with('#')) continue;
            EXPECT_EQ(story.play(line.substr(0, line.find(" => "))), expected_result(line, level))
                << file.path().filename() << ':' << number << ": " << line;
            ++lines;
        }
    }
    EXPECT_GT(lines, 200u);
}

}  // namespace
}  // namespace quern::queue::test
