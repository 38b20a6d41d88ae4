// quernd, one node of a Quern cluster, or the parent of several. Its exit status is 0 after an orderly stop, 2 for a
// wrong command line or configuration, 3 if its node was removed from the cluster, and 1 for everything else.
#pragma once

namespace quern::daemon {

int run(int argc, char** argv);

}  // namespace quern::daemon
