// The viewer's markup, and how its data and scripts are packed into one file.
#include <fmt/format.h>

#include "harness/explain/embedded.h"
#include "harness/explain/page_head.h"
#include "harness/explain/view.h"

namespace quern::harness {

namespace {

constexpr const char* no_network_policy = R"page(<meta http-equiv="Content-Security-Policy"
content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline' data:">
)page";

constexpr const char* view_markup =
    R"page(<noscript>The viewer needs JavaScript. `quern-sim replay` prints the same run as text.</noscript>
<div class="brand">
<svg viewBox="0 0 22 22" aria-hidden="true" fill="none" stroke="currentColor" stroke-linecap="round">
<circle cx="11" cy="11" r="9.2" stroke-width="2"/><circle cx="11" cy="11" r="1.8" fill="currentColor"/>
<path stroke-width="1.6" d="M11 5.2c2.2 0 4 .9 5 2.4M16.8 11c0 2.2-.9 4-2.4 5M11 16.8c-2.2 0-4-.9-5-2.4M5.2 11
c0-2.2.9-4 2.4-5"/></svg>
Quern <span class="soft">simulator</span>
<button id="theme" aria-label="Switch between light and dark" title="Light or dark">◐</button>
</div>
<header id="verdict"><span class="dot"></span><div><h1 id="title"></h1><p id="figures" class="soft"></p></div></header>
<nav aria-label="Violations and faults">
<section id="violations"></section>
<section id="faults"></section>
</nav>
<aside id="detail" class="card" aria-label="Details" aria-live="polite" tabindex="0"></aside>
<main class="card">
<header>
<h2>Timeline</h2>
<input type="search" id="filter" placeholder="Find q0/5, c3#17, raft …"
aria-label="Filter; Enter opens the first match">
<span class="seg"><button id="out" title="Zoom out (-)" aria-label="Zoom out">−</button><button id="in"
title="Zoom in (+)" aria-label="Zoom in">+</button><button id="all" title="Whole run (0)">Whole run</button></span>
</header>
<div id="stage"><canvas id="canvas" tabindex="0" role="img"
aria-label="Timeline. Arrow keys move, plus and minus zoom, zero shows the whole run."></canvas></div>
<footer id="legend" aria-label="Legend">
<b>Faults</b><p><span><i class="band process"></i>process</span><span><i class="band network"></i>network</span>
<span><i class="band disk"></i>disk</span><span><i class="band clock"></i>clock</span>
<span><i class="band down"></i>not running</span><span><i class="rule leader"></i>leader</span>
<span><i class="tick violation"></i>violation</span></p>
<b>Operations</b><p><span><i class="ok"></i>succeeded</span><span><i class="fail"></i>refused</span>
<span><i class="info"></i>outcome unknown</span></p>
<b>Messages</b><p><span><i class="tick send"></i>sent</span><span><i class="tick receive"></i>received</span>
<span><i class="band receive"></i>leased</span><span><i class="tick delete"></i>deleted</span>
<label><input type="checkbox" id="show-messages" checked>all messages</label></p>
<b>Packets</b><p><label class="raft"><input type="checkbox" id="show-raft" checked>Raft</label>
<label class="requests"><input type="checkbox" id="show-requests" checked>requests</label>
<label class="rest"><input type="checkbox" id="show-rest">other</label><em id="packets"></em></p>
</footer>
</main>
)page";

// Returns an entry of an import map, under which the other modules find this one.
std::string inline_module(std::string_view name) {
    std::string entry = fmt::format(R"("{}": "data:text/javascript;charset=utf-8,)", name);
    for (const char c : page_file(name)) {
        const auto byte = static_cast<unsigned char>(c);
        const bool plain = byte >= ' ' && byte < 0x7f && std::string_view("\"#%<?\\").find(c) == std::string_view::npos;
        entry += plain ? std::string(1, c) : fmt::format("%{:02X}", byte);
    }
    return entry + '"';
}

}  // namespace

std::string view_document(std::string_view data) {
    std::string page = page_head("Quern simulator", page_file("view.css"), no_network_policy) + view_markup;
    page += R"(<script type="application/json" id="data">)";
    // Both "</script" and "<!--" would change where the element ends. In JSON, "<" occurs only within strings.
    for (const char c : data) page += c == '<' ? std::string_view("\\u003c") : std::string_view(&c, 1);
    page += "</script>\n<script type=\"importmap\">{\"imports\": {\n";
    page += inline_module("view_data.js") + ",\n";
    page += inline_module("view_details.js") + ",\n";
    page += inline_module("view_draw.js") + ",\n";
    page += inline_module("view_input.js") + ",\n";
    page += inline_module("view_layout.js") + "\n}}</script>\n";
    return page + "<script type=\"module\">\n" + page_file("view.js") + "</script>\n</body>\n</html>\n";
}

}  // namespace quern::harness
