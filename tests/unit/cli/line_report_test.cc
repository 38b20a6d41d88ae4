#include "system/cli/queue/line_report.h"

#include <gtest/gtest.h>

namespace quern::cli {
namespace {

TEST(LineRanges, adjacent_ranges_merge_in_any_order) {
    LineRanges lines;
    EXPECT_EQ(lines.text(), "none");
    lines.add(7, 9);
    lines.add(1, 3);
    lines.add(5, 5);
    EXPECT_EQ(lines.text(), "1-3, 5, 7-9");
    lines.add(6, 6);
    lines.add(4, 4);
    EXPECT_EQ(lines.text(), "1-9");
    EXPECT_EQ(lines.count(), 9U);
}

TEST(LineReport, names_every_line_and_the_first_failure) {
    LineReport report;
    report.stored.add(1, 100);
    report.add_failed(301, 301, Error(ErrorCode::queue_full, "full"));
    report.stored.add(201, 300);
    report.add_failed(101, 200, Error(ErrorCode::timed_out, "no response"));
    report.unsent_from = 302;
    const Error error = report.error(false).value_or(Error());
    EXPECT_EQ(error.code, ErrorCode::timed_out);
    EXPECT_EQ(error.detail,
              "line 101 may not have been stored (all lines before it were, and 100 after it; stored: 1-100, 201-300; "
              "not stored: 301, 302 onwards; unknown: 101-200): no response; check that a majority of the nodes is "
              "running; the unknown lines may have been stored; check before you resend them");
}

TEST(LineReport, claims_that_nothing_changed_only_if_no_line_was_stored) {
    LineReport report;
    report.add_failed(1, 1,
                      Error(ErrorCode::timed_out, "late; nothing was changed; try again")
                          .with_outcome(Outcome::not_applied)
                          .with_advice());
    Error error = report.error(false).value_or(Error());
    EXPECT_TRUE(error.detail.ends_with("late; nothing was changed; try again")) << error.detail;
    EXPECT_EQ(error.outcome, Outcome::not_applied);
    report.stored.add(2, 2);
    error = report.error(false).value_or(Error());
    EXPECT_TRUE(error.detail.ends_with("): late; check that a majority of the nodes is running")) << error.detail;
    EXPECT_EQ(error.outcome, Outcome::unknown);
}

TEST(LineReport, gives_the_codes_advice_and_expresses_doubt_only_about_unknown_lines) {
    LineReport report;
    report.stored.add(1, 250);
    report.add_failed(251, 300, Error(ErrorCode::queue_full, "full"));
    const std::string advice = "): full; " + std::string(error_info(ErrorCode::queue_full).next_step);
    std::string text = report.error(false).value_or(Error()).to_string();
    EXPECT_TRUE(text.ends_with(advice)) << text;
    report.add_failed(301, 400, Error(ErrorCode::timed_out, "no response"));
    text = report.error(false).value_or(Error()).to_string();
    EXPECT_TRUE(text.ends_with(advice + "; the unknown lines may have been stored; check before you resend them"))
        << text;
}

}  // namespace
}  // namespace quern::cli
