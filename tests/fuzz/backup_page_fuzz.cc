// Fuzzes a page of a backup. What is accepted has one encoding only, and whatever a queue or topic makes of it is
// a sound state.
#include <cstdlib>

#include "system/queue/group_state.h"
#include "system/queue/messages/queue_state.h"
#include "system/queue/snapshot/backup_page.h"
#include "tests/levels.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace quern;
    const auto messages = queue::decode_page({data, size});
    if (!messages) return 0;
    std::string again;
    for (const queue::SavedMessage& message : *messages) queue::append_saved(message, again);
    if (again != as_text({data, size})) std::abort();
    for (const auto& [fifo, level] :
         {std::pair(false, old_level), {true, old_level}, {false, newest_level}, {true, newest_level}}) {
        queue::EnsureQueue ensure;
        const bool is_batch = !messages->empty() && messages->front().target;
        ensure.attributes.paused = is_batch ? 0 : sends_paused | receives_paused;
        ensure.attributes.topic = level == newest_level && !messages->empty() && !messages->back().recipients.empty();
        ensure.attributes.receives_max = ensure.attributes.topic ? 0 : 1;
        if (ensure.attributes.topic) ensure.attributes.retention_ms = queue::span_ms_max;
        ensure.attributes.fifo = fifo;
        queue::GroupState state;
        state.begin_entry(LogIndex(1), ClusterTime{100}, level);
        state.apply({QueueId(1), CatalogueVersion(1), {}, {}, ensure}, data);
        state.apply({QueueId(1), CatalogueVersion(1), {}, {}, queue::RestoreMessages{{data, size}}}, data);
        state.check_invariants();
        if (!queue::GroupState::restore({state.freeze()->next_chunk(SIZE_MAX)})) std::abort();
    }
    return 0;
}
