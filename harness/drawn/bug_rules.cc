#include "harness/drawn/bug_rules.h"

#include <fmt/format.h>

#include "system/base/checksum.h"

namespace quern::harness {

namespace {

const std::string is_on = fmt::format("::quern::harness::drawn({})", number_mark);

struct Shift {
    std::string_view sign, right, wrong;
};
constexpr Shift shifts[] = {{"<", "less", "less_equal"},
                            {"<=", "less_equal", "less"},
                            {">", "greater", "greater_equal"},
                            {">=", "greater_equal", "greater"}};

bool is_comparison(const SourceToken& token) {
    return token.spaced() && token.is_any({"<", "<=", ">", ">=", "==", "!="});
}

bool is_decimal(std::string_view text) {
    return !text.empty() && text[0] != '0' && text.find_first_not_of("0123456789'") == text.npos;
}

}  // namespace

void BugRules::at_token(size_t index) {
    const SourceToken& token = tokens_[index];
    if (is_comparison(token)) at_comparison(index);
    if (token.spaced() && token.is_any({"&&", "||"})) at_junction(index);
    if (is_decimal(token.text)) at_constant({index, index + 1});
    if (token.is("limits") && tokens_[index + 1].is("::")) at_constant({index, index + 3});
}

// --- expressions

bool BugRules::ends_operand(size_t index, Binding binding) const {
    const SourceToken& token = tokens_[index];
    if (token.is_any({"", ";", ",", "?", ":", "=", "+=", "-=", "|=", "&=", "return", "||"})) return true;
    if (binding == Binding::disjunction) return false;
    if (token.is("&&")) return true;
    return binding == Binding::comparison &&
           (is_comparison(token) || (token.spaced() && token.is_any({"&", "|", "^"})));
}

TokenRange BugRules::left_operand(size_t sign, Binding binding) const {
    size_t first = sign;
    while (!ends_operand(first - 1, binding) && tokens_[first - 1].partner < first) first = tokens_[first - 1].partner;
    return {first, sign};
}

TokenRange BugRules::right_operand(size_t sign, Binding binding) const {
    size_t end = sign + 1;
    while (!ends_operand(end, binding) && tokens_[end].partner >= end) end = tokens_[end].partner + 1;
    return {sign + 1, end};
}

void BugRules::at_comparison(size_t sign) {
    const TokenRange left = left_operand(sign, Binding::comparison);
    const TokenRange right = right_operand(sign, Binding::comparison);
    const TokenRange whole{left.first, right.end};
    add(BugKind::comparison_turned, whole, fmt::format("({} != ({}))", is_on, text_of(whole)));
    for (const Shift& shift : shifts) {
        if (!tokens_[sign].is(shift.sign)) continue;
        // The comma takes the place of the sign, so that line breaks stay.
        std::string operands(text_of(whole));
        operands.replace(tokens_[sign].at - tokens_[whole.first].at, shift.sign.size(), ",");
        add(BugKind::comparison_shifted, whole,
            fmt::format("::quern::harness::drawn_comparison<std::{}<>, std::{}<>>({}, {})", shift.right, shift.wrong,
                        number_mark, operands));
    }
}

void BugRules::at_junction(size_t sign) {
    const bool both = tokens_[sign].is("&&");
    const Binding binding = both ? Binding::conjunction : Binding::disjunction;
    const TokenRange left = left_operand(sign, binding);
    // Any later operand is the right one of the sign before it.
    if (!tokens_[left.first - 1].is(tokens_[sign].text)) drop(left, both);
    drop(right_operand(sign, binding), both);
}

void BugRules::at_condition(TokenRange condition) {
    for (size_t i = condition.first; i < condition.end; i = tokens_[i].partner + 1) {
        if (tokens_[i].is_any({"&&", "||", "=", ";"})) return;
    }
    drop(condition, false);
}

// The condition is still evaluated, so the bug is met only where its value matters.
void BugRules::drop(TokenRange condition, bool value) {
    if (text_of(condition).find("PLANTED") != std::string_view::npos) return;
    add(BugKind::condition_dropped, condition,
        fmt::format("::quern::harness::drawn_instead({}, static_cast<bool>({}), {})", number_mark, text_of(condition),
                    value));
}

void BugRules::at_constant(TokenRange constant) {
    const SourceToken& before = tokens_[constant.first - 1];
    const bool of_template = before.is("<") && !before.spaced();
    if (of_template || before.is("[") || tokens_[constant.end].is(">")) return;
    add(BugKind::constant_halved, constant, fmt::format("({0} ? {1} / 2 : {1})", is_on, text_of(constant)));
}

// --- statements

// Both kinds begin with one chain of names, calls and subscripts, such as `a.b(c)->d[e]`. A declaration has two.
BugRules::Action BugRules::action_of(TokenRange statement) const {
    size_t at = statement.first;
    if (tokens_[at].is_any({"++", "--"})) return Action::assignment;
    if (tokens_[at].is("*")) ++at;
    if (!tokens_[at].is_name() || tokens_[at].is_any({"return", "auto", "const"})) return Action::other;
    for (++at; tokens_[at].is_any({"::", ".", "->", "(", "["});) {
        at = tokens_[at].partner > at ? tokens_[at].partner + 1 : at + 2;
    }
    if (tokens_[at].is_any({"=", "+=", "-=", "|=", "&=", "++", "--"})) return Action::assignment;
    return tokens_[at].is(";") && tokens_[at - 1].is(")") ? Action::call : Action::other;
}

void BugRules::at_statement(TokenRange statement, bool may_return) {
    const Action action = action_of(statement);
    if (action != Action::other) {
        add(action == Action::call ? BugKind::call_forgotten : BugKind::assignment_forgotten, statement,
            fmt::format("{{ if (!{}) {} }}", is_on, text_of(statement)));
    }
    if (!may_return) return;
    const std::string returning = fmt::format("{{ if ({}) return; {} }}", is_on, text_of(statement));
    if (tokens_[statement.first].is("return") && !tokens_[statement.first + 1].is(";")) {
        add(BugKind::call_forgotten, statement, returning);
    }
    // Before the function's last statement, a return would only be that statement forgotten.
    const bool last = text_[tokens_[statement.end].at - 1] == '\n';
    if (action != Action::other && !last) add(BugKind::early_return, statement, returning);
}

void BugRules::at_neighbours(TokenRange one, TokenRange next) {
    for (const TokenRange statement : {one, next}) {
        const bool one_line = tokens_[statement.first].line == tokens_[statement.end - 1].line;
        if (!one_line || action_of(statement) == Action::other) return;
    }
    // The order of two assignments hardly ever matters.
    if (action_of(one) == Action::assignment && action_of(next) == Action::assignment) return;
    const TokenRange both{one.first, next.end};
    add(BugKind::statements_swapped, both,
        fmt::format("if ({}) {{ {} {} }} else {{ {} }}", is_on, text_of(next), text_of(one), text_of(both)));
}

// --- bugs

std::string_view BugRules::text_of(TokenRange range) const {
    if (range.first == range.end) return {};
    return text_.substr(tokens_[range.first].at, tokens_[range.end - 1].end() - tokens_[range.first].at);
}

void BugRules::add(BugKind kind, TokenRange range, std::string switched) {
    if (range.first == range.end) return;
    DrawnBug& bug = bugs_.emplace_back();
    bug.room = room_;
    bug.file = file_;
    bug.line = tokens_[range.first].line;
    bug.last_line = tokens_[range.end - 1].line;
    bug.kind = kind;
    bug.begin = tokens_[range.first].at;
    bug.end = tokens_[range.end - 1].end();
    bug.switched = std::move(switched);
    for (size_t i = range.first; i < range.end; ++i) {
        if (i > range.first && tokens_[i].space_before) bug.words += ' ';
        bug.words += tokens_[i].text;
    }
    const size_t line_begin = text_.rfind('\n', bug.begin) + 1;
    const std::string_view line = text_.substr(line_begin, text_.find('\n', bug.begin) - line_begin);
    const std::string identity = fmt::format("system/{}/{} {} {} {}", room_, file_.substr(file_.rfind('/') + 1),
                                             static_cast<int>(kind), bug.words, line);
    const std::string numbered = fmt::format("{} {}", identity, alike_[identity]++);
    bug.name = fmt::format("{:08x}", crc32c({reinterpret_cast<const uint8_t*>(numbered.data()), numbered.size()}));
}

}  // namespace quern::harness
