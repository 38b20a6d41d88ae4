// What a salvage tells its user, line by line as it goes.
#pragma once

#include <functional>
#include <string>

namespace quern::disk {

class Report {
public:
    explicit Report(std::function<void(const std::string&)> print) : print_(std::move(print)) {}

    // These leave the salvage complete: the backup has all that the cluster had, as far as the directories can tell.
    void note(const std::string& text) const { print_("note: " + text); }
    void may_be_missing(const std::string& text) const { print_("may be missing: " + text); }
    void may_come_again(const std::string& text) const { print_("may come again: " + text); }

    // These make it incomplete: something was skipped, or no directory has it.
    void damage(const std::string& text) { loss("damage: " + text); }
    void missing(const std::string& text) { loss("missing: " + text); }

    bool is_complete() const { return complete_; }

private:
    void loss(const std::string& line) {
        complete_ = false;
        print_(line);
    }

    std::function<void(const std::string&)> print_;
    bool complete_ = true;
};

}  // namespace quern::disk
