// Starts real programs for tests, keeps their output and exit status, and ends them in any case.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

namespace quern::tests {

struct Output {
    int status = -1;  // exit status; 128 + signal if a signal ended it, -1 if time was up
    std::string out;
    std::string err;
};

// Runs `quern ARGUMENTS` to its end, at most `seconds`.
Output run_quern(const std::vector<std::string>& arguments, const std::string& input = "", int seconds = 60);

// A program in the background. Destruction kills it.
class Program {
public:
    // Starts `program`, which is quern or another program beside it. stdout and stderr go to `output_file`.
    Program(const std::vector<std::string>& arguments, std::string output_file, const std::string& program = "quern");
    ~Program();
    Program(const Program&) = delete;
    Program& operator=(const Program&) = delete;

    // Waits until `text` is in the output. Returns false if the program ends or time is up before.
    bool wait_for(const std::string& text, int seconds);
    void signal(int number) const;
    // Waits until the program ends, and returns its status as in Output::status.
    int wait(int seconds);
    std::string output() const;

private:
    pid_t pid_ = -1;
    std::string output_file_;
    int status_ = -1;
    bool ended_ = false;
};

// False also for a process that has ended and was not waited for yet.
bool process_runs(int pid);

// Checks again and again until the condition holds. Returns false if time is up before.
bool eventually(int seconds, const std::function<bool()>& holds);

// A directory that is removed with all in it.
class TemporaryFolder {
public:
    TemporaryFolder();
    ~TemporaryFolder();
    TemporaryFolder(const TemporaryFolder&) = delete;
    TemporaryFolder& operator=(const TemporaryFolder&) = delete;
    const std::string& path() const { return path_; }
    std::string operator/(const std::string& name) const { return path_ + "/" + name; }

private:
    std::string path_;
};

// Returns the first of `count` consecutive ports on which nobody listens. Each process gets others.
int free_ports(int count);
std::string read_file(const std::string& path);  // empty if there is none
void write_file(const std::string& path, const std::string& text);
// Returns a line for the file of a cluster's secret, which repeats one hexadecimal digit.
std::string secret_line(char digit);

// Listens on a port of 127.0.0.1 for as long as it lives.
class PortHolder {
public:
    explicit PortHolder(int port);
    ~PortHolder();
    PortHolder(const PortHolder&) = delete;
    PortHolder& operator=(const PortHolder&) = delete;

private:
    int socket_;
};

// Connects, writes `bytes`, and returns what it reads until the other side closes. After `seconds` it gives up and
// returns what came, with " (still open)".
std::string talk_to(int port, const std::string& bytes, int seconds);

}  // namespace quern::tests
