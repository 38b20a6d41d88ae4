#include "system/queue/fingerprint.h"

#include "system/base/checksum.h"
#include "system/base/planted/planted_bug.h"
#include "system/queue/label.h"

namespace quern::queue {

namespace {

struct AddAsked {
    RollingHash& hash;

    void operator()(const Send& send) const {
        for (const SendEntry& entry : send.entries) {
            hash.add(entry.content);
            hash.add(uint64_t{entry.body_bytes});
            hash.add(static_cast<uint64_t>(entry.delay_ms));
            if (entry.label_bytes != 0) hash.add(uint64_t{entry.label_bytes});
        }
        // The routes are left out, since a retry may meet other subscriptions.
        if (PLANTED(recipients_in_fingerprint)) hash.add(as_bytes(send.routes));
    }
    void operator()(const Receive& receive) const {
        hash.add(uint64_t{receive.messages_max});
        hash.add(static_cast<uint64_t>(receive.visibility_ms));
        if (receive.attempt) hash.add(receive.attempt.high);
    }
    void operator()(const Delete& remove) const {
        for (const Receipt& receipt : remove.receipts) add(receipt);
    }
    // Errors are left out, since a leader without room drops them from one attempt, and perhaps not from the next.
    void operator()(const ChangeVisibility& change) const {
        for (const VisibilityChange& item : change.changes) {
            add(item.receipt);
            hash.add(static_cast<uint64_t>(item.visibility_ms));
        }
    }
    void operator()(const StartRedrive& start) const {
        hash.add(as_bytes(start.destination));
        hash.add(uint64_t{start.per_second});
        if (!start.choice) return;
        hash.add(as_bytes(start.choice.source));
        hash.add(start.choice.error ? uint64_t{hash_error(*start.choice.error)} : UINT64_MAX);
    }
    void operator()(const CancelRedrive& cancel) const { hash.add(cancel.id); }
    // A purge has no arguments, and the other commands have no token.
    void operator()(const auto&) const {}

    void add(const Receipt& receipt) const {
        hash.add(receipt.queue.value);
        hash.add(receipt.seq.value);
        hash.add(uint64_t{receipt.epoch.value});
    }
};

}  // namespace

uint64_t fingerprint(const Command& command) {
    RollingHash hash;
    hash.add(command.queue.value);
    hash.add(command.operation.index());
    if (PLANTED(token_of_one_record)) hash.add(command.record_version.value);
    std::visit(AddAsked{hash}, command.operation);
    return hash.value();
}

}  // namespace quern::queue
