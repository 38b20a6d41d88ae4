#include "system/base/planted/planted_bug.h"

namespace quern {

#ifdef QUERN_PLANTED_BUGS
std::array<bool, planted_bugs.size() + 1> active_planted_bugs{};
#endif

}  // namespace quern
