// Compiles the member functions of this module's large variants.
#include "system/base/large_variant_members.h"
#include "system/wire/client_messages.h"
#include "system/wire/peer_messages.h"

namespace quern {

template class OutOfLineVariant<wire::Operation::Variant>;
template class OutOfLineVariant<wire::ResponseBody::Variant>;
template class OutOfLineVariant<wire::Query::Variant>;
template class OutOfLineVariant<decltype(wire::QueryReply::answer)::Variant>;

}  // namespace quern
