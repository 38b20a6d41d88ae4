// What the requests have in common that change the record of a queue or a topic, and then tell its group.
#pragma once

#include "system/balancer/requests/catalogue_request.h"
#include "system/balancer/tasks/mover.h"

namespace quern::balancer {

class QueueChange : public CatalogueChange {
public:
    using CatalogueChange::CatalogueChange;

protected:
    using Kind = wire::ForwardHeader::Kind;

    // Returns the version at which the record in the reply was the newest. A repeated reply has the record as it was then.
    static CatalogueVersion version_seen(const metadata::Reply& reply);
    // The error for a token that was used for another request. Replies remembered by older versions did not say whose they
    // were, and of which request.
    static Error another_request();

    // Asks for the permission on the queue that the request names.
    void authorise_queue(Target target);
    // Returns the queue's name. A queue given by id is changed under its own name, whatever the request calls it.
    metadata::QueueName name() const { return granted().record ? granted().record->name : own_name(); }
    // Returns the queue that the permission is for. If there was none of that name, it returns an id that no queue has:
    // nobody has judged the policy of one that is made meanwhile.
    QueueId incarnation() const { return granted().record ? granted().record->id : QueueId{UINT64_MAX}; }
    // Returns the record in the answer to a change. If it is of another queue than the one asked for, returns null and
    // answers the request: nobody has judged what this user may do to that queue.
    const metadata::QueueRecord* take_record(const metadata::Reply& reply);
    // Sends an idempotent command to the queue's group, and to those of its other parts. `seen_at` is the catalogue
    // version at which the record was the newest. → on_group_result(), with code ok when it is done.
    void tell_group(const metadata::QueueRecord& record, CatalogueVersion seen_at, Kind kind);
    // → finish_confirmed() once the queue's group uses this record. Otherwise the outcome is unknown.
    void put_in_force(const metadata::QueueRecord& record, const metadata::Reply& reply);
    // By default, this goes on with put_in_force().
    virtual void on_group_result(const Error& error);
    virtual void finish_confirmed() { finish_with(record_); }
    // Removes the record of a dropped queue. `then` runs whether this succeeds or not: if not, the janitor does it
    // later.
    void forget_queue(const metadata::QueueRecord& record, Callback<void()> then);

    metadata::QueueRecord record_;  // from the catalogue's reply

private:
    // Reads the record of a queue. `then` gets nothing if the queue is forgotten.
    void read_record(QueueId queue, Callback<void(const std::optional<metadata::QueueRecord>&, CatalogueVersion)> then);
    void tell_next_part();
    // `then` runs if it is done.
    void tell_part(const metadata::QueueRecord& record, CatalogueVersion seen_at, Kind kind, Callback<void()> then);
    void forget_record(QueueId queue, Callback<void()> then);

    std::unique_ptr<Mover::Wait> copy_wait_;
    std::vector<metadata::Parts::Part> parts_left_;
    unsigned reads_ = 0;
};

}  // namespace quern::balancer
