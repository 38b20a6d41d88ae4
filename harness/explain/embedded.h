// The scripts and style sheets of pages. They are files in this folder, which the build embeds (harness/embed.cmake).
#pragma once

namespace quern::harness {

// The viewer's ES modules. view.js is the entry point.
extern const char* const view_js;
extern const char* const view_data_js;
extern const char* const view_details_js;
extern const char* const view_draw_js;
extern const char* const view_input_js;
extern const char* const view_layout_js;

extern const char* const page_css;  // shared by all pages
extern const char* const view_css;
extern const char* const report_css;

}  // namespace quern::harness
