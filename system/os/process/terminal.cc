#include "system/os/process/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>

namespace quern::os {

Terminal::Terminal() {
    termios mode{};
    if (::tcgetattr(STDIN_FILENO, &mode) != 0) return;
    before_ = mode;
    mode.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    mode.c_cc[VMIN] = mode.c_cc[VTIME] = 0;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

Terminal::~Terminal() {
    if (before_) ::tcsetattr(STDIN_FILENO, TCSANOW, &*before_);
}

std::optional<char> Terminal::take_key() {
    char key = 0;
    return before_ && ::read(STDIN_FILENO, &key, 1) == 1 ? std::optional(key) : std::nullopt;
}

size_t Terminal::lines() const {
    winsize size{};
    return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : 24;
}

}  // namespace quern::os
