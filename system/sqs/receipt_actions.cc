// The actions on receipts: DeleteMessage and ChangeMessageVisibility, and their batches.
#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/sqs/actions.h"
#include "system/sqs/entries_action.h"

namespace quern::sqs {

namespace {

Fault receipt_fault(std::string_view handle, ErrorCode code) {
    Fault fault = fault_of(Error(code));
    if (code == ErrorCode::receipt_invalid) {
        fault.message =
            fmt::format("The input receipt handle \"{}\" is not a valid receipt handle.", printable(handle));
    } else if (code == ErrorCode::receipt_stale) {
        fault = invalid_value("ReceiptHandle", handle,
                              "Message does not exist or is not available for visibility timeout change.");
        fault.native = code;
    }
    return fault;
}

template <typename Response>
class OnReceipts : public EntriesAction {
public:
    using EntriesAction::EntriesAction;

protected:
    // Keeps the entry's receipt, unless the entry has a fault. So it is read last.
    void take_receipt(const Input& entry) {
        const std::string_view handle = entry.required("ReceiptHandle");
        const Result<wire::ReceiptBytes> receipt = queue::receipt_from_text(handle);
        if (!receipt) entry.complain(receipt_fault(handle, ErrorCode::receipt_invalid));
        if (is_batch()) receipts_.reserve(batch_entries_max);
        if (entry.ok()) receipts_.push_back(*receipt);
    }

    virtual Fault refusal(size_t place, ErrorCode code) const {
        return receipt_fault(queue::receipt_to_text(receipts_[place]), code);
    }

    std::vector<wire::ReceiptBytes> receipts_;

private:
    std::optional<Results> results(const wire::Response& response) override {
        const auto* body = std::get_if<Response>(&response.body);
        if (body == nullptr || body->results.size() != receipts_.size()) return {};
        Results all(receipts_.size());
        for (size_t i = 0; i < all.size(); ++i) {
            if (body->results[i] == ErrorCode::ok) continue;
            all[i] = refusal(i, body->results[i]);
        }
        return all;
    }
};

class Delete final : public OnReceipts<wire::DeleteResponse> {
public:
    using OnReceipts::OnReceipts;

private:
    void take(const Input& entry) override { take_receipt(entry); }
    Step request() override { return ask(queue_, wire::DeleteRequest{receipts_}); }
    Fault refusal(size_t place, ErrorCode code) const override {
        if (code != ErrorCode::receipt_stale) return OnReceipts::refusal(place, code);
        Fault fault =
            invalid_value("ReceiptHandle", queue::receipt_to_text(receipts_[place]), "The receipt handle has expired.");
        fault.native = code;
        return fault;
    }
};

class ChangeVisibility final : public OnReceipts<wire::ChangeVisibilityResponse> {
public:
    using OnReceipts::OnReceipts;

private:
    void take(const Input& entry) override {
        const std::optional<int64_t> seconds = entry.number("VisibilityTimeout", visibility_range);
        if (!seconds) entry.complain(missing("VisibilityTimeout"));
        take_receipt(entry);
        if (entry.ok()) change_.entries.push_back({receipts_.back(), *seconds * 1000});
    }
    Step request() override { return ask(queue_, change_); }
    Fault refusal(size_t place, ErrorCode code) const override {
        if (code == ErrorCode::over_limit) {
            return fault_of(Error(code, "the message is visible again, and the queue has too many messages in flight"));
        }
        if (code != ErrorCode::invalid_argument) return OnReceipts::refusal(place, code);
        return invalid_value("VisibilityTimeout", std::to_string(change_.entries[place].visibility_ms / 1000),
                             "Total VisibilityTimeout for the message is beyond the limit [43200 seconds]");
    }

    wire::ChangeVisibilityRequest change_{.entries = {}, .renews_expired = true};
};

}  // namespace

std::unique_ptr<Action> delete_message(const Scope& scope) { return std::make_unique<Delete>(scope, nullptr); }

std::unique_ptr<Action> delete_message_batch(const Scope& scope) {
    static constexpr EntriesAction::Batch names{{"Entries", "DeleteMessageBatchRequestEntry"},
                                                {"Successful", "DeleteMessageBatchResultEntry"}};
    return std::make_unique<Delete>(scope, &names);
}

std::unique_ptr<Action> change_message_visibility(const Scope& scope) {
    return std::make_unique<ChangeVisibility>(scope, nullptr);
}

std::unique_ptr<Action> change_message_visibility_batch(const Scope& scope) {
    static constexpr EntriesAction::Batch names{{"Entries", "ChangeMessageVisibilityBatchRequestEntry"},
                                                {"Successful", "ChangeMessageVisibilityBatchResultEntry"}};
    return std::make_unique<ChangeVisibility>(scope, &names);
}

}  // namespace quern::sqs
