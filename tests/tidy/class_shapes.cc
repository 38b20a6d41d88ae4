#include <utility>

#include "tests/tidy/shape_rules.h"
#include "tests/tidy/source_text.h"

namespace quern::tidy {

namespace {

// Returns "Name" for "class Name final : public Base {"; empty if the line opens no class.
std::string class_opened_by(std::string_view line) {
    for (const std::string_view word : {"class ", "struct "}) {
        if (!line.starts_with(word) || !line.ends_with("{")) continue;
        const std::string_view rest = line.substr(word.size());
        return std::string(rest.substr(0, rest.find_first_of(" :{")));
    }
    return {};
}

// Reads the statements of a class, without the contents of their braces.
class ClassReader {
public:
    explicit ClassReader(ClassShape& shape) : shape_(shape) {}

    void read(char c) {
        if (c == '{') ++depth_;
        if (depth_ == 0) statement_ += c;
        if (c == '}' && --depth_ == 0) end_statement();
        if (c == ';' && depth_ == 0) end_statement();
        if (c == ':' && depth_ == 0) note_access();
    }

private:
    void note_access() {
        for (const auto& [label, is_private] :
             {std::pair{"public:", false}, {"protected:", false}, {"private:", true}}) {
            if (!statement_.ends_with(label)) continue;
            private_ = is_private;
            statement_.clear();
        }
    }
    void end_statement() {
        std::string text = std::exchange(statement_, {});
        while (!text.empty() && (text.back() == ';' || text.back() == ' ')) text.pop_back();
        shape_.has_friend = shape_.has_friend || contains_word(text, "friend");
        const size_t assigned = text.find(" = ");
        if (assigned != std::string::npos) text.resize(assigned);
        const bool is_data_member = text.ends_with("_");
        if (private_ && !is_data_member && text.find('(') != std::string::npos) ++shape_.private_functions;
    }

    ClassShape& shape_;
    std::string statement_;
    int depth_ = 0;
    bool private_ = false;
};

}  // namespace

std::vector<ClassShape> measure_classes(std::string_view text) {
    std::vector<ClassShape> classes;
    const std::string code = strip_comments_and_literals(text);
    const std::vector<std::string_view> lines = split_lines(code);
    for (size_t i = 0; i < lines.size(); ++i) {
        const std::string name = class_opened_by(lines[i]);
        if (name.empty()) continue;
        ClassReader reader(classes.emplace_back(ClassShape{name}));
        for (++i; i < lines.size() && lines[i] != "};"; ++i) {
            for (const char c : lines[i]) reader.read(c);
        }
    }
    return classes;
}

}  // namespace quern::tidy
