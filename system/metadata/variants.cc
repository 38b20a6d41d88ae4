// Compiles the member functions of this module's large variants.
#include "system/base/large_variant_members.h"
#include "system/metadata/catalogue.h"
#include "system/metadata/command.h"

namespace quern {

template class OutOfLineVariant<decltype(metadata::Command::operation)::Variant>;
template class OutOfLineVariant<decltype(metadata::Reply::result)::Variant>;
template class OutOfLineVariant<decltype(metadata::Change::record)::Variant>;

}  // namespace quern
