#include "harness/gateway/command_reader.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

namespace quern::harness::gateway {

namespace {

using RequestKind = ClientRequest::Kind;

constexpr size_t command_bytes_max = 24;
constexpr size_t prepared_statements_max = 4096;
constexpr size_t statement_name_bytes_max = 64;
constexpr size_t shown_path_bytes_max = 80;
constexpr size_t plain_segment_bytes_max = 19;
// From "Message Formats" in the manual of PostgreSQL.
constexpr uint32_t postgres_major_version = 3;
constexpr uint32_t postgres_cancel_code = 80877102;
constexpr uint32_t postgres_tls_code = 80877103;
constexpr uint32_t postgres_gss_code = 80877104;

constexpr std::array<std::string_view, 8> redis_session_commands = {"AUTH", "CLIENT", "COMMAND", "HELLO",
                                                                    "INFO", "PING",   "QUIT",    "SELECT"};
// If one of these alone failed, the commands around it would lose their atomicity.
constexpr std::array<std::string_view, 5> redis_transaction_commands = {"DISCARD", "EXEC", "MULTI", "UNWATCH", "WATCH"};

bool is_ascii_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_ascii_digit(char c) { return c >= '0' && c <= '9'; }

// Returns the leading letters in upper case.
std::string leading_word(std::string_view text) {
    std::string word;
    for (const char c : text.substr(0, command_bytes_max)) {
        if (!is_ascii_letter(c)) break;
        word += c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
    }
    return word;
}

// Removes everything up to and including `end`, and returns what came before it.
std::string_view take_through(std::string_view& text, std::string_view end) {
    const std::string_view taken = text.substr(0, text.find(end));
    text.remove_prefix(std::min(text.size(), taken.size() + end.size()));
    return taken;
}

std::string_view take_c_string(std::string_view& text) { return take_through(text, std::string_view("\0", 1)); }

uint32_t big_endian_at(std::string_view bytes, size_t at) {
    uint32_t value = 0;
    for (const char c : bytes.substr(at, 4)) value = value << 8U | static_cast<unsigned char>(c);
    return value;
}

std::string next_sql_word(std::string_view& sql) {
    while (!sql.empty() && !is_ascii_letter(sql[0])) {
        if (sql.starts_with("--") || sql.starts_with("/*")) {
            take_through(sql, sql[0] == '-' ? "\n" : "*/");
        } else {
            sql.remove_prefix(1);
        }
    }
    return leading_word(sql);
}

// `sql` begins with the statement's first word.
std::string written_table(std::string_view sql) {
    const std::string command = leading_word(sql);
    if (command != "INSERT" && command != "UPDATE" && command != "DELETE") return {};
    sql.remove_prefix(command.size());
    if (command != "UPDATE") {
        const size_t preposition = next_sql_word(sql).size();
        sql.remove_prefix(preposition);
    }
    next_sql_word(sql);
    return std::string(sql.substr(0, std::min(sql.find_first_of(" \t\r\n(;"), statement_name_bytes_max)));
}

// A query may hold a whole transaction.
ClientRequest sql_request(std::string_view sql) {
    std::string command = next_sql_word(sql);
    if (command == "BEGIN") {
        take_through(sql, ";");
        if (std::string second = next_sql_word(sql); !second.empty()) command = std::move(second);
    }
    return {RequestKind::call, std::move(command), {}, written_table(sql)};
}

// Reads "*2\r\n" or "$5\r\n".
std::optional<size_t> take_redis_count(std::string_view& bytes, char mark) {
    if (!bytes.starts_with(mark)) return std::nullopt;
    const std::string_view digits = take_through(bytes, "\r\n").substr(1);
    size_t count = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), count);
    return error == std::errc() && end == digits.data() + digits.size() ? std::optional(count) : std::nullopt;
}

struct RedisCommand {
    std::string_view name;
    std::string_view key_prefix;  // the first argument up to a colon
};

// The command may be incomplete.
RedisCommand take_redis_command(std::string_view& bytes) {
    RedisCommand command;
    const size_t words = take_redis_count(bytes, '*').value_or(0);
    for (size_t i = 0; i < words; ++i) {
        const std::optional<size_t> size = take_redis_count(bytes, '$');
        if (!size) break;
        const std::string_view word = bytes.substr(0, *size);
        if (i == 0) command.name = word;
        if (i == 1 && word.find(':') != std::string_view::npos) command.key_prefix = word.substr(0, word.find(':'));
        bytes.remove_prefix(std::min(bytes.size(), word.size() + 2));
    }
    return command;
}

// Webhooks have their tokens in the path. Words, short numbers and versions such as v2 are shown.
bool is_plain_segment(std::string_view segment) {
    const auto is_of_word = [](char c) { return (c >= 'a' && c <= 'z') || c == '-' || c == '_' || c == '.'; };
    const auto digits = static_cast<size_t>(std::ranges::count_if(segment, is_ascii_digit));
    const auto others = static_cast<size_t>(std::ranges::count_if(segment, is_of_word));
    return digits + others == segment.size() && segment.size() <= (digits == 0 ? plain_segment_bytes_max : 5);
}

ClientRequest read_http_request(std::string_view bytes) {
    std::string_view line = take_through(bytes, "\r\n");
    const std::string_view method = take_through(line, " ");
    std::string_view target = take_through(line, " ");
    if (!line.starts_with("HTTP/1.") || method.empty() || leading_word(method) != method) return {};
    ClientRequest request{RequestKind::call, std::string(method)};
    if (!target.starts_with('/')) return request;
    target = target.substr(1, target.find_first_of("?#") - 1);
    do {
        const std::string_view segment = take_through(target, "/");
        request.path += '/';
        request.path += is_plain_segment(segment) ? segment : "*";
    } while (!target.empty() && request.path.size() < shown_path_bytes_max);
    request.target = request.path;
    std::erase_if(request.target, [](char c) { return is_ascii_digit(c) || c == '*'; });
    return request;
}

}  // namespace

ClientRequest CommandReader::read(std::string_view bytes) {
    name_from_end_ = 0;
    if (protocol_ == Protocol::undecided) {
        const uint32_t code =
            bytes.size() >= 8 && big_endian_at(bytes, 0) == bytes.size() ? big_endian_at(bytes, 4) : 0;
        if (code == postgres_tls_code || code == postgres_gss_code) return {RequestKind::tls_request};
        if (code >> 16U == postgres_major_version || code == postgres_cancel_code) {
            protocol_ = Protocol::postgres;
            return {};
        }
        std::string_view rest = bytes;
        protocol_ = read_http_request(bytes).kind == RequestKind::call ? Protocol::http
                    : !take_redis_command(rest).name.empty()           ? Protocol::redis
                                                                       : Protocol::unknown;
    }
    if (protocol_ == Protocol::postgres) return read_postgres(bytes);
    if (protocol_ == Protocol::redis) return read_redis(bytes);
    return protocol_ == Protocol::http ? read_http_request(bytes) : ClientRequest{RequestKind::call};
}

// Of several statements, the first that is not BEGIN gives the name.
ClientRequest CommandReader::read_postgres(std::string_view bytes) {
    ClientRequest request;
    bool prepares = false;
    while (bytes.size() >= 5 && big_endian_at(bytes, 1) >= 4) {
        const char type = bytes[0];
        std::string_view body = bytes.substr(5, big_endian_at(bytes, 1) - 4);
        bytes.remove_prefix(5 + body.size());
        ClientRequest executed;
        if (type == 'Q') executed = sql_request(body);
        if (type == 'P') {
            if (statements_.size() == prepared_statements_max) statements_.clear();
            const std::string name(take_c_string(body).substr(0, statement_name_bytes_max));
            statements_[name] = sql_request(take_c_string(body));
            prepares = true;
        }
        if (type == 'B') {
            take_c_string(body);  // the portal
            const auto found = statements_.find(std::string(take_c_string(body).substr(0, statement_name_bytes_max)));
            executed = found == statements_.end() ? ClientRequest{RequestKind::call, "EXECUTE"} : found->second;
        }
        if (!executed.command.empty() && (request.command.empty() || request.command == "BEGIN"))
            request = std::move(executed);
    }
    return request.command.empty() && prepares ? ClientRequest{RequestKind::call, "PREPARE"} : request;
}

ClientRequest CommandReader::read_redis(std::string_view bytes) {
    const char* const end = bytes.data() + bytes.size();
    for (RedisCommand next = take_redis_command(bytes); !next.name.empty(); next = take_redis_command(bytes)) {
        const std::string command = leading_word(next.name);
        if (command.empty() || std::ranges::count(redis_session_commands, command) > 0) continue;
        if (bytes.empty() && std::ranges::count(redis_transaction_commands, command) == 0)
            name_from_end_ = static_cast<size_t>(end - next.name.data());
        return {RequestKind::call, command, {}, leading_word(next.key_prefix)};
    }
    return {};
}

bool CommandReader::spoil(std::string& pending) const {
    if (name_from_end_ == 0 || name_from_end_ > pending.size()) return false;
    pending[pending.size() - name_from_end_] = '!';
    return true;
}

}  // namespace quern::harness::gateway
