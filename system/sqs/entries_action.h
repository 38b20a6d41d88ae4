// What the actions have in common that come for one message and as a batch. The entries of a batch succeed or fail each
// by itself. Those that are in order go to the cluster in one request; subclasses know them by their places in it.
#pragma once

#include "system/sqs/action.h"

namespace quern::sqs {

constexpr size_t batch_entries_max = 10;
constexpr size_t batch_entry_id_bytes_max = 80;

class EntriesAction : public Action {
public:
    // The names of a batch's lists.
    struct Batch {
        Collection entries;
        Collection successful;
        Collection failed{"Failed", "BatchResultErrorEntry"};
    };
    // `batch` is null for one message; otherwise it outlives this object.
    EntriesAction(const Scope& scope, const Batch* batch) : Action(scope), batch_(batch) {}

    Step begin(const Input& input) final;
    Step answered(const wire::Response& response) override;
    Step refused(const Error& error) override;

protected:
    bool is_batch() const { return batch_ != nullptr; }
    // Reads an entry, and keeps it unless it has a fault.
    virtual void take(const Input& entry) = 0;
    // Returns the step for the entries that were kept.
    virtual Step request() = 0;
    // Returns what has become of each of them; nothing if the answer is of another kind.
    using Results = std::vector<std::optional<Fault>>;
    virtual std::optional<Results> results(const wire::Response& response) = 0;
    // Translates the cluster's refusal of all of them.
    virtual Fault refusal_of_all(const Error& error) const { return fault_of(error); }
    virtual Fault invalid_entry_id(std::string_view id) const;
    // Returns an entry's fault as the list of failed entries shows it.
    virtual Fault as_listed(const Fault& fault) const { return fault; }
    // Writes the result of one that has succeeded.
    virtual void write(size_t /*place*/) {}

private:
    struct Entry {
        std::string id;
        std::optional<Fault> fault;
        size_t place = 0;
    };
    std::optional<Fault> check_batch(const std::vector<Input>& entries) const;
    Step finish();

    const Batch* batch_;
    std::vector<Entry> entries_;
    size_t kept_ = 0;
};

}  // namespace quern::sqs
