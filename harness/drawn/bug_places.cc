// Walks through the functions of a file, and shows each statement and expression to the rules.
#include <algorithm>
#include <utility>

#include "harness/drawn/bug_rules.h"

namespace quern::harness {

namespace {

class Walk {
public:
    Walk(const std::vector<SourceToken>& tokens, BugRules& rules) : tokens_(tokens), rules_(rules) {}

    // Walks through a file, a namespace or a class.
    void scope(TokenRange range) {
        size_t head = range.first;
        for (size_t at = range.first; at < range.end; ++at) {
            if (tokens_[at].is(";")) head = at + 1;
            const bool body = opens_block(at);
            if (body && has_any({head, at}, {"("})) {
                function({head, at});
            } else if (body) {
                scope(inside(at));
            }
            at = std::max(at, tokens_[at].partner);
            if (body) head = at + 1;
        }
    }

private:
    TokenRange inside(size_t bracket) const { return {bracket + 1, tokens_[bracket].partner}; }

    bool has_any(TokenRange range, std::initializer_list<std::string_view> words) const {
        return std::any_of(&tokens_[range.first], &tokens_[range.end],
                           [&](const SourceToken& token) { return token.is_any(words); });
    }

    // Tells the brace of a body from that of a list of values.
    bool opens_block(size_t at) const {
        return tokens_[at].is("{") && tokens_[at].space_before &&
               !tokens_[at - 1].is_any({"=", ",", "(", "{", "?", ":", "return"});
    }

    // True for code that only checks, or tells people or the harness something. The bodies of lambdas do not count.
    bool only_watches(TokenRange range) const {
        for (size_t at = range.first; at < range.end; at = opens_block(at) ? tokens_[at].partner : at + 1) {
            const std::string_view word = tokens_[at].text;
            if (tokens_[at].is("log") && tokens_[at + 1].is(".") && tokens_[at + 2].is("write")) return true;
            if (tokens_[at].is_any({"constexpr", "static_assert", "faults", "consistent", "violated"})) return true;
            if (!tokens_[at].is_name()) continue;
            for (const std::string_view part : {"QUERN_", "invariants", "metrics", "observer"}) {
                if (word.find(part) != word.npos) return true;
            }
        }
        return false;
    }

    void function(TokenRange head) {
        if (only_watches(head)) return;
        const bool without_result = tokens_[head.first].is("void") && tokens_[head.first + 1].is_name();
        block(head.end, without_result);
    }

    void block(size_t brace, bool may_return) {
        const TokenRange range = inside(brace);
        TokenRange before;
        for (size_t at = range.first; at < range.end;) {
            const TokenRange next{at, statement(at, may_return)};
            const bool plain = tokens_[next.end - 1].is(";") && !is_compound(at) && !only_watches(next);
            if (plain && before.end == at) rules_.at_neighbours(before, next);
            if (plain) before = next;
            at = next.end;
        }
    }

    bool is_compound(size_t at) const {
        return tokens_[at].is_any({"{", "if", "else", "for", "while", "switch", "do", "case", "default"});
    }

    // Returns the index behind the first `sign` that stands in no brackets.
    size_t behind(size_t at, std::string_view sign) const {
        while (!tokens_[at].is(sign) && !tokens_[at].is("") && tokens_[at].partner >= at) at = tokens_[at].partner + 1;
        return at + 1;
    }

    // Walks through the statement that begins at `at`, and returns its end.
    size_t statement(size_t at, bool may_return) {
        const SourceToken& first = tokens_[at];
        if (first.is("{")) {
            if (!skipping_) block(at, may_return);
            return first.partner + 1;
        }
        if (first.is_any({"case", "default"})) return behind(at, ":");
        if (first.is_any({"else", "do"})) return statement(at + 1, may_return);
        if (is_compound(at)) return controlled(at, may_return);
        const TokenRange whole{at, behind(at, ";")};
        if (skipping_ || only_watches(whole)) return whole.end;
        rules_.at_statement(whole, may_return);
        expression(whole);
        return whole.end;
    }

    // Walks through an `if`, a loop or a `switch`, but not through an `else` behind it.
    size_t controlled(size_t at, bool may_return) {
        const bool fixed = tokens_[at + 1].is("constexpr");
        const TokenRange head = inside(at + (fixed ? 2 : 1));
        const bool left_alone = skipping_ || tokens_[head.first].is("PLANTED") || only_watches(head);
        if (!left_alone && !fixed) {
            if (tokens_[at].is("if")) rules_.at_condition(head);
            expression(head);
        }
        const bool skipped_before = std::exchange(skipping_, left_alone);
        const size_t end = statement(head.end + 1, may_return);
        skipping_ = skipped_before;
        return end;
    }

    void expression(TokenRange range) {
        for (size_t at = range.first; at < range.end; ++at) {
            if (opens_block(at)) {
                block(at, false);
                at = tokens_[at].partner;
            } else {
                rules_.at_token(at);
            }
        }
    }

    const std::vector<SourceToken>& tokens_;
    BugRules& rules_;
    bool skipping_ = false;  // the statement belongs to a condition that is left alone
};

}  // namespace

std::vector<DrawnBug> possible_bugs(const std::string& file, std::string_view text, const std::string& room) {
    const std::vector<SourceToken> tokens = tokens_of(text);
    BugRules rules(room, file, text, tokens);
    Walk(tokens, rules).scope({1, tokens.size() - 1});
    return rules.take();
}

}  // namespace quern::harness
