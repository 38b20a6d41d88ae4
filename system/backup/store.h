// Where backups are kept: files by their names, which have letters, digits, '-', '.' and '/'. Every call waits.
#pragma once

#include <string>

#include "system/base/result.h"

namespace quern::backup {

class Store {
public:
    virtual ~Store() = default;
    // Says where it is, for people.
    virtual std::string place() const = 0;
    // not_found: there is no such file.
    virtual Result<std::string> get(const std::string& name) = 0;
    // Writes a file as a whole, unless it is there with these bytes. Returns whether it has written.
    virtual Result<bool> add(const std::string& name, std::string_view bytes) = 0;
    // Makes all added files durable, and then writes or replaces this one, durably and as a whole.
    virtual Result<void> publish(const std::string& name, std::string_view bytes) = 0;
};

}  // namespace quern::backup
