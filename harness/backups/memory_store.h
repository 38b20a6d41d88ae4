// Keeps backups in memory.
#pragma once

#include <functional>
#include <map>

#include "system/backup/store.h"

namespace quern::harness {

class MemoryStore final : public backup::Store {
public:
    std::string place() const override { return "memory"; }
    Result<std::string> get(const std::string& name) override {
        before_access(name);
        return files.contains(name) ? Result<std::string>(files.at(name)) : fail(ErrorCode::not_found, name);
    }
    Result<bool> add(const std::string& name, std::string_view bytes) override {
        before_access(name);
        return files.emplace(name, bytes).second;
    }
    Result<void> publish(const std::string& name, std::string_view bytes) override {
        files[name] = bytes;
        return {};
    }

    std::map<std::string, std::string> files;
    std::function<void(const std::string& name)> before_access = [](const std::string&) {};
};

}  // namespace quern::harness
