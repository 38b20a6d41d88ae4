#include "system/topic/filter.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "system/topic/filter_policy.h"
#include "system/wire/last_error_text.h"

namespace quern::topic {

namespace {

using Scalars = std::vector<Scalar>;

// Finds the values of a message by key, and remembers them for the next filter.
class MessageValues {
public:
    MessageValues(std::string_view body, const wire::AttributeList& attributes, int64_t steps)
        : budget{steps}, body_(body), attributes_(attributes) {}

    // False if no filter of this scope matches, not even one that asks for a key to be absent.
    bool has_keys(metadata::FilterScope scope) {
        if (scope == metadata::FilterScope::attributes) return !attributes_.empty();
        if (!tree_) tree_.emplace(JsonTree::parse(body_));
        return *tree_ && (*tree_)->root().kind == JsonKind::object;
    }

    // Needs has_keys().
    const Scalars& at(metadata::FilterScope scope, const std::string& path) {
        const bool in_body = scope == metadata::FilterScope::body;
        budget.spend(4 + path.size() / 16);
        const auto [found, is_new] = (in_body ? in_body_ : in_attributes_).try_emplace(path);
        if (is_new && in_body) collect((*tree_)->root(), path, 0, found->second);
        if (is_new && !in_body) collect_attribute(path, found->second);
        return found->second;
    }

    StepBudget budget;

private:
    void collect_attribute(const std::string& name, Scalars& values) {
        if (!budget.spend(attributes_.size())) return;
        const auto one = std::ranges::find(attributes_, name, &wire::MessageAttribute::name);
        if (one == attributes_.end() || one->is_binary()) return;
        if (one->type != "String.Array") {
            values.push_back(
                Scalar::of(one->type.starts_with("Number") ? JsonKind::number : JsonKind::string, one->value));
        } else if (Result<JsonTree> list = JsonTree::parse(one->value)) {
            collect(lists_.emplace_back(std::move(*list)).root(), {}, 1, values);
        }
    }

    // Appends the scalars at `path`. Arrays on the way stand for each of their elements, and a key may have dots.
    // `from` is where the part of the path begins that is still to be found; beyond its end if none is.
    void collect(const JsonNode& root, std::string_view path, size_t from, Scalars& values) {
        std::vector<std::pair<const JsonNode*, size_t>> pending{{&root, from}};
        for (size_t i = 0; i < pending.size(); ++i) {
            const auto [node, begin] = pending[i];
            const bool arrived = begin > path.size();
            if (arrived && node->is_scalar()) values.push_back(Scalar::of(node->kind, node->text));
            if (arrived && node->kind == JsonKind::object) continue;
            for (const JsonNode* child = node->first(); child != node->next(); child = child->next()) {
                if (!budget.spend(1 + child->key.size() / 64)) return;
                if (node->kind == JsonKind::array) {
                    pending.emplace_back(child, begin);
                } else if (const size_t end = begin + child->key.size();
                           path.substr(begin).starts_with(child->key) && (end == path.size() || path[end] == '.')) {
                    pending.emplace_back(child, end + 1);
                }
            }
        }
    }

    std::string_view body_;
    const wire::AttributeList& attributes_;
    std::optional<Result<JsonTree>> tree_;
    std::vector<JsonTree> lists_;  // of the attributes of type String.Array
    std::map<std::string, Scalars> in_body_;
    std::map<std::string, Scalars> in_attributes_;
};

bool accepts(const KeyRule& rule, const Scalar& value, StepBudget& budget) {
    if (rule.if_present && value.kind != JsonKind::null && !value.text.empty()) return true;
    return rule.accepted.contains(value, budget) ||
           std::ranges::any_of(rule.anything_but, [&](const ValueSet& set) { return !set.contains(value, budget); });
}

std::string shown_value(const Scalar& value) {
    constexpr size_t shown_bytes = 80;
    std::string text = wire::as_last_error(value.text.substr(0, shown_bytes));
    if (value.text.size() > shown_bytes) text += "...";
    return value.kind == JsonKind::string ? '"' + text + '"' : text;
}

// Judges one message by one filter.
struct Matcher {
    MessageValues& message;
    metadata::FilterScope scope;
    std::vector<std::string>* reasons = nullptr;

    bool holds(const KeyRule& rule) const {
        const Scalars& values = message.at(scope, rule.path);
        const auto found = std::ranges::find_if(values, [&](const Scalar& value) {
            return message.budget.left < 0 || accepts(rule, value, message.budget);
        });
        const bool result = values.empty() ? rule.if_absent : found != values.end();
        if (reasons == nullptr) return result;
        const std::string key = wire::as_last_error(rule.path);
        const std::string_view verb = result ? "accepts" : "does not accept";
        if (values.empty()) {
            reasons->push_back(fmt::format("\"{}\" has no value, which the filter {}.", key, verb));
        } else if (values.size() == 1 || result) {
            reasons->push_back(fmt::format("\"{}\" {} {}, which the filter {}.", key, values.size() == 1 ? "is" : "has",
                                           shown_value(result ? *found : values.front()), verb));
        } else {
            reasons->push_back(fmt::format("\"{}\" has {} values, and the filter accepts none.", key, values.size()));
        }
        return result;
    }

    bool holds(const std::vector<Clause>& choice) const {
        const size_t before = reasons != nullptr ? reasons->size() : 0;
        for (const Clause& branch : choice) {
            const size_t own = reasons != nullptr ? reasons->size() : 0;
            if (!holds(branch)) continue;
            forget(before, own);
            return true;
        }
        return false;
    }

    // The reasons that stay are those of all parts if it holds, and else those of the parts that fail.
    bool holds(const Clause& clause) const {
        const auto holds_part = [this](const auto& part) { return this->holds(part); };
        if (reasons == nullptr) {
            return std::ranges::all_of(clause.keys, holds_part) && std::ranges::all_of(clause.choices, holds_part);
        }
        const size_t before = reasons->size();
        bool all = true;
        const auto judge = [&](const auto& part) {
            const size_t own = reasons->size();
            const bool result = holds_part(part);
            if (all && !result) forget(before, own);
            if (!all && result) forget(own, reasons->size());
            all = all && result;
        };
        std::ranges::for_each(clause.keys, judge);
        std::ranges::for_each(clause.choices, judge);
        return all;
    }

    void forget(size_t first, size_t end) const {
        if (reasons != nullptr) reasons->erase(reasons->begin() + first, reasons->begin() + end);
    }
};

}  // namespace

struct FilterInput::Impl {
    MessageValues values;
};

FilterInput::FilterInput(std::string_view body, const wire::AttributeList& attributes, int64_t steps)
    : impl_(new Impl{{body, attributes, steps}}) {}
FilterInput::~FilterInput() = default;

int64_t FilterInput::steps_left() const { return impl_->values.budget.left; }

struct Filter::Impl {
    Clause clause;
    metadata::FilterScope scope;
};

Result<Filter> Filter::parse(std::string_view text, metadata::FilterScope scope) {
    Result<Clause> clause = parse_filter_policy(text, scope);
    if (!clause) return fail(std::move(clause.error()));
    Filter filter;
    if (!clause->empty()) filter.impl_ = std::make_shared<const Impl>(Impl{std::move(*clause), scope});
    return filter;
}

bool Filter::matches(const FilterInput& message) const {
    if (matches_everything()) return true;
    MessageValues& values = message.impl_->values;
    if (values.budget.left < 0 || !values.has_keys(impl_->scope)) return false;
    return Matcher{values, impl_->scope}.holds(impl_->clause) && values.budget.left >= 0;
}

Filter::Verdict Filter::explain(const FilterInput& message) const {
    if (matches_everything()) return {true, {"There is no filter, so every message matches."}};
    MessageValues& values = message.impl_->values;
    if (!values.has_keys(impl_->scope)) {
        const bool in_body = impl_->scope == metadata::FilterScope::body;
        return {false, {in_body ? "The body is not a JSON object." : "The message has no attributes."}};
    }
    Verdict verdict;
    verdict.matches = Matcher{values, impl_->scope, &verdict.reasons}.holds(impl_->clause);
    if (values.budget.left < 0) return {false, {"The message has too many values to compare, so it would be refused."}};
    return verdict;
}

}  // namespace quern::topic
