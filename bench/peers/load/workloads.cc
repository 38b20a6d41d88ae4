#include "bench/peers/load/workloads.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <charconv>
#include <ctime>
#include <fstream>
#include <mutex>
#include <optional>
#include <thread>
#include <unordered_map>

namespace peers {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr uint64_t replicas = 3;
constexpr uint64_t senders_max = 4;
constexpr uint64_t unreceived_max = 2000;  // keeps senders from outrunning the receivers of a cycle
constexpr auto stall_max = 30s;
constexpr size_t digits =
    16;  // a body starts with its id and its send time, in hexadecimal because SQS takes only text

double microseconds(Clock::duration duration) { return std::chrono::duration<double, std::micro>(duration).count(); }

// The numeric field of a file in /proc or /sys, counted from 1.
std::optional<double> field_of(const std::string& path, int field) {
    std::ifstream file(path);
    std::string word;
    for (int i = 0; i < field; ++i) file >> word;
    return file ? std::optional(std::stod(word)) : std::nullopt;
}

// Includes children that have ended, such as those that rewrite Redis's log.
double cpu_us(pid_t pid) {
    clockid_t clock{};
    timespec time{};
    if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &time) != 0) {
        fail(fmt::format("process {} has ended", pid));
    }
    const std::string stat = fmt::format("/proc/{}/stat", pid);
    const double ticks = field_of(stat, 16).value_or(0) + field_of(stat, 17).value_or(0);
    return double(time.tv_sec) * 1e6 + double(time.tv_nsec) / 1e3 + ticks * 1e6 / double(sysconf(_SC_CLK_TCK));
}

std::optional<double> disk_flushes(const std::string& folder) {
    struct stat status {};
    if (stat(folder.c_str(), &status) != 0) return std::nullopt;
    std::string device = fmt::format("/sys/dev/block/{}:{}/", major(status.st_dev), minor(status.st_dev));
    if (field_of(device + "partition", 1)) device += "../";  // the kernel counts flushes only for whole disks
    return field_of(device + "stat", 16);
}

struct Sample {
    Clock::time_point time;
    uint64_t messages = 0;
    double server_cpu_us = 0;
    double client_cpu_us = 0;
    std::optional<double> flushes;
    double written_bytes = 0;
};

Sample take_sample(const Options& options, uint64_t messages) {
    Sample sample{Clock::now(), messages, 0, cpu_us(getpid()), disk_flushes(options.data)};
    for (const uint64_t pid : options.pids) {
        sample.server_cpu_us += cpu_us(pid_t(pid));
        // The kernel counts `write_bytes`, and then `cancelled_write_bytes`: pages that were deleted before their write.
        const std::string io = fmt::format("/proc/{}/io", pid);
        sample.written_bytes += field_of(io, 12).value_or(0) - field_of(io, 14).value_or(0);
    }
    return sample;
}

void add_costs(Figures& figures, const Options& options, const Sample& first, const Sample& last) {
    const auto messages = double(last.messages - first.messages);
    if (messages == 0) fail("no message completed while measuring");
    figures["rate"] = messages / microseconds(last.time - first.time) * 1e6;
    figures["client_cpu_us"] = (last.client_cpu_us - first.client_cpu_us) / messages;
    if (!options.pids.empty()) figures["server_cpu_us"] = (last.server_cpu_us - first.server_cpu_us) / messages;
    const double written = last.written_bytes - first.written_bytes;
    if (written > 0) figures["written"] = written / (messages * double(options.size * replicas));
    if (first.flushes && last.flushes) figures["flushes"] = (*last.flushes - *first.flushes) / messages;
}

std::string random_letters(size_t size) {
    std::string letters(size, 'a');
    uint32_t state = 1;
    for (char& letter : letters) {
        state = state * 1664525 + 1013904223;
        letter = char('a' + (state >> 24) % 26);
    }
    return letters;
}

uint64_t number_at(std::string_view body, size_t offset) {
    uint64_t number = 0;
    const char* end = body.data() + offset + digits;
    if (std::from_chars(end - digits, end, number, 16).ptr != end) fail("a received body is damaged");
    return number;
}

// The threads of one run. Messages have the ids 0, 1, 2 and so on. The first error stops all threads.
class Load {
public:
    Load(const Options& options, Backend& backend, uint64_t count)
        : options_(options),
          backend_(backend),
          count_(count),
          copies_(options.copies()),
          steady_(options.workload == "steady"),
          body_(random_letters(options.size)) {}
    ~Load() { stop(); }

    std::atomic<uint64_t> acknowledged = 0;
    std::atomic<uint64_t> received = 0;

    // Latencies are recorded in between. A steady load goes by when a send was due, so that a stall at the end counts.
    void start_measuring() { measured_from_ = Clock::now(); }
    void stop_measuring() { measured_until_ = Clock::now(); }

    void start_receivers() {
        has_receivers_ = true;
        for (uint64_t i = 0; i < options_.receivers; ++i) {
            start(receivers_,
                  [this, i, receiver = std::shared_ptr(backend_.receiver())] { receive(*receiver, i % copies_); });
        }
    }

    void start_senders() {
        const uint64_t batches = options_.in_flight / options_.batch;
        const uint64_t senders = options_.rate > 0 ? 1 : std::min(senders_max, batches);
        for (uint64_t i = 0; i < senders; ++i) {
            const uint64_t window = (batches + i) / senders * options_.batch;
            start(senders_,
                  [this, window, sender = std::shared_ptr(backend_.sender(window))] { send(*sender, window); });
        }
    }

    // Returns when all submitted messages are acknowledged. The receivers then take the backlog, too.
    void stop_senders() {
        sending_ = false;
        senders_.clear();
        backlog_ = 0;
    }

    void stop() {
        stop_senders();
        receiving_ = false;
        receivers_.clear();
    }

    // Also returns after an error, or if the counter stalls.
    void wait_for(const std::atomic<uint64_t>& counter, uint64_t goal) const {
        auto progress = Clock::now();
        for (uint64_t seen = 0; counter < goal && !failed_ && Clock::now() < progress + stall_max;) {
            if (counter != seen) progress = Clock::now();
            seen = counter;
            std::this_thread::sleep_for(2ms);
        }
    }

    // The methods below need the threads to be stopped.

    void check_errors() const {
        if (failed_) fail(error_);
    }

    void check_deliveries(uint64_t sent, Figures& figures) const {
        std::vector<bool> seen(sent);
        uint64_t unique = 0;
        for (const uint64_t id : ids_) {
            if (id >= sent) fail(fmt::format("message {} was received but never sent", id));
            unique += !seen[id];
            seen[id] = true;
        }
        const uint64_t missing = sent - unique, duplicates = ids_.size() - unique;
        figures["missing"] = double(missing);
        figures["duplicates"] = double(duplicates);
        if (missing + duplicates == 0) return;
        fail(fmt::format("of {} acknowledged messages {} are missing; {} duplicates", sent, missing, duplicates));
    }

    void add_latencies(Figures& figures) {
        if (latencies_us_.empty()) fail("no message completed while measuring");
        std::ranges::sort(latencies_us_);
        figures["p50_us"] = latencies_us_[latencies_us_.size() / 2];
        figures["p99_us"] = latencies_us_[latencies_us_.size() * 99 / 100];
        if (!steady_) return;
        figures["p999_us"] = latencies_us_[latencies_us_.size() * 999 / 1000];
        figures["max_us"] = latencies_us_.back();
        figures["timed"] = double(latencies_us_.size());
        figures.max_us_by_second = max_us_by_second_;
    }

private:
    void start(std::vector<std::jthread>& threads, std::function<void()> work) {
        threads.emplace_back([this, work = std::move(work)] {
            try {
                work();
            } catch (const std::exception& error) {
                const std::lock_guard lock(mutex_);
                if (!failed_.exchange(true)) error_ = error.what();
            }
        });
    }

    bool is_measured(Clock::time_point time) const {
        return time >= measured_from_.load() && time < measured_until_.load();
    }
    bool has_more_to_send(Clock::time_point due) const {
        return (sending_ || (steady_ && is_measured(due))) && next_id_ < count_;
    }
    bool receivers_lag() const { return has_receivers_ && !steady_ && next_id_ >= received / copies_ + unreceived_max; }

    // Only the one sender of a steady load calls it.
    void note_by_second(Clock::time_point due, double latency_us) {
        const auto second = size_t((due - measured_from_.load()) / 1s);
        if (second >= max_us_by_second_.size()) max_us_by_second_.resize(second + 1);
        max_us_by_second_[second] = std::max(max_us_by_second_[second], latency_us);
    }

    void send(Sender& sender, uint64_t window) {
        const Clock::duration gap = options_.rate > 0 ? Clock::duration(1s) * options_.batch / options_.rate : 0s;
        std::unordered_map<uint64_t, Clock::time_point> pending;
        std::vector<uint64_t> ids;
        std::vector<double> latencies_us;
        std::string body = body_;
        auto due = Clock::now(), progress = due;
        while (!failed_ && (has_more_to_send(due) || !pending.empty())) {
            const auto may_send = [&] {
                return has_more_to_send(due) && pending.size() + options_.batch <= window && !receivers_lag();
            };
            while (may_send() && Clock::now() >= due) {
                const uint64_t first = next_id_.fetch_add(options_.batch);
                for (uint64_t id = first; id < std::min(first + options_.batch, count_); ++id) {
                    const auto now = Clock::now();
                    pending[id] = steady_ ? due : now;
                    fmt::format_to(body.data(), "{:016x}{:016x}", id, now.time_since_epoch().count());
                    sender.submit(id, body);
                }
                due = acknowledged < options_.backlog ? Clock::now() : due + gap;  // the backlog comes at full speed
            }
            if (pending.empty()) {
                progress = Clock::now();
                std::this_thread::sleep_until(due > progress ? due : progress + 1ms);
                continue;
            }
            const auto until_due = std::chrono::ceil<std::chrono::microseconds>(due - Clock::now());
            ids.clear();
            sender.collect(ids, options_.rate > 0 && may_send() ? std::max(1us, until_due) : 1s);
            const auto now = Clock::now();
            for (const uint64_t id : ids) {
                const auto entry = pending.extract(id);
                if (!entry) fail(fmt::format("message {} was acknowledged but is not in flight", id));
                progress = now;
                if (steady_ ? !is_measured(entry.mapped()) : has_receivers_ || !is_measured(now)) continue;
                latencies_us.push_back(microseconds(now - entry.mapped()));
                if (steady_) note_by_second(entry.mapped(), latencies_us.back());
            }
            acknowledged += ids.size();
            if (now > progress + stall_max) fail(fmt::format("{} sends were never acknowledged", pending.size()));
        }
        keep({}, latencies_us);
    }

    void receive(Receiver& receiver, uint64_t copy) {
        std::vector<uint64_t> ids;
        std::vector<double> latencies_us;
        const Receiver::Handler handler = [&](std::string_view body) {
            const auto now = Clock::now();
            if (body.size() != body_.size() || !body.ends_with(std::string_view(body_).substr(2 * digits))) {
                fail("a received body is damaged");
            }
            ids.push_back(number_at(body, 0) * copies_ + copy);
            const Clock::time_point sent{Clock::duration(number_at(body, digits))};
            if (!steady_ && is_measured(now)) latencies_us.push_back(microseconds(now - sent));
            ++received;
        };
        while (receiving_ && !failed_) {
            const bool surplus = backlog_ == 0 || acknowledged > received + backlog_;
            surplus ? receiver.receive(handler) : std::this_thread::sleep_for(5ms);
        }
        receiver.finish();
        keep(ids, latencies_us);
    }

    void keep(const std::vector<uint64_t>& ids, const std::vector<double>& latencies_us) {
        const std::lock_guard lock(mutex_);
        ids_.insert(ids_.end(), ids.begin(), ids.end());
        latencies_us_.insert(latencies_us_.end(), latencies_us.begin(), latencies_us.end());
    }

    const Options& options_;
    Backend& backend_;
    const uint64_t count_;
    const uint64_t copies_;  // of each message; the receivers know copy c of message m as m * copies_ + c
    const bool steady_;
    const std::string body_;
    std::atomic<uint64_t> backlog_ = options_.backlog;
    std::atomic<Clock::time_point> measured_from_ = Clock::time_point::max();
    std::atomic<Clock::time_point> measured_until_ = Clock::time_point::max();
    std::vector<double> max_us_by_second_;
    bool has_receivers_ = false;
    std::atomic<uint64_t> next_id_ = 0;
    std::atomic<bool> sending_ = true;
    std::atomic<bool> receiving_ = true;
    std::atomic<bool> failed_ = false;
    std::mutex mutex_;  // for the next three
    std::string error_;
    std::vector<uint64_t> ids_;  // of the received messages
    std::vector<double> latencies_us_;
    std::vector<std::jthread> senders_;
    std::vector<std::jthread> receivers_;
};

// Waits, because RabbitMQ and NATS do not confirm deletes.
void check_stored(Backend& backend, uint64_t expected) {
    const auto deadline = Clock::now() + stall_max;
    for (uint64_t stored = backend.stored(); stored != expected; stored = backend.stored()) {
        if (Clock::now() > deadline) fail(fmt::format("the queue holds {} messages, not {}", stored, expected));
        std::this_thread::sleep_for(50ms);
    }
}

void run_timed(const Options& options, Backend& backend, Figures& figures) {
    const bool receives = options.workload != "send";
    Load load(options, backend, UINT64_MAX);
    const std::atomic<uint64_t>& completed = options.workload == "cycle" ? load.received : load.acknowledged;
    if (receives) load.start_receivers();
    load.start_senders();
    load.wait_for(completed, options.backlog + 1);
    std::this_thread::sleep_for(std::chrono::milliseconds(options.warmup_ms));
    const Sample first = take_sample(options, completed);
    load.start_measuring();
    if (options.workload == "steady") fmt::print(stderr, "measuring\n");
    std::this_thread::sleep_for(std::chrono::milliseconds(options.measure_ms));
    load.stop_measuring();
    const Sample last = take_sample(options, completed);
    if (options.workload == "steady") figures["waiting"] = double(load.acknowledged) - double(load.received);
    load.stop_senders();
    const uint64_t copies = load.acknowledged * options.copies();
    load.wait_for(load.received, receives ? copies : 0);
    load.stop();

    load.check_errors();
    figures["messages"] = double(load.acknowledged);
    add_costs(figures, options, first, last);
    load.add_latencies(figures);
    if (receives) load.check_deliveries(copies, figures);
    check_stored(backend, receives ? 0 : copies);
    // The latency of a system that skips part of the load would look better than it is. A steady load skips none.
    if (options.workload != "steady" && figures["rate"] < 0.9 * double(options.rate))
        fail("the system did not keep up with the rate");
}

void run_counted(const Options& options, Backend& backend, Figures& figures) {
    const bool receives = options.workload != "fill";
    Load load(options, backend, options.count);
    const std::atomic<uint64_t>& completed = receives ? load.received : load.acknowledged;
    if (receives) load.start_receivers();
    if (options.workload != "drain") load.start_senders();
    const Sample first = take_sample(options, 0);  // after the search for the leader
    load.wait_for(completed, options.count);
    const Sample last = take_sample(options, completed);
    load.stop();

    load.check_errors();
    figures["messages"] = double(completed);
    if (receives) load.check_deliveries(options.count, figures);
    add_costs(figures, options, first, last);
    check_stored(backend, receives ? 0 : options.count);
}

}  // namespace

void run_workload(const Options& options, Backend& backend, Figures& figures) {
    if (options.workload != "drain") backend.create_queue();
    const bool counted = options.workload == "fill" || options.workload == "drain" || options.workload == "flow";
    (counted ? run_counted : run_timed)(options, backend, figures);
    if (!options.keeps_queue) backend.delete_queue();
}

}  // namespace peers
