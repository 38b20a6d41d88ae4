// Private to wire's .cc files: the shares of a redrive, which requests, responses and commands carry.
#pragma once

#include "proto/common_generated.h"
#include "system/queue/types.h"
#include "system/wire/codec_internal.h"

namespace quern::wire {

using RedriveShares = flatbuffers::Vector<const fb::RedriveShare*>;

inline fb::RedriveShare make_share(const queue::RedriveShare& share) {
    return {share.partition.value, share.end.value, share.to_move, share.moved};
}

inline queue::RedriveShare read_share(const fb::RedriveShare* share) {
    if (share == nullptr) return {};
    return {QueueId(share->partition()), MessageSeq(share->end()), share->to_move(), share->moved()};
}

// The vector is absent if there are none.
inline Offset<RedriveShares> make_shares(FlatBufferBuilder& builder, const std::vector<queue::RedriveShare>& shares) {
    if (shares.empty()) return {};
    std::vector<fb::RedriveShare> rows;
    rows.reserve(shares.size());
    for (const queue::RedriveShare& share : shares) rows.push_back(make_share(share));
    return builder.CreateVectorOfStructs(rows);
}

inline std::vector<queue::RedriveShare> read_shares(Reader& reader, const RedriveShares* rows) {
    std::vector<queue::RedriveShare> shares(reader.count(rows));
    for (size_t i = 0; i < shares.size(); ++i) shares[i] = read_share(rows->Get(Reader::index(i)));
    return shares;
}

}  // namespace quern::wire
