// Returns the beginning of a page, up to its body. Its policy forbids all network access.
#pragma once

#include <string>

#include "harness/explain/embedded.h"

namespace quern::harness {

inline std::string page_head(const std::string& title, const std::string& style) {
    return R"page(<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy"
      content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline' data:">
<title>)page" +
           title + "</title>\n<style>\n" + page_css + style + "</style>\n</head>\n<body>\n";
}

}  // namespace quern::harness
