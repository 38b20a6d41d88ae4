// Makes certificates for one test, in files.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "system/base/assert.h"
#include "system/os/tls/certificate_maker.h"
#include "system/os/tls/tls_files.h"

namespace quern::tests {

constexpr int64_t day = 24 * 3600;

// An authority that signs certificates. Their files are FOLDER/NAME.crt and .key.
class TestAuthority {
public:
    using Purpose = os::CertificateRequest::Purpose;

    explicit TestAuthority(std::string folder, const std::string& name = "authority")
        : folder_(std::move(folder)), name_(name), own_(make(name, Purpose::authority, {}, 0, 30, nullptr)) {}

    // Signs a certificate that is valid from `begins` to `ends`, both in days from now.
    os::TlsFiles sign(const std::string& name, const std::vector<std::string>& names, int64_t begins = -1,
                      int64_t ends = 1, Purpose purpose = Purpose::node) const {
        make(name, purpose, names, begins, ends, &own_);
        return {path(name, ".crt"), path(name, ".key"), path(name_, ".crt")};
    }
    std::string path(const std::string& name, const char* ending) const { return folder_ + "/" + name + ending; }

private:
    os::CertifiedKey make(const std::string& name, Purpose purpose, const std::vector<std::string>& names,
                          int64_t begins, int64_t ends, const os::CertifiedKey* authority) const {
        const os::CertificateRequest request{purpose, name, names, begins * day - 60, ends * day};
        Result<os::CertifiedKey> made = os::make_certificate(request, authority);
        QUERN_ASSERT(made.has_value());
        std::ofstream(path(name, ".crt")) << made->certificate;
        std::ofstream(path(name, ".key")) << made->key;
        std::filesystem::permissions(path(name, ".key"),
                                     std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
        return std::move(*made);
    }

    std::string folder_;
    std::string name_;
    os::CertifiedKey own_;
};

}  // namespace quern::tests
