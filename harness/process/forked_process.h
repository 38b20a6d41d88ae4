// A copy of this process, with a pipe back to it.
#pragma once

#include <string>
#include <string_view>

namespace quern::harness {

class ForkedProcess {
public:
    // Returns in both processes. The child must end with _exit(), and dies with the thread that has forked it.
    ForkedProcess();
    ~ForkedProcess();
    ForkedProcess(const ForkedProcess&) = delete;
    ForkedProcess& operator=(const ForkedProcess&) = delete;

    // 0 in the child; negative if there is no child, or no longer.
    int id() const { return id_; }
    bool is_child() const { return id_ == 0; }
    // This process's end of the pipe.
    int descriptor() const { return descriptor_; }

    // In the child: makes the pipe its standard error, so that the parent also gets its last words.
    void capture_errors() const;
    // Writes a line to standard error.
    static void tell(std::string_view mark, std::string_view line);

    // Waits for more text. Returns true once the child has closed the pipe.
    bool read();
    std::string& text() { return text_; }
    const std::string& text() const { return text_; }
    // Kills the child unless it is exiting already. Returns its status, as waitpid() does.
    int end();

private:
    int id_ = -1;
    int descriptor_ = -1;
    std::string text_;
};

}  // namespace quern::harness
