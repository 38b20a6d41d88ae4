// AddPermission and RemovePermission, which SQS and SNS have in common.
#pragma once

#include "system/sqs/policy.h"

namespace quern::sqs {

struct PermissionDialect {
    // Reads the accounts and actions of AddPermission.
    void (*read_grant)(const Input& input, Permission& permission);
    // Takes SQS's fault for adding a label that is taken, or removing one that is not there. Returns nothing if the
    // call succeeds all the same.
    std::optional<Fault> (*wrong_label)(const Fault& fault, bool adds);
};

// `dialect` outlives the action.
std::unique_ptr<Action> change_permission(const Scope& scope, const PermissionDialect& dialect, bool adds);

}  // namespace quern::sqs
