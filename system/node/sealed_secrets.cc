#include "system/node/sealed_secrets.h"

#include "system/metadata/secret_box.h"

namespace quern::node {

Result<void> check_seals(const metadata::Catalogue& catalogue, const ClusterKeys& present,
                         const std::vector<std::vector<uint8_t>>& secrets, size_t page) {
    const ClusterKeys left(secrets);
    std::string after;
    for (bool more = true; more;) {
        const std::vector<const metadata::UserRecord*> users = catalogue.list_users(after, page);
        more = users.size() == page;
        for (const metadata::UserRecord* user : users) {
            after = user->name;
            for (const metadata::AccessKey& key : user->keys) {
                const ByteSpan sealed = key.secret_sealed.span();
                Result<std::string> secret = metadata::unseal_secret(left, key.id, sealed);
                if (!secret) {
                    secret = metadata::unseal_secret(present, key.id, sealed);
                    if (!secret) continue;
                    metadata::wipe(*secret);
                    return fail(
                        ErrorCode::invalid_argument,
                        "cluster secret: user secrets are still encrypted with a secret that would be removed; put the "
                        "new one first on all nodes, and wait until the log says that all are encrypted with it");
                }
                metadata::wipe(*secret);
            }
        }
    }
    return {};
}

}  // namespace quern::node
