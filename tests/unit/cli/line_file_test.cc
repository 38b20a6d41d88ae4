#include "system/cli/queue/line_file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

namespace quern::cli {
namespace {

// Makes a new terminal the standard input for as long as it lives.
class Terminal {
public:
    Terminal() : keyboard_(::posix_openpt(O_RDWR | O_NOCTTY)), input_before_(::dup(STDIN_FILENO)) {
        EXPECT_EQ(::grantpt(keyboard_), 0);
        EXPECT_EQ(::unlockpt(keyboard_), 0);
        const int screen = ::open(::ptsname(keyboard_), O_RDWR | O_NOCTTY);
        EXPECT_GE(screen, 0);
        ::dup2(screen, STDIN_FILENO);
        ::close(screen);
        std::clearerr(stdin);
    }
    ~Terminal() {
        ::dup2(input_before_, STDIN_FILENO);
        ::close(input_before_);
        ::close(keyboard_);
        std::clearerr(stdin);
    }
    Terminal(const Terminal&) = delete;
    Terminal& operator=(const Terminal&) = delete;

    void type(std::string_view keys) const {
        EXPECT_EQ(::write(keyboard_, keys.data(), keys.size()), static_cast<ssize_t>(keys.size()));
    }

private:
    int keyboard_;
    int input_before_;
};

TEST(StandardInput, a_message_typed_on_a_terminal_ends_with_the_first_ctrl_d) {
    const Terminal terminal;
    // What follows the first Ctrl-D (4) would be read by a second attempt.
    terminal.type("hello\n\x04more\n\x04\x04");
    testing::internal::CaptureStderr();
    const Result<std::string> message = read_standard_input();
    EXPECT_EQ(testing::internal::GetCapturedStderr(), "quern: type the message, then Ctrl-D on a line of its own\n");
    ASSERT_TRUE(message.has_value());
    EXPECT_EQ(*message, "hello\n");
}

}  // namespace
}  // namespace quern::cli
