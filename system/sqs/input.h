// Reads parameters by name. What is missing or wrong is noted, and reading goes on with an empty value; so an action
// reads all that it needs, and looks once for a fault. The first fault counts. Unknown parameters are ignored.
//
// An Input is a view: the tree and the place for the fault must outlive it, and all text that it returns.
#pragma once

#include "system/sqs/parameters.h"
#include "system/sqs/protocol.h"

namespace quern::sqs {

class Input {
public:
    Input(Protocol protocol, const Parameter& parameter, std::optional<Fault>& fault)
        : protocol_(protocol), parameter_(&parameter), fault_(&fault) {}

    // Returns the same parameters with a place of their own for faults.
    Input apart(std::optional<Fault>& fault) const { return {protocol_, *parameter_, fault}; }
    void complain(Fault fault) const;
    bool ok() const { return !*fault_; }

    // Returns the text of this parameter itself, which has that name in a complaint.
    std::string_view own_text(std::string_view name) const;
    std::optional<std::string_view> text(std::string_view name) const;
    // An empty text counts as missing.
    std::string_view required(std::string_view name) const;
    // Does the same, and shares the bytes, so they may outlive the tree.
    Buffer required_bytes(std::string_view name) const;
    struct Range {
        int64_t least;
        int64_t most;
        std::string_view reason;  // for a value outside
    };
    std::optional<int64_t> number(std::string_view name, const Range& range) const;

    std::vector<Input> list(const Collection& names) const;
    std::vector<std::string_view> texts(const Collection& names) const;
    std::map<std::string_view, Input> map(const Collection& names) const;

private:
    const Parameter* find(std::string_view name) const;
    Input at(const Parameter& parameter) const { return {protocol_, parameter, *fault_}; }

    Protocol protocol_;
    const Parameter* parameter_;
    std::optional<Fault>* fault_;
};

Fault missing(std::string_view parameter);

}  // namespace quern::sqs
