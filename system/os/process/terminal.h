// The terminal of a command that redraws its screen. While this object lives, keys come one by one and are not echoed.
#pragma once

#include <termios.h>

#include <cstddef>
#include <optional>

namespace quern::os {

class Terminal {
public:
    Terminal();
    ~Terminal();
    Terminal(const Terminal&) = delete;
    Terminal& operator=(const Terminal&) = delete;

    // Returns a key that was pressed, without waiting.
    std::optional<char> take_key();
    size_t lines() const;

private:
    std::optional<termios> before_;  // nothing: stdin is no terminal
};

}  // namespace quern::os
