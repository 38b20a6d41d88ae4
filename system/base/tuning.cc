#include "system/base/tuning.h"

namespace quern {

constinit const Tuning usual_tuning;

}  // namespace quern
