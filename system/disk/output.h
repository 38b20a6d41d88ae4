// The standard output of quern-disk. A failed write does not stop the work, but is reported at the end.
#pragma once

#include <cerrno>
#include <cstdio>
#include <string>
#include <system_error>

namespace quern::disk {

// Prints an error, and returns the exit status of a failed command.
inline int complain(const std::string& text) {
    std::fputs(("quern-disk: " + text + "\n").c_str(), stderr);
    return 1;
}

class Output {
public:
    void print_line(const std::string& line) {
        text_ += line + "\n";
        if (std::puts(line.c_str()) == EOF || std::fflush(stdout) != 0) error_ = {errno, std::generic_category()};
    }
    // Returns all lines, whether or not they could be printed.
    const std::string& text() const { return text_; }

    // Returns the exit status, which is never 0 if output was lost. `outcome` then tells the user what was done.
    int finish(int status, const std::string& outcome = "") const {
        constexpr int output_lost = 4;
        if (!error_) return status;
        complain("cannot write to standard output: " + error_.message() + (outcome.empty() ? "" : "; " + outcome));
        return status == 0 ? output_lost : status;
    }

private:
    std::string text_;
    std::error_code error_;
};

}  // namespace quern::disk
