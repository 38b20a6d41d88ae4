// Does to the queues of the contract property what an administrator and the catalogue do: creates, changes, deletes and
// moves them, and takes and restores backups.
#pragma once

#include "tests/unit/queue/contract/cluster.h"

namespace quern::queue::contract {

class Administrator {
public:
    explicit Administrator(Cluster& cluster) : cluster_(cluster) {}

    void create(Record& queue);
    void drop(Record& queue);
    void set_attribute(Record& queue, Choices& choices);
    // Makes the record's attributes take effect; in a closed queue they do when it opens.
    void publish(Record& queue);
    // Takes the next step of the queue's move, or begins one.
    void move(Record& queue, Choices& choices);
    void finish_moves();
    void repeat_late(Choices& choices);
    // Takes a backup. Then it may replace the cluster with a restored one, or send one queue's backup to `target`.
    void back_up(const Record& target, Choices& choices);

private:
    struct Move {
        enum class Next : uint8_t { begin, seal, adopt, decide, drop_copy } next = Next::begin;
        CatalogueVersion version{};
        size_t other = 0;  // the group that does not serve the queue
        MessageSeq contents_from{};
    };
    using Backup = std::map<QueueId, std::vector<SavedMessage>>;

    void tell(size_t group, const Record& queue, CatalogueVersion version, Operation operation,
              const std::function<void()>& done = {});
    void ensure(Record& queue, const std::function<void()>& done);
    void adopt(const Record& queue, const Move& move, const QueueImageParts& parts);
    void decide(Record& queue, Move& move, bool has_moved);
    void finish_move(Record& queue);
    Backup read_backup();
    void restore(Record& queue, QueueId old, std::vector<SavedMessage> messages, bool repeats);
    void send_again(const Record& queue, const std::vector<SavedMessage>& messages);

    Cluster& cluster_;
    std::map<QueueId, Move> moves_;
    std::vector<std::pair<size_t, Command>> sent_;  // with their groups
    QueueId last_id_;
};

}  // namespace quern::queue::contract
