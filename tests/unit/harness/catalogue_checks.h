// The fixture for the checkers of everything that is not a message.
#pragma once

#include <gtest/gtest.h>

#include "harness/checkers/checkers.h"
#include "system/metadata/validate.h"

namespace quern::harness {

// A history with the queues "orders" and "dead". Each call takes 10 ms and begins 10 ms after the one before.
class CatalogueChecks : public testing::Test {
protected:
    CatalogueChecks() {
        history_.operations.reserve(100);  // tests hold references
        add(OpKind::create_queue).attributes.visibility_ms = 1'500;
        add(OpKind::create_queue, "dead");
    }

    Operation& add(OpKind kind, const std::string& queue = "orders") {
        Operation& op = history_.operations.emplace_back();
        op.kind = kind;
        op.queue = queue;
        op.invoked_ns = std::ssize(history_.operations) * 20'000'000;
        op.returned_ns = op.invoked_ns + 10'000'000;
        op.outcome = OpOutcome::ok;
        return op;
    }
    Operation& add_sqs(OpKind kind, const std::string& queue = "orders") {
        Operation& op = add(kind, queue);
        op.protocol = Protocol::sqs_json;
        op.sqs.attempts = 1;
        return op;
    }
    Operation& set(Attribute attribute, int64_t value, const std::string& queue = "orders") {
        Operation& op = add(OpKind::set_attributes, queue);
        op.attribute_mask = mask_of(attribute);
        metadata::attribute_table()[static_cast<size_t>(attribute)].set(op.attributes, value);
        return op;
    }
    Operation& set_target(const std::string& queue, const std::string& target) {
        Operation& op = set(Attribute::receives_max, 2, queue);
        op.attribute_mask |= dead_letter_queue_mask;
        op.policy.dead_letter_queue = target;
        return op;
    }
    Operation& status(int64_t visibility_ms) {
        Operation& op = add(OpKind::status);
        op.attributes.visibility_ms = visibility_ms;
        return op;
    }
    Operation& send(const std::string& queue = "orders") {
        Operation& op = add(OpKind::send, queue);
        op.sent.emplace_back();
        return op;
    }
    Operation& redrives(OpKind kind, std::vector<RedriveInfo> infos) {
        Operation& op = add(kind, "dead");
        op.redrives = std::move(infos);
        return op;
    }
    static Operation& reject(Operation& op, ErrorCode error) {
        op.outcome = OpOutcome::fail;
        op.error = error;
        return op;
    }
    static Operation& accept(Operation& op) {
        op.outcome = OpOutcome::ok;
        op.error = ErrorCode::ok;
        return op;
    }
    void take_back() { history_.operations.pop_back(); }

    // Returns the first violation, as "Q33: ...", or "none".
    std::string violation() const {
        const AttributeTimeline timeline(history_);
        Verdict verdict;
        check_existence(history_, timeline, options_, verdict);
        check_application_errors(history_, timeline, options_, verdict);
        check_listings(history_, timeline, options_, verdict);
        check_redrives(history_, timeline, verdict);
        check_readback(history_, timeline, verdict);
        return verdict.good() ? "none" : verdict.violations()[0].invariant + ": " + verdict.violations()[0].text;
    }
    testing::AssertionResult reports(std::string_view start) const {
        const std::string found = violation();
        return found.starts_with(start) ? testing::AssertionSuccess() : testing::AssertionFailure() << found;
    }
    testing::AssertionResult is_legal() const { return reports("none"); }

    History history_;
    CheckOptions options_{.started_wall_ms = 1, .changes_recorded = true};
};

}  // namespace quern::harness
