// What requests on the catalogue have in common: a permit first, then either queries to the metadata group or a change
// of the catalogue. Subclasses say what comes next.
#pragma once

#include "system/balancer/permit.h"
#include "system/balancer/requests/active_request.h"

namespace quern::balancer {

class CatalogueRequest : public ActiveRequest {
public:
    CatalogueRequest(const Context& context, AnswerSink& sink, Identity& identity, Arrived arrived);
    bool may_take_effect() const override { return permitted_; }

protected:
    // Asks for the permission that the operation needs, on `queue_name` (empty: on no queue). If the queue must exist,
    // its record is looked up first. → permitted(), or the refusal is answered.
    enum class Target : uint8_t { none, listing, name, existing_queue, asker };  // everybody may ask about himself
    void authorise(Target target);
    // Asks for the permission anew, since the catalogue knew something newer than the permit. → permitted() again, or
    // the refusal is answered.
    void authorise_again();
    virtual void permitted() = 0;

    // Checks that this name or prefix has the mark of topics if, and only if, the request is about a topic.
    Result<void> check_kind(std::string_view name) const;

    // Valid from permitted() on.
    // Returns the name in the request. For one of another account it returns a name that no queue can have.
    metadata::QueueName own_name() const;
    const Granted& granted() const {
        QUERN_ASSERT(permitted_);
        return granted_;
    }
    // Returns a response without a body, with the time of the catalogue's last answer.
    wire::Response response_now() const;
    void finish_with(const metadata::QueueRecord& record);

    GroupCall call_;    // subclasses may use it while no request of this class runs
    ClusterTime time_;  // of the catalogue's last answer

private:
    void on_permit(Result<Granted> granted);

    Permit permit_;
    Granted granted_;
    bool permitted_ = false;
};

// A request that only reads the catalogue.
class CatalogueQuery : public CatalogueRequest {
public:
    using CatalogueRequest::CatalogueRequest;

protected:
    // Sends a query. → on_catalogue_reply(), or the error is answered.
    void ask_catalogue(wire::Query query, GroupId group = metadata_group);
    virtual void on_catalogue_reply(const wire::QueryReply& reply) = 0;

private:
    void on_reply(Result<GroupReply> result);
};

class CatalogueChange : public CatalogueRequest {
public:
    using CatalogueRequest::CatalogueRequest;

protected:
    using Change = decltype(metadata::Command::operation);

    // Sends a command with the client's token. Only with a token is it sent again after a lost answer. → changed(), or
    // the error is answered, also one that the catalogue's state machine gave. After stale_catalogue the permission is
    // asked for anew, at most Tuning::change_corrections_max times.
    void change(Change operation);
    virtual void changed(const metadata::Reply& reply) = 0;
    // Notes that the same change will be sent again, and that its token did not keep the last attempt's result. A copy
    // that was not answered may then still be carried out.
    void change_comes_again() { in_doubt_ |= call_.ambiguous(); }
    // Answers with the error, or with an unknown outcome if an earlier attempt may have been carried out.
    void change_failed(Error error);

private:
    void on_change_reply(Result<GroupReply> result);
    void correct(const Error& cause);

    unsigned corrections_ = 0;
    bool in_doubt_ = false;
};

}  // namespace quern::balancer
