// quern, the command line tool. Its exit status is 0 when all is well, 2 for a wrong command line, and 1 for
// everything else.
#pragma once

namespace quern::cli {

int run_and_flush(int argc, char** argv);

}  // namespace quern::cli
