// Does what worker.cc does, but has its messages pushed, and fetched ahead:  subscriber QUEUE
#include <quern/client.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <fstream>
#include <iostream>
#include <mutex>

namespace {

volatile std::sig_atomic_t stopping = 0;

// Your work goes here. It may run twice for one message.
bool work(const std::string& path) {
    std::ifstream file(path);
    const auto lines = std::count(std::istreambuf_iterator<char>(file), {}, '\n');
    return file.is_open() && std::cout << path << ' ' << lines << std::endl;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string queue = argc > 1 ? argv[1] : "jobs";
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    // The handler runs in the client's thread, so it only passes on what it gets.
    std::mutex mutex;
    std::condition_variable arrived;
    std::deque<quern::Result<quern::Message>> inbox;
    quern::Client client;
    const auto subscribed = client.subscribe(queue, {/* credit */ 1, /* prefetch */ 100}, [&](auto pushed) {
        const std::lock_guard lock(mutex);
        inbox.push_back(std::move(pushed));
        arrived.notify_one();
    });
    if (!subscribed) {
        std::cerr << subscribed.error().text << '\n';
        return 1;
    }

    while (!stopping) {
        std::unique_lock lock(mutex);
        if (!arrived.wait_for(lock, std::chrono::milliseconds(200), [&] { return !inbox.empty(); })) continue;
        const quern::Result<quern::Message> message = std::move(inbox.front());
        inbox.pop_front();
        lock.unlock();
        if (!message) {
            std::cerr << message.error().text << '\n';  // the subscription goes on
            continue;
        }
        const bool good = work(message->body);
        if (stopping) (void)client.unsubscribe(queue);  // before the credit returns
        const std::chrono::seconds pause(1 << std::min(message->receive_count - 1, 8u));
        const auto ended = good ? client.done(*message) : client.give_back(*message, pause);
        if (!ended) std::cerr << ended.error().text << '\n';
    }
    return client.unsubscribe(queue) ? 0 : 1;
}
