// What calls on a queue with parts use of their client.
#pragma once

#include "system/client/options.h"
#include "system/io/env.h"
#include "system/wire/client_messages.h"

namespace quern::client {

// A call as its caller gave it.
struct Asked {
    using Done = Callback<void(Result<wire::Response>)>;

    wire::Request request;
    BufferChain contents;  // of a send
    Done done;
    CallOptions options;
    bool in_doubt = false;  // an attempt of this receive may have leased messages that it did not return
};

// No list of partitions has this version. So a request with it is never applied, and gets the current list.
constexpr CatalogueVersion outdated_list{1};

class PartedCall;

class PartCalls {
public:
    virtual ~PartCalls() = default;
    virtual Env& env() = 0;
    virtual const Options& options() const = 0;
    // Starts a call on one part, which the request names by its id. `done` runs from the loop. Returns 0 if the call was
    // refused at once; then it cannot be cancelled.
    virtual uint64_t call_part(Asked asked) = 0;
    virtual void cancel(uint64_t call) = 0;
    // Removes a call that is over, and returns it.
    virtual std::unique_ptr<PartedCall> end_parted(uint64_t id) = 0;
    // Starts a call anew under its id, since its queue is gone. Another one may have the name by now.
    virtual void call_by_name(uint64_t id, Asked asked) = 0;
};

}  // namespace quern::client
