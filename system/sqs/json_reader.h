// Includes the reader of RapidJSON. To see whether its stack has room, version 1.1.0 adds to a pointer that is still
// null, which clang's sanitizer reports. That one check is off for the library.
#pragma once

#ifdef __clang__
#pragma clang attribute push(__attribute__((no_sanitize("pointer-overflow"))), apply_to = function)
#endif
#include <rapidjson/reader.h>
#ifdef __clang__
#pragma clang attribute pop
#endif
