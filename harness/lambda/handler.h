// Finds the function that --handler names, and the command that runs it in one of the built-in runtimes.
#pragma once

#include "harness/lambda/settings.h"

namespace quern::harness::lambda {

struct Handler {
    std::string file;
    std::string function;

    std::string to_string() const { return file + ':' + function; }
};

// Takes "src/app.py:handler", "src/app:handler", or Lambda's own "src/app.handler". The file must exist. The error's
// detail is a whole message.
Result<Handler> find_handler(const std::string& text);

// An empty `interpreter` stands for python3 or node.
Words runtime_command(const Handler& handler, Words interpreter);

}  // namespace quern::harness::lambda
