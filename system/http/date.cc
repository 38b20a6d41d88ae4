#include "system/http/date.h"

#include <fmt/format.h>

#include <array>
#include <cstring>

namespace quern::http {

namespace {

constexpr int64_t day_seconds = 86'400;
constexpr int64_t era_days = 146'097;          // 400 years
constexpr int64_t days_before_1970 = 719'468;  // since 1 March of the year 0

struct Civil {
    int64_t year, month, day, hour, minute, second;
    bool operator==(const Civil&) const = default;
};

Civil civil_of(int64_t seconds) {
    const int64_t days = seconds / day_seconds + days_before_1970;
    const int64_t day_of_era = days % era_days;
    const int64_t year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36'524 - day_of_era / 146'096) / 365;
    const int64_t day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    const int64_t since_march = (5 * day_of_year + 2) / 153;
    return {.year = year_of_era + days / era_days * 400 + (since_march >= 10 ? 1 : 0),
            .month = (since_march + 2) % 12 + 1,
            .day = day_of_year - (153 * since_march + 2) / 5 + 1,
            .hour = seconds % day_seconds / 3600,
            .minute = seconds % 3600 / 60,
            .second = seconds % 60};
}

int64_t seconds_of(const Civil& time) {
    const int64_t year = time.year - (time.month <= 2 ? 1 : 0);
    const int64_t year_of_era = year % 400;
    const int64_t day_of_year = (153 * ((time.month + 9) % 12) + 2) / 5 + time.day - 1;
    const int64_t day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
    const int64_t days = year / 400 * era_days + day_of_era - days_before_1970;
    return days * day_seconds + time.hour * 3600 + time.minute * 60 + time.second;
}

}  // namespace

std::string date_text(ClusterTime time) {
    constexpr std::array weekdays{"Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"};
    constexpr std::array months{"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    const Civil at = civil_of(time.ms / 1000);
    // Every response has one, and a formatter took longer than all the rest of its head.
    std::string text = "Www, DD Mmm YYYY hh:mm:ss GMT";
    const auto two_digits = [&text](size_t offset, int64_t value) {
        text[offset] = static_cast<char>('0' + value / 10 % 10);
        text[offset + 1] = static_cast<char>('0' + value % 10);
    };
    std::memcpy(&text[0], weekdays[time.ms / 1000 / day_seconds % 7], 3);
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
    const Civil at = civil_of(time.ms / 1000);
    return fmt::format("{}{:02}{:02}T{:02}{:02}{:02}Z", at.year, at.month, at.day, at.hour, at.minute, at.second);
}

std::optional<ClusterTime> parse_compact_date(std::string_view text) {
    if (text.size() != 16 || text[8] != 'T' || text[15] != 'Z') return {};
    bool digits = true;
    const auto number = [&](size_t at, size_t size) {
        int64_t value = 0;
        for (const char c : text.substr(at, size)) {
            digits = digits && c >= '0' && c <= '9';
            value = value * 10 + (c - '0');
        }
        return value;
    };
    const Civil given{number(0, 4), number(4, 2), number(6, 2), number(9, 2), number(11, 2), number(13, 2)};
    if (!digits || given.year < 1970) return {};
    const int64_t seconds = seconds_of(given);
    if (seconds < 0 || civil_of(seconds) != given) return {};
    return ClusterTime{seconds * 1000};
}

}  // namespace quern::http
