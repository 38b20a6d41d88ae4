// The scripts and style sheets of pages. They are files in this folder, which the build embeds (harness/embed.cmake).
#pragma once

namespace quern::harness {

// Draws a run. `document.documentElement.dataset` shows a test how that went: ready, errors, flights, operations and,
// with #measure in the address, the times of drawing.
extern const char* const view_js;
extern const char* const view_css;
extern const char* const report_css;

}  // namespace quern::harness
