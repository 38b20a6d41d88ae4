#include "system/topic/filter_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "system/base/limits.h"
#include "system/wire/last_error_text.h"

namespace quern::topic {

namespace {

constexpr size_t filter_keys_max = 5;
constexpr size_t combinations_max = 150;
constexpr size_t stars_max = 3;
constexpr size_t wildcard_points_max = 100;

constexpr std::array<std::string_view, 8> match_types{
    "anything-but", "cidr", "equals-ignore-case", "exists", "numeric", "prefix", "suffix", "wildcard"};
constexpr std::string_view too_complex = "Filter policy is too complex";
constexpr std::string_view empty_array = "Empty arrays are not allowed";
constexpr std::string_view not_a_scalar = "Match value must be String, number, true, false, or null";

using Nodes = std::vector<const JsonNode*>;

// `form` has {} where it quotes the policy.
Failure mistake(std::string_view form, std::string_view quoted = {}) {
    return fail(ErrorCode::invalid_argument,
                "FilterPolicy: " + fmt::format(fmt::runtime(form), wire::as_last_error(quoted)));
}

bool is_string_match(std::string_view type) {
    return type == "prefix" || type == "suffix" || type == "equals-ignore-case" || type == "wildcard";
}

Result<void> add_wildcard(std::string_view pattern, ValueSet& set, size_t& points) {
    ValueSet::Wildcard pieces(1);
    for (size_t i = 0; i < pattern.size(); ++i) {
        const std::string_view rest = pattern.substr(i);
        if (rest.starts_with("**")) return mistake("Consecutive wildcard characters at pos {}", std::to_string(i));
        if (rest.starts_with('*')) {
            pieces.emplace_back();
            continue;
        }
        if (rest.starts_with("\\*") || rest.starts_with("\\\\")) {
            ++i;
        } else if (rest.starts_with('\\')) {
            return mistake("Invalid escape character at pos {}", std::to_string(i));
        }
        pieces.back() += pattern[i];
    }
    const size_t stars = pieces.size() - 1;
    if (stars > stars_max) return mistake("A wildcard pattern can not have more than 3 wildcard characters");
    points += stars > 1 ? 3 * stars : stars;
    if (stars == 0) {
        set.add({JsonKind::string, pieces.front()});
    } else {
        set.wildcards.push_back(std::move(pieces));
    }
    return {};
}

Result<void> add_string_match(std::string_view type, const JsonNode& operand, ValueSet& set, size_t& points) {
    if (operand.kind != JsonKind::string) return mistake("{} match pattern must be a string", type);
    if (type == "wildcard") return add_wildcard(operand.text, set, points);
    if (type == "equals-ignore-case") {
        set.folded.push_back(fold_case(operand.text));
    } else {
        ValueSet::Wildcard& pieces = set.wildcards.emplace_back(2);
        (type == "prefix" ? pieces.front() : pieces.back()) = operand.text;
    }
    return {};
}

Result<void> add_network(const JsonNode& operand, ValueSet& set) {
    if (operand.kind != JsonKind::string) return mistake("prefix match pattern must be a string");  // as SNS says
    const std::string_view text = operand.text;
    if (std::ranges::count(text, '/') != 1) return mistake("Malformed CIDR, one '/' required");
    const std::string_view address = text.substr(0, text.find('/'));
    const std::string_view bits = text.substr(address.size() + 1);
    if (bits.empty() || bits.find_first_not_of("0123456789") != std::string_view::npos) {
        return mistake("Malformed CIDR, mask bits must be an integer");
    }
    if (!IpAddress::parse(address)) return mistake("Nonstandard IP address: {}", address);
    const std::optional<AddressRange> network = AddressRange::parse(text);
    if (!network) return mistake("Malformed CIDR, the address does not have {} bits", bits);
    set.networks.push_back(*network);
    return {};
}

// Narrows the range by the comparison at `place`, and returns the number in it.
Result<Decimal> add_comparison(const Nodes& terms, size_t place, ValueSet::Range& range) {
    const std::string_view sign = terms[place]->text;
    if (place + 1 == terms.size() || terms[place + 1]->kind != JsonKind::number) {
        return mistake("Value of {} must be numeric", sign == "=" ? "equals" : sign);
    }
    const Decimal number = to_decimal(terms[place + 1]->text);
    if (!sign.starts_with('<')) range.low = sign == ">" ? number + 1 : number;
    if (!sign.starts_with('>')) range.high = sign == "<" ? number - 1 : number;
    return number;
}

Result<void> add_range(const JsonNode& operand, ValueSet& set) {
    if (operand.kind != JsonKind::array) return mistake("Value of numeric must be an array.");
    const Nodes terms = operand.children();
    if (terms.empty() || terms[0]->kind != JsonKind::string) {
        return mistake("Invalid member in numeric match: {}", terms.empty() ? "]" : terms[0]->text);
    }
    const std::string_view sign = terms[0]->text;
    const bool is_bottom = sign == ">" || sign == ">=";
    if (!is_bottom && sign != "=" && sign != "<" && sign != "<=") {
        return mistake("Unrecognized numeric range operator: {}", sign);
    }
    ValueSet::Range& range = set.ranges.emplace_back();
    const Result<Decimal> bottom = add_comparison(terms, 0, range);
    if (!bottom) return fail(bottom.error());
    if (terms.size() == 2) return {};
    if (!is_bottom) return mistake("Too many elements in numeric expression");
    const std::string_view second = terms[2]->text;
    if (terms[2]->kind != JsonKind::string) return mistake("Bad value in numeric range: {}", second);
    if (second != "<" && second != "<=") return mistake("Bad numeric range operator: {}", second);
    const Result<Decimal> top = add_comparison(terms, 2, range);
    if (!top) return fail(top.error());
    if (*bottom >= *top) return mistake("Bottom must be less than top");
    if (terms.size() > 4) return mistake("Too many terms in numeric range expression");
    return {};
}

// Returns the only member of an object such as {"prefix": "a"}.
Result<const JsonNode*> expression_in(const JsonNode& object) {
    if (object.nodes == 1) return mistake("Match expression name not found");
    if (object.first()->next() != object.next()) return mistake("Only one key allowed in match expression");
    return object.first();
}

Result<void> add_excluded(const JsonNode& operand, ValueSet& set, size_t& points) {
    const JsonNode* values = &operand;
    std::string_view type;
    if (operand.kind == JsonKind::object) {
        const Result<const JsonNode*> inner = expression_in(operand);
        if (!inner) return fail(inner.error());
        values = *inner;
        type = values->key;
        if (!is_string_match(type)) return mistake("Unsupported anything-but pattern: {}", type);
    }
    const Nodes listed = values->kind == JsonKind::array ? values->children() : Nodes{values};
    if (listed.empty()) return mistake(empty_array);
    for (const JsonNode* value : listed) {
        if (!type.empty()) {
            if (Result<void> added = add_string_match(type, *value, set, points); !added) return added;
        } else if (value->is_scalar()) {
            set.add(Scalar::of(value->kind, value->text));
        } else {
            return mistake(not_a_scalar);
        }
    }
    return {};
}

// Adds one element of a key's list, and its points for the complexity of wildcards.
Result<void> add_match(const JsonNode& element, KeyRule& rule, size_t& points) {
    if (element.kind == JsonKind::array) return mistake(not_a_scalar);
    if (element.is_scalar()) {
        rule.accepted.add(Scalar::of(element.kind, element.text));
        return {};
    }
    const Result<const JsonNode*> expression = expression_in(element);
    if (!expression) return fail(expression.error());
    const JsonNode& operand = **expression;
    const std::string_view type = operand.key;
    if (is_string_match(type)) return add_string_match(type, operand, rule.accepted, points);
    if (type == "anything-but") return add_excluded(operand, rule.anything_but.emplace_back(), points);
    if (type == "numeric") return add_range(operand, rule.accepted);
    if (type == "cidr") return add_network(operand, rule.accepted);
    if (type != "exists") return mistake("Unrecognized match type {}", type);
    if (operand.kind != JsonKind::boolean) return mistake("exists match pattern must be either true or false.");
    (operand.text == "true" ? rule.if_present : rule.if_absent) = true;
    return {};
}

// Any other member called `$or` is an ordinary key.
bool is_choice(const JsonNode& member) {
    if (member.key != "$or" || member.kind != JsonKind::array) return false;
    const auto is_match_type = [](const JsonNode* node) { return std::ranges::count(match_types, node->key) != 0; };
    const Nodes branches = member.children();
    return branches.size() >= 2 && std::ranges::all_of(branches, [&](const JsonNode* branch) {
               return branch->kind == JsonKind::object && std::ranges::none_of(branch->children(), is_match_type);
           });
}

class PolicyReader {
public:
    Result<Clause> read(const JsonNode& root, metadata::FilterScope scope) {
        Clause clause;
        const Result<Size> size = add_object(root, {}, clause);
        if (!size) return fail(size.error());
        if (nests_ && scope == metadata::FilterScope::attributes) {
            return fail(ErrorCode::invalid_argument,
                        "Filter policy scope MessageAttributes does not support nested filter policy");
        }
        if (size->keys > filter_keys_max) return mistake("Filter policy can not have more than 5 keys");
        if (size->combinations > combinations_max) return mistake(too_complex);
        if (wildcard_points_ > wildcard_points_max) {
            return mistake("Filter policy is too complex: its wildcard complexity is above 100 points");
        }
        return clause;
    }

private:
    struct Place {
        std::string prefix{};  // of the paths of the keys here
        size_t depth = 1;
        size_t choices = 0;  // around it
    };
    struct Size {
        size_t keys = 0;          // of each `$or` only the branch with the most counts
        size_t combinations = 1;  // stops growing above the limit
    };

    Result<Size> add_object(const JsonNode& object, const Place& place, Clause& clause) {
        // Each level adds a combination, so this refuses nothing that would pass later.
        if (place.depth + place.choices > combinations_max) return mistake(too_complex);
        const Nodes members = object.children();
        if (members.empty() && place.depth + place.choices > 1) return mistake("Empty objects are not allowed");
        Size size;
        for (auto at = members.begin(); at != members.end(); ++at) {
            // Of two members with one name the last one counts.
            if (std::any_of(at + 1, members.end(), [&](const JsonNode* later) { return later->key == (*at)->key; })) {
                continue;
            }
            const Result<Size> added = add_member(**at, place, clause);
            if (!added) return fail(added.error());
            size.keys += added->keys;
            size.combinations = std::min(size.combinations * added->combinations, combinations_max + 1);
        }
        return size;
    }

    Result<Size> add_member(const JsonNode& member, const Place& place, Clause& clause) {
        if (member.is_scalar()) return mistake("\"{}\" must be an object or an array", member.key);
        if (is_choice(member)) return add_choice(member, place, clause.choices.emplace_back());
        std::string path = place.prefix + std::string(member.key);
        if (member.kind == JsonKind::object) {
            nests_ = true;
            return add_object(member, {path + '.', place.depth + 1, place.choices}, clause);
        }
        const Nodes elements = member.children();
        if (elements.empty()) return mistake(empty_array);
        KeyRule& rule = clause.keys.emplace_back();
        rule.path = std::move(path);
        size_t points = 0;
        size_t patterns = 0;
        for (const JsonNode* element : elements) {
            const size_t before = points;
            if (Result<void> added = add_match(*element, rule, points); !added) return fail(added.error());
            if (points > before || (element->nodes > 1 && element->first()->key == "anything-but")) ++patterns;
        }
        if (points > 0) wildcard_points_ += (points + rule.anything_but.size()) * patterns;
        return Size{1, elements.size() * place.depth};
    }

    Result<Size> add_choice(const JsonNode& list, const Place& place, std::vector<Clause>& branches) {
        const Place inner{place.prefix, place.depth, place.choices + 1};
        Size size{0, 0};
        for (const JsonNode* branch : list.children()) {
            const Result<Size> added = add_object(*branch, inner, branches.emplace_back());
            if (!added) return fail(added.error());
            size.keys = std::max(size.keys, added->keys);
            size.combinations += added->combinations;
        }
        return size;
    }

    bool nests_ = false;
    size_t wildcard_points_ = 0;
};

}  // namespace

Result<Clause> parse_filter_policy(std::string_view text, metadata::FilterScope scope) {
    if (text.empty()) return Clause{};
    if (text.size() > limits::filter_bytes_max) {
        return fail(Error(ErrorCode::invalid_argument, "FilterPolicy: Filter policy is larger than 8 KiB",
                          limits::filter_bytes_max, static_cast<int64_t>(text.size())));
    }
    const Result<JsonTree> tree = JsonTree::parse(text);
    if (!tree) return mistake("failed to parse JSON. {}", tree.error().detail);
    if (tree->root().kind != JsonKind::object) return mistake("Filter is not an object");
    return PolicyReader().read(tree->root(), scope);
}

}  // namespace quern::topic
