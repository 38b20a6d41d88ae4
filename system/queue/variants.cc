// Compiles the member functions of this module's large variants.
#include "system/base/large_variant_members.h"
#include "system/queue/command.h"

namespace quern {

template class OutOfLineVariant<decltype(queue::Command::operation)::Variant>;
template class OutOfLineVariant<decltype(queue::Reply::result)::Variant>;

}  // namespace quern
