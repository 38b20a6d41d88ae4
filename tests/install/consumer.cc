// Prints messages until none came for two seconds:  consumer QUEUE
#include <quern/client.h>
#include <iostream>

int main(int argc, char** argv) {
    const std::string queue = argc > 1 ? argv[1] : "jobs";
    quern::Client client;  // finds the cluster as the command `quern` does
    for (;;) {
        const auto messages = client.receive(queue, 10, std::chrono::seconds(2));
        if (!messages) std::cerr << messages.error().text << '\n';
        if (!messages || messages->empty()) return messages ? 0 : 1;
        for (const quern::Message& message : *messages) {
            std::cout << message.body << std::endl;  // the work; the message stays leased meanwhile
            // A message whose work failed can be received again after ten seconds.
            const auto ended = std::cout ? client.done(message) : client.give_back(message, std::chrono::seconds(10));
            if (!ended) std::cerr << ended.error().text << '\n';
        }
    }
}
