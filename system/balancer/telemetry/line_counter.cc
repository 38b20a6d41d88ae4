#include "system/balancer/telemetry/line_counter.h"

#include <algorithm>

#include "system/base/assert.h"

namespace quern::balancer {

bool LineCounter::is_new(Kinds& kinds, Lines& lines, const std::string& object) {
    if (kinds.objects >= bounds_.objects_max || objects_ >= bounds_.objects_all_max) return false;
    if (object.empty() || !lines.objects.insert(object).second) return false;
    ++kinds.objects;
    ++objects_;
    return true;
}

bool LineCounter::first(Instant now, const std::string& source, const std::string& kind, const std::string& object) {
    const bool room = sources_.size() < bounds_.sources_max || sources_.contains(source);
    const auto [found, made] = sources_.try_emplace(room ? source : std::string());
    Kinds& kinds = found->second;
    if (made) kinds.end = now + interval_;
    if (kinds.lines.size() >= bounds_.kinds_max && !kinds.lines.contains(kind)) {
        ++kinds.others;
        return false;
    }
    Lines& lines = kinds.lines[kind];
    const bool written = is_new(kinds, lines, object) || lines.written < bounds_.written_max;
    ++(written ? lines.written : lines.counted);
    return written;
}

std::vector<LineCounter::Counted> LineCounter::take_ended(Instant now) {
    std::vector<Counted> ended;
    for (auto it = sources_.begin(); it != sources_.end();) {
        if (it->second.end > now) {
            ++it;
            continue;
        }
        for (const auto& [kind, lines] : it->second.lines) {
            if (lines.counted > 0) ended.push_back({kind, it->first, lines.counted});
        }
        if (it->second.others > 0) ended.push_back({"", it->first, it->second.others});
        QUERN_ASSERT(objects_ >= it->second.objects);
        objects_ -= it->second.objects;
        it = sources_.erase(it);
    }
    return ended;
}

std::optional<Instant> LineCounter::next_end() const {
    std::optional<Instant> next;
    for (const auto& [source, kinds] : sources_)
        if (!next || kinds.end < *next) next = kinds.end;
    return next;
}

}  // namespace quern::balancer
