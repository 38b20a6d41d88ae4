// The rest of the program is a library, which tests link as well.
#include "system/daemon/program.h"

int main(int argc, char** argv) { return quern::daemon::run(argc, argv); }
