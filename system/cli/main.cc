// The rest of the program is a library, which tests link as well.
#include "system/cli/program.h"

int main(int argc, char** argv) { return quern::cli::run_and_flush(argc, argv); }
