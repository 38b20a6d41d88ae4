#include "system/cli/cluster/certificate_files.h"

#include <fmt/format.h>

#include "system/files/private_file.h"
#include "system/link/node_name.h"

namespace quern::cli {

Result<os::CertifiedKey> read_authority(const std::string& directory) {
    os::CertifiedKey authority;
    for (const auto& [name, text] :
         {std::pair{"/authority.crt", &authority.certificate}, {"/authority.key", &authority.key}}) {
        Result<std::string> read = files::read_whole_file(directory + name);
        if (!read)
            return fail(ErrorCode::not_found, read.error().detail + "; create it with `quern certificate authority`");
        *text = std::move(*read);
    }
    return authority;
}

os::CertificateRequest authority_request() {
    return {.purpose = os::CertificateRequest::Purpose::authority, .title = "Quern authority"};
}

os::CertificateRequest node_request(ClusterId cluster, NodeId node, const std::vector<std::string>& hosts) {
    os::CertificateRequest request;
    request.title = fmt::format("Quern node {}", node.value);
    request.names = {link::certificate_name(cluster, node), "localhost", "127.0.0.1", "::1"};
    request.names.insert(request.names.end(), hosts.begin(), hosts.end());
    return request;
}

Result<os::CertifiedKey> certify(os::CertificateRequest request, int64_t days, const os::CertifiedKey* authority) {
    request.begins = -3600;  // so that clocks which are behind accept it, too
    request.ends = days * 24 * 3600;
    return os::make_certificate(request, authority);
}

}  // namespace quern::cli
