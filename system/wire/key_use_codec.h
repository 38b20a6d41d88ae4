// The uses of keys, which watches and lists of users carry.
#pragma once

#include "system/wire/query_codec_internal.h"

namespace quern::wire {

inline Offset<flatbuffers::Vector<Offset<fb::KeyUse>>> make_key_uses(FlatBufferBuilder& builder,
                                                                     const std::vector<KeyUse>& uses) {
    if (uses.empty()) return {};
    return make_tables<fb::KeyUse>(builder, uses, [](FlatBufferBuilder& into, const KeyUse& use) {
        return fb::CreateKeyUse(into, make_text(into, use.key_id), use.at.ms);
    });
}

inline std::vector<KeyUse> read_key_uses(Reader& reader, const flatbuffers::Vector<Offset<fb::KeyUse>>* from) {
    return reader.tables<KeyUse>(from, [](Reader& in, const fb::KeyUse* use) {
        return KeyUse{in.text(use->key_id()), {use->at_ms()}};
    });
}

}  // namespace quern::wire
