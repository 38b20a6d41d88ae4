#include "system/sqs/signature.h"

#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>

#include "system/base/limits.h"
#include "system/base/percent_encoding.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/telemetry/log.h"
#include "system/base/wipe.h"
#include "system/http/date.h"
#include "system/metadata/validate.h"
#include "system/sqs/digest.h"
#include "system/sqs/text.h"

namespace quern::sqs {

namespace {

constexpr std::string_view algorithm = "AWS4-HMAC-SHA256";
constexpr std::string_view terminator = "aws4_request";

// What a request says about its signature, in either place.
struct Claim {
    std::string_view credential;
    std::string_view signed_headers;
    std::string_view signature;
    std::string_view date;
    std::optional<std::string_view> expires;
};

tl::unexpected<Fault> incomplete(std::string_view why) {
    return refuse(FaultKind::incomplete_signature, std::string(why));
}

std::vector<std::string_view> split(std::string_view text, char separator) {
    std::vector<std::string_view> parts;
    parts.reserve(8);
    for (size_t at = 0; at <= text.size(); at += parts.back().size() + 1) {
        parts.push_back(text.substr(at, text.find(separator, at) - at));
    }
    return parts;
}

Checked<Claim> claim_in_header(const http::Request& request) {
    const std::string_view header = *request.header("authorization");
    if (request.count("authorization") > 1 || request.count("x-amz-date") != 1) {
        return incomplete("A signed request needs one Authorization header and one X-Amz-Date header.");
    }
    if (header.substr(0, header.find(' ')) != algorithm) return incomplete("The algorithm must be AWS4-HMAC-SHA256.");
    Claim claim;
    claim.date = *request.header("x-amz-date");
    for (std::string_view part : split(header.substr(algorithm.size()), ',')) {
        part.remove_prefix(std::min(part.find_first_not_of(' '), part.size()));
        const std::string_view name = part.substr(0, part.find('=') + 1);
        std::string_view* place = name == "Credential="      ? &claim.credential
                                  : name == "SignedHeaders=" ? &claim.signed_headers
                                  : name == "Signature="     ? &claim.signature
                                                             : nullptr;
        if (place == nullptr || !place->empty()) {
            return incomplete("Authorization must have Credential, SignedHeaders and Signature, once each.");
        }
        *place = part.substr(name.size());
    }
    return claim;
}

Checked<Claim> claim_in_query(const Fields& query) {
    bool once_each = true;
    const auto field = [&](std::string_view name) -> std::string_view {
        const auto named = [name](const auto& pair) { return pair.first == name; };
        once_each = once_each && std::ranges::count_if(query, named) == 1;
        return once_each ? std::ranges::find_if(query, named)->second : std::string_view();
    };
    const std::string_view given = field("X-Amz-Algorithm");
    const Claim claim{
        field("X-Amz-Credential"), field("X-Amz-SignedHeaders"), field("X-Amz-Signature"), field("X-Amz-Date"), {}};
    if (!once_each) {
        return incomplete(
            "A signed URL needs X-Amz-Algorithm, X-Amz-Credential, X-Amz-Date, X-Amz-SignedHeaders and "
            "X-Amz-Signature, once each.");
    }
    if (given != algorithm) return incomplete("The algorithm must be AWS4-HMAC-SHA256.");
    return claim;
}

Checked<Claim> find_claim(const http::Request& request, const Fields& query) {
    const auto find = [&](std::string_view name) { return std::ranges::find(query, name, &Fields::value_type::first); };
    const bool in_query = find("X-Amz-Signature") != query.end() || find("X-Amz-Algorithm") != query.end();
    const bool in_header = request.header("authorization").has_value();
    if (in_query && in_header) return incomplete("A request may be signed in its URL or in a header, but not in both.");
    if (in_header) return claim_in_header(request);
    if (!in_query) return refuse(FaultKind::missing_authentication_token, "Request is missing Authentication Token");
    Checked<Claim> claim = claim_in_query(query);
    if (const auto expires = find("X-Amz-Expires"); claim && expires != query.end()) claim->expires = expires->second;
    return claim;
}

bool is_served(std::string_view service) { return service == "sqs" || service == "sns" || service == "sts"; }

// Tells by its form which service an unsigned request is for.
std::string_view service_of_form(const http::Request& request) {
    const auto has = [&request](std::string_view field) {
        const auto is_in = [field](std::string_view form) {
            return form.starts_with(field) || form.find(fmt::format("&{}", field)) != form.npos;
        };
        return is_in(request.query) || is_in(request.body);
    };
    if (request.header("x-amz-target")) return "sqs";
    if (has("Action=GetCallerIdentity")) return "sts";
    constexpr std::array<std::string_view, 8> of_sns{
        "Version=2010-03-31", "TopicArn=",          "TargetArn=",        "SubscriptionArn=",
        "ResourceArn=",       "Action=CreateTopic", "Action=ListTopics", "Action=ListSubscriptions"};
    return std::ranges::any_of(of_sns, has) ? "sns" : "sqs";
}

Checked<Credential> read_credential(const Claim& claim) {
    const std::vector<std::string_view> parts = split(claim.credential, '/');
    if (parts.size() != 5 || parts[0].empty() || parts[0].size() > limits::access_key_id_bytes_max ||
        !metadata::validate_region(parts[2]) || parts[4] != terminator) {
        return incomplete("Credential must be KEY/DATE/REGION/SERVICE/aws4_request.");
    }
    if (parts[1] != claim.date.substr(0, 8)) {
        return refuse(FaultKind::signature_does_not_match, "The date in Credential is not that of X-Amz-Date.");
    }
    if (!is_served(parts[3])) return tl::unexpected(not_served(parts[3]));
    return Credential{std::string(parts[0]), std::string(parts[1]), std::string(parts[2]), std::string(parts[3])};
}

void append_query(const Fields& query, std::string& text) {
    Fields encoded;
    for (const auto& [name, value] : query) {
        if (name != "X-Amz-Signature") encoded.emplace_back(percent_encoded(name), percent_encoded(value));
    }
    std::ranges::sort(encoded);
    for (const auto& [name, value] : encoded) text.append(name).append("=").append(value).append("&");
    if (!encoded.empty()) text.pop_back();
}

// Appends a header's value, with one space for each run of white space.
void append_value(std::string_view value, std::string& text) {
    for (size_t at = 0; at < value.size();) {
        const std::string_view word = value.substr(at, std::min(value.find(' ', at), value.find('\t', at)) - at);
        text.append(at > 0 ? " " : "").append(word);
        at = value.find_first_not_of(" \t", at + word.size());
    }
}

Checked<void> append_headers(const http::Request& request, std::string_view signed_headers, std::string& text) {
    const std::vector<std::string_view> names = split(signed_headers, ';');
    if (std::ranges::adjacent_find(names, std::greater_equal<>()) != names.end()) {
        return incomplete("SignedHeaders must be sorted, and name each header once.");
    }
    const size_t targets = request.count("x-amz-target");
    if (!std::ranges::binary_search(names, "host") || targets > 1 ||
        (targets == 1 && !std::ranges::binary_search(names, "x-amz-target") && !PLANTED(unsigned_target_accepted))) {
        return incomplete("SignedHeaders must name Host, and X-Amz-Target if the request has one.");
    }
    for (const std::string_view name : names) {
        text.append(name).append(":");
        bool found = false;
        for (const http::Request::Header& header : request.headers) {
            if (header.name != name) continue;
            if (std::exchange(found, true)) text += ',';
            append_value(header.value, text);
        }
        if (!found) return incomplete(fmt::format("The signed header '{}' is missing.", printable(name)));
        text += '\n';
    }
    text.append("\n").append(signed_headers);
    return {};
}

Checked<std::string> canonical_request(const http::Request& request, const Fields& query, const Claim& claim) {
    std::string text;
    text.reserve(request.head.size());
    text.append(request.method).append("\n").append(percent_encoded(request.path, "/")).append("\n");
    append_query(query, text);
    text += '\n';
    if (Checked<void> headers = append_headers(request, claim.signed_headers, text); !headers) {
        return tl::unexpected(std::move(headers.error()));
    }
    text.append("\n").append(sha256_hex(request.body));
    return text;
}

}  // namespace

Checked<Signature> read_signature(const http::Request& request) {
    const std::optional<Fields> query = parse_fields(request.query);
    if (!query) return refuse(FaultKind::malformed_query_string, "The query string cannot be decoded.");
    const Checked<Claim> claim = find_claim(request, *query);
    if (!claim) return tl::unexpected(claim.error());
    const std::optional<ClusterTime> time = http::parse_compact_date(claim->date);
    if (!time) return incomplete("X-Amz-Date must be in ISO-8601 'basic format', as 20260131T235959Z.");
    if (claim->signature.empty()) return incomplete("The request has no Signature.");
    const std::optional<int64_t> seconds = claim->expires ? parse_integer(*claim->expires) : clock_skew_ms_max / 1000;
    if (!seconds || *seconds < 1 || *seconds > presigned_seconds_max) {
        return incomplete(fmt::format("X-Amz-Expires must be 1 to {} seconds.", presigned_seconds_max));
    }
    Checked<Credential> credential = read_credential(*claim);
    if (!credential) return tl::unexpected(std::move(credential.error()));
    Checked<std::string> canonical = canonical_request(request, *query, *claim);
    if (!canonical) return tl::unexpected(canonical.error());
    const std::string_view scope = claim->credential.substr(credential->key_id.size() + 1);
    std::string to_sign =
        fmt::format(FMT_COMPILE("{}\n{}\n{}\n{}"), algorithm, claim->date, scope, sha256_hex(*canonical));
    return Signature{std::move(*credential), *time, *seconds * 1000, std::move(to_sign), std::string(claim->signature),
                     std::move(*canonical)};
}

// The path is the second line of a canonical request. Since path and query are percent-encoded, only the line of the
// header can begin with "host:".
Signature redirected(Signature signature, const Destination& destination) {
    constexpr std::string_view host_line = "\nhost:";
    std::string& text = signature.canonical_request;
    const auto replace_rest_of_line = [&text](size_t at, std::string_view by) {
        text.replace(at, text.find('\n', at) - at, by);
    };
    replace_rest_of_line(text.find(host_line) + host_line.size(), destination.host);
    replace_rest_of_line(text.find('\n') + 1, percent_encoded(destination.path, "/"));
    signature.string_to_sign.resize(signature.string_to_sign.rfind('\n') + 1);
    signature.string_to_sign += sha256_hex(text);
    return signature;
}

// It is read from the end, since a made-up key may have any characters.
Checked<Credential> claimed_scope(const http::Request& request) {
    const std::string in_query =
        http::find_field(parse_fields(request.query).value_or(Fields{}), "X-Amz-Credential").value_or("");
    const std::string_view text = request.header("authorization").value_or(in_query);
    const size_t end = text.rfind(fmt::format("/{}", terminator));
    const std::vector<std::string_view> parts = split(text.substr(0, end), '/');
    if (end == std::string_view::npos || parts.size() < 3)
        return Credential{{}, {}, {}, std::string(service_of_form(request))};
    const std::string_view region = parts[parts.size() - 2];
    if (!is_served(parts.back())) return tl::unexpected(not_served(parts.back()));
    return Credential{{}, {}, std::string(metadata::validate_region(region) ? region : ""), std::string(parts.back())};
}

// SDKs know these texts, and then set their clocks by the Date of the answer.
Checked<void> check_time(const Signature& signature, ClusterTime now) {
    const ClusterTime earliest{std::max<int64_t>(0, now.ms - signature.valid_ms)};
    const ClusterTime latest = now.plus_ms(clock_skew_ms_max);
    if ((signature.time >= earliest || PLANTED(old_signature_accepted)) && signature.time <= latest) return {};
    const auto text = http::compact_date_text;
    return refuse(FaultKind::signature_does_not_match,
                  signature.time < earliest
                      ? fmt::format("Signature expired: {} is now earlier than {} ({} - {} sec.)", text(signature.time),
                                    text(earliest), text(now), signature.valid_ms / 1000)
                      : fmt::format("Signature not yet current: {} is still later than {} ({} + 5 min.)",
                                    text(signature.time), text(latest), text(now)));
}

Key signing_key(ByteSpan secret, const Credential& credential) {
    std::vector<uint8_t> first(4 + secret.size());
    std::ranges::copy(secret, std::ranges::copy(as_bytes("AWS4"), first.begin()).out);
    const Key of_day = derive_key(first, credential.date);
    wipe(first);
    return derive_key(derive_key(derive_key(of_day, credential.region), credential.service), terminator);
}

std::string sign(const Key& key, const Signature& signature) {
    return hex(hmac_sha256(key, as_bytes(signature.string_to_sign)));
}

bool is_signed_by(const Key& key, const Signature& signature) {
    return equal_constant_time(as_bytes(sign(key, signature)), as_bytes(signature.claimed));
}

Fault signature_mismatch() {
    return {FaultKind::signature_does_not_match,
            "The request signature we calculated does not match the signature you provided. Check your access key, "
            "its secret and the signing method."};
}

}  // namespace quern::sqs
