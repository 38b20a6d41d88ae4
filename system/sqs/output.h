// Writes the result of an action, as a JSON object or as elements of XML. All text must pass is_text().
#pragma once

#include <string>
#include <vector>

#include "system/sqs/protocol.h"

namespace quern::sqs {

class Output {
public:
    explicit Output(Format format) : json_(format != Format::xml), pairs_(format == Format::query_json) {}
    explicit Output(Protocol protocol) : Output(protocol == Protocol::json ? Format::json : Format::xml) {}

    // Makes room for a result of about this size, so that it is not copied while it grows.
    void reserve(size_t bytes) { text_.reserve(bytes); }

    // From now on, JSON for the Query protocol calls each list as XML calls its items. LocalStack does that.
    void name_lists_as_xml() { item_names_ = pairs_; }

    // Members of the result, or of an item that was begun. Their names need no escapes.
    void text(std::string_view name, std::string_view value);
    void flag(std::string_view name, bool value);
    void number(std::string_view name, uint64_t value);
    // Begins a list or a map, whose names must outlive this object.
    void begin(const Collection& names);

    // Items of a list or a map. Only those of a map have a key.
    void item(std::string_view value, std::string_view key = {});
    void begin_item(std::string_view key = {});

    // Ends what was begun last.
    void end();

    // Returns all that was written. XML has no element around it.
    std::string take();

private:
    struct Open {
        const Collection* names;
        bool item;
    };
    void json_name(std::string_view name);
    void open_item(std::string_view key);
    void close_item();
    void escaped(std::string_view value);

    bool json_;
    bool pairs_;  // JSON has a map as a list of pairs, as XML does
    bool item_names_ = false;
    std::string text_;
    std::vector<Open> open_;
};

}  // namespace quern::sqs
