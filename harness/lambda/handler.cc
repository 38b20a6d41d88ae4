#include "harness/lambda/handler.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "harness/lambda/text.h"

namespace quern::harness::lambda {

// Defined by quern_embed().
std::string_view embedded_file(std::string_view name);

namespace {

constexpr std::array<std::string_view, 4> handler_extensions{".py", ".js", ".mjs", ".cjs"};
// Otherwise a file such as email.py in the current directory would replace a module that the runtime imports.
constexpr std::string_view python_prelude = "import sys; sys.path[:] = filter(None, sys.path)\n";

bool is_file(const std::string& path) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(path, ignored);
}

bool has_handler_extension(std::string_view path) {
    return std::ranges::any_of(handler_extensions, [path](std::string_view end) { return path.ends_with(end); });
}

// Returns the files that the name may stand for.
Words files_named(const std::string& name) {
    if (is_file(name)) return {name};
    Words files;
    for (const std::string_view extension : handler_extensions) {
        if (std::string file = fmt::format("{}{}", name, extension); is_file(file)) files.push_back(std::move(file));
    }
    std::string module = name;
    std::ranges::replace(module, '.', '/');
    if (files.empty() && !name.starts_with('.') && is_file(module + ".py")) files.push_back(module + ".py");
    return files;
}

}  // namespace

Result<Handler> find_handler(const std::string& text) {
    const auto refuse = [&text](const std::string& why) {
        return fail(ErrorCode::invalid_argument, fmt::format("--handler '{}': {}", one_line(text), why));
    };
    const size_t colon = text.rfind(':');
    const size_t split = colon != std::string::npos ? colon : text.rfind('.');
    if (split == std::string::npos || split == 0 || split + 1 == text.size() ||
        (colon == std::string::npos && (is_file(text) || has_handler_extension(text)))) {
        return refuse("give a file and a function, such as app.py:handler or index.mjs:handler");
    }
    const std::string name = text.substr(0, split);
    const Words files = files_named(name);
    if (files.empty()) {
        return refuse(fmt::format("there is no file {}{}", one_line(name),
                                  name.find('.', 1) == std::string::npos ? ".py, .js, .mjs or .cjs" : ""));
    }
    if (files.size() > 1) return refuse(fmt::format("both {} and {} exist; name one of them", files[0], files[1]));
    if (!has_handler_extension(files[0])) {
        return refuse(
            "the file must end in .py, .js, .mjs or .cjs; compile TypeScript first, and run other languages with "
            "--lambda -- COMMAND");
    }
    return Handler{files[0], text.substr(split + 1)};
}

Words runtime_command(const Handler& handler, Words interpreter) {
    const bool is_python = handler.file.ends_with(".py");
    Words command = interpreter.empty() ? Words{is_python ? "python3" : "node"} : std::move(interpreter);
    if (is_python) {
        command.insert(command.end(), {"-c", fmt::format("{}{}", python_prelude, embedded_file("python_runtime.py"))});
    } else {
        command.insert(command.end(), {"-e", std::string(embedded_file("node_runtime.cjs")), "--"});
    }
    command.insert(command.end(), {handler.file, handler.function});
    return command;
}

}  // namespace quern::harness::lambda
