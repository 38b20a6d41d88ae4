#include "system/http/date.h"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <cstring>

namespace quern::http {

namespace {

namespace chrono = std::chrono;

struct Civil {
    int64_t year, month, day, hour, minute, second;
    unsigned weekday;  // 0 is Sunday
};

Civil civil_of(ClusterTime time) {
    const chrono::sys_seconds seconds{chrono::seconds(time.ms / 1000)};
    const chrono::sys_days day = chrono::floor<chrono::days>(seconds);
    const chrono::year_month_day date(day);
    const chrono::hh_mm_ss clock(seconds - day);
    return {.year = static_cast<int>(date.year()),
            .month = static_cast<unsigned>(date.month()),
            .day = static_cast<unsigned>(date.day()),
            .hour = clock.hours().count(),
            .minute = clock.minutes().count(),
            .second = clock.seconds().count(),
            .weekday = chrono::weekday(day).c_encoding()};
}

}  // namespace

std::string date_text(ClusterTime time) {
    constexpr std::array weekdays{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
    constexpr std::array months{"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    const Civil at = civil_of(time);
    // Every response has one, and a formatter took longer than all the rest of its head.
    std::string text = "Www, DD Mmm YYYY hh:mm:ss GMT";
    const auto two_digits = [&text](size_t offset, int64_t value) {
        text[offset] = static_cast<char>('0' + value / 10 % 10);
        text[offset + 1] = static_cast<char>('0' + value % 10);
    };
    std::memcpy(&text[0], weekdays[at.weekday], 3);
    two_digits(5, at.day);
    std::memcpy(&text[8], months[at.month - 1], 3);
    two_digits(12, at.year / 100);
    two_digits(14, at.year);
    two_digits(17, at.hour);
    two_digits(20, at.minute);
    two_digits(23, at.second);
    return text;
}

std::string compact_date_text(ClusterTime time) {
    const Civil at = civil_of(time);
    return fmt::format("{}{:02}{:02}T{:02}{:02}{:02}Z", at.year, at.month, at.day, at.hour, at.minute, at.second);
}

std::optional<ClusterTime> parse_compact_date(std::string_view text) {
    if (text.size() != 16 || text[8] != 'T' || text[15] != 'Z') return {};
    bool digits = true;
    const auto number = [&](size_t at, size_t size) {
        int value = 0;
        for (const char c : text.substr(at, size)) {
            digits = digits && c >= '0' && c <= '9';
            value = value * 10 + (c - '0');
        }
        return value;
    };
    const chrono::year_month_day date = chrono::year(number(0, 4)) / number(4, 2) / number(6, 2);
    const chrono::hours hour(number(9, 2));
    const chrono::minutes minute(number(11, 2));
    const chrono::seconds second(number(13, 2));
    if (!digits || !date.ok() || date.year() < chrono::year(1970)) return {};
    if (hour.count() > 23 || minute.count() > 59 || second.count() > 59) return {};
    return ClusterTime{(chrono::sys_days(date) + hour + minute + second).time_since_epoch().count() * 1000};
}

}  // namespace quern::http
