// Private to wire's .cc files: values that several messages hold, to and from their tables. A `read_…`
// of an absent table gives the empty value and marks the reader where the table is needed.
#pragma once

#include "proto/common_generated.h"
#include "proto/observation_generated.h"
#include "proto/records_generated.h"
#include "system/base/ids.h"
#include "system/base/session/token.h"
#include "system/metadata/types.h"
#include "system/wire/client_messages.h"
#include "system/wire/codec_internal.h"

namespace quern::wire {

inline fb::Uuid make_uuid(const Uuid& uuid) { return {uuid.high, uuid.low}; }
inline Uuid read_uuid(const fb::Uuid* uuid) { return uuid == nullptr ? Uuid{} : Uuid{uuid->high(), uuid->low()}; }
inline fb::Token make_token(const Token& token) {
    return {token.session.value, token.seq, token.acked_below, token.expires.ms};
}
inline Token read_token(const fb::Token* token) {
    if (token == nullptr) return {};
    return {SessionId(token->session()), token->seq(), token->acked_below(), ClusterTime{token->expires_ms()}};
}

// Absent for ok.
Offset<fb::Error> make_error(FlatBufferBuilder& builder, const Error& error);
Error read_error(Reader& reader, const fb::Error* error);

Offset<fb::QueueAttributes> make_attributes(FlatBufferBuilder& builder, const QueueAttributes& attributes);
QueueAttributes read_attributes(Reader& reader, const fb::QueueAttributes* table);

// Absent if there are none.
Offset<fb::QueuePolicies> make_policies(FlatBufferBuilder& builder, const Seldom<metadata::QueuePolicies>& policies);
Seldom<metadata::QueuePolicies> read_policies(Reader& reader, const fb::QueuePolicies* table);

Offset<fb::Grant> make_grant(FlatBufferBuilder& builder, const metadata::Grant& grant);
metadata::Grant read_grant(Reader& reader, const fb::Grant* table);

Offset<fb::AccessKey> make_key(FlatBufferBuilder& builder, const metadata::AccessKey& key);
metadata::AccessKey read_key(Reader& reader, const fb::AccessKey* table);

// Grants as three columns.
struct GrantColumns {
    Offset<flatbuffers::Vector<uint8_t>> effects;
    Offset<flatbuffers::Vector<uint32_t>> actions;
    Offset<Texts> prefixes;
};
GrantColumns make_grants(FlatBufferBuilder& builder, const std::vector<metadata::Grant>& grants);
std::vector<metadata::Grant> read_grants(Reader& reader, const flatbuffers::Vector<uint8_t>* effects,
                                         const flatbuffers::Vector<uint32_t>* actions, const Texts* prefixes);

Offset<flatbuffers::Vector<uint64_t>> make_totals(FlatBufferBuilder& builder, const metadata::PartTotals& totals);
metadata::PartTotals read_totals(Reader& reader, const flatbuffers::Vector<uint64_t>* values);
Offset<fb::Parts> make_parts(FlatBufferBuilder& builder, const metadata::Parts& parts);
metadata::Parts read_parts(Reader& reader, const fb::Parts* table);
Offset<fb::QueueRecord> make_queue(FlatBufferBuilder& builder, const metadata::QueueRecord& record);
metadata::QueueRecord read_queue(Reader& reader, const fb::QueueRecord* table);

Offset<fb::UserRecord> make_user(FlatBufferBuilder& builder, const metadata::UserRecord& record);
metadata::UserRecord read_user(Reader& reader, const fb::UserRecord* table);

Offset<fb::NodeRecord> make_node(FlatBufferBuilder& builder, const metadata::NodeRecord& record);
metadata::NodeRecord read_node(Reader& reader, const fb::NodeRecord* table);

Offset<fb::GroupRecord> make_group(FlatBufferBuilder& builder, const metadata::GroupRecord& record);
metadata::GroupRecord read_group(Reader& reader, const fb::GroupRecord* table);

Offset<fb::ClusterRecord> make_settings(FlatBufferBuilder& builder,
                                        const std::optional<metadata::ClusterRecord>& record);
std::optional<metadata::ClusterRecord> read_settings(Reader& reader, const fb::ClusterRecord* table);
Offset<fb::Moves> make_moves(FlatBufferBuilder& builder, const Moves& moves);
Moves read_moves(Reader& reader, const fb::Moves* table);
inline metadata::Balance read_balance(Reader& reader, uint8_t number) {
    return reader.in_range(number, metadata::Balance::on, "the way to balance is unknown");
}
// These read a request or a command, which have the same fields.
template <typename Table>
metadata::SetNodeState read_node_state(Reader& reader, const Table& from) {
    const auto state = reader.in_range(from.state(), metadata::NodeStateKind::lost, "a node's state is out of range");
    return {NodeId(from.node()), state, from.gone()};
}
template <typename Table>
metadata::SetCluster read_setting(Reader& reader, const Table& from) {
    return {reader.in_range(from.setting(), metadata::Setting::late_deletes, "the setting is unknown"), from.value()};
}

// observation_codec.cc. Each is absent for null.
Offset<fb::Look> make_look(FlatBufferBuilder& builder, const metadata::Look* look);
std::shared_ptr<const metadata::Look> read_look(Reader& reader, const fb::Look* table);
Offset<fb::HealthReport> make_report(FlatBufferBuilder& builder, const metadata::HealthReport* report);
std::shared_ptr<const metadata::HealthReport> read_report(Reader& reader, const fb::HealthReport* table);
Offset<fb::Evidence> make_evidence(FlatBufferBuilder& builder, const std::optional<metadata::Evidence>& evidence);
std::optional<metadata::Evidence> read_evidence(Reader& reader, const fb::Evidence* from);
Offset<fb::Observation> make_observation(FlatBufferBuilder& builder, const metadata::Observation* observation);
std::shared_ptr<const metadata::Observation> read_observation(Reader& reader, const fb::Observation* table);

Offset<flatbuffers::Vector<uint32_t>> make_nodes(FlatBufferBuilder& builder, const std::vector<NodeId>& nodes);
std::vector<NodeId> read_nodes(Reader& reader, const flatbuffers::Vector<uint32_t>* nodes);

// A list of balancers, which is absent if it is empty. What is beyond the bounds of handshake.h is left out when it is
// read, and is no error: a hint must not make a login fail.
Offset<Texts> make_addresses(FlatBufferBuilder& builder, const std::vector<std::string>& addresses);
std::vector<std::string> read_addresses(Reader& reader, const Texts* addresses);

// subscription_codec.cc
Offset<fb::Subscription> make_subscription(FlatBufferBuilder& builder, const metadata::Subscription& subscription);
metadata::Subscription read_subscription(Reader& reader, const fb::Subscription* from);
Offset<void> make_subscription_change(FlatBufferBuilder& builder, const metadata::ChangeSubscription& change);
metadata::ChangeSubscription read_subscription_change(Reader& reader, const fb::ChangeSubscription& from);

// upkeep_codec.cc
Offset<fb::Upkeep> make_upkeep(FlatBufferBuilder& builder, const metadata::Upkeep& upkeep);
metadata::Upkeep read_upkeep(Reader& reader, const fb::Upkeep* table);
Offset<void> make_upkeep_command(FlatBufferBuilder& builder, const metadata::ChangeUpkeep& change);
Offset<void> make_upkeep_command(FlatBufferBuilder& builder, const metadata::RestoreUser& restore);
Offset<void> make_upkeep_command(FlatBufferBuilder& builder, const metadata::RestoreQueue& restore);
metadata::ChangeUpkeep read_upkeep_command(Reader& reader, const fb::ChangeUpkeep& table);
metadata::RestoreUser read_upkeep_command(Reader& reader, const fb::RestoreUser& table);
metadata::RestoreQueue read_upkeep_command(Reader& reader, const fb::RestoreQueue& table);

}  // namespace quern::wire
