// The command line of a model, which consists of pairs: `--name value`. The texts and variables that are given to it
// must outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

namespace quern::models {

class Options {
public:
    // A word that may follow an option, and the variable that it sets.
    struct Word {
        std::string_view text;
        bool* variable;
    };

    // `take` returns false for a value that is wrong.
    void add(std::string_view name, std::function<bool(std::string_view)> take);

    template <typename Number>
    void add_number(std::string_view name, Number& number, uint64_t number_max) {
        add(name, [&number, number_max](std::string_view text) {
            uint64_t value = 0;
            if (!parse_number(text, value) || value > number_max) return false;
            number = static_cast<Number>(value);
            return true;
        });
    }

    // The option may be repeated. Each time it sets the variable of one word to `value`.
    void add_words(std::string_view name, bool value, std::vector<Word> words);

    // Prints what is wrong, if it returns false. The first argument is the program's name.
    bool parse(std::span<char*> arguments) const;

private:
    struct Option {
        std::string_view name;
        std::function<bool(std::string_view)> take;
    };

    static bool parse_number(std::string_view text, uint64_t& number);

    std::vector<Option> options_;
};

}  // namespace quern::models
