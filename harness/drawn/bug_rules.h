// The rules by which bugs are made in one file: one for each BugKind. bug_places.cc finds the statements and expressions
// to which they apply. Private to this room.
#pragma once

#include <map>

#include "harness/drawn/drawn_bug.h"
#include "harness/drawn/source_tokens.h"

namespace quern::harness {

// The tokens [first, end).
struct TokenRange {
    size_t first = 0;
    size_t end = 0;
};

class BugRules {
public:
    // All arguments must outlive this object.
    BugRules(const std::string& room, const std::string& file, std::string_view text,
             const std::vector<SourceToken>& tokens)
        : room_(room), file_(file), text_(text), tokens_(tokens) {}

    // Each of these adds the bugs that can be made there, which may be none.
    void at_token(size_t index);
    void at_condition(TokenRange condition);
    // `may_return`: the function has no result.
    void at_statement(TokenRange statement, bool may_return);
    void at_neighbours(TokenRange one, TokenRange next);

    std::vector<DrawnBug> take() { return std::move(bugs_); }

private:
    enum class Action : uint8_t { other, call, assignment };
    // What ends an operand: `&&` and all that binds less, and so on.
    enum class Binding : uint8_t { comparison, conjunction, disjunction };

    Action action_of(TokenRange statement) const;
    bool ends_operand(size_t index, Binding binding) const;
    TokenRange left_operand(size_t sign, Binding binding) const;
    TokenRange right_operand(size_t sign, Binding binding) const;
    void at_comparison(size_t sign);
    void at_junction(size_t sign);
    void at_constant(TokenRange constant);
    void drop(TokenRange condition, bool value);
    std::string_view text_of(TokenRange range) const;
    void add(BugKind kind, TokenRange range, std::string switched);

    const std::string& room_;
    const std::string& file_;
    std::string_view text_;
    const std::vector<SourceToken>& tokens_;
    std::vector<DrawnBug> bugs_;
    std::map<std::string, uint32_t> alike_;  // how many bugs have the same kind and words
};

}  // namespace quern::harness
