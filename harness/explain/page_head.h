// Returns the beginning of a page, up to its body. `meta` is further markup for the head.
#pragma once

#include <string>

#include "harness/explain/embedded.h"

namespace quern::harness {

inline std::string page_head(const std::string& title, const std::string& style, const std::string& meta = "") {
    return R"page(<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>)page" +
           title + "</title>\n" + meta + "<style>\n" + page_file("page.css") + style + "</style>\n</head>\n<body>\n";
}

}  // namespace quern::harness
