// Judges how well one storage node answers this balancer: whether it should be tried last, and whether its link should
// be made again. Pure.
//
// A node is suspect for `suspect_time` after one of two things. It let `telling_timeouts` requests in a row time out,
// and answered no client meanwhile. Or nothing at all came from it for `telling_silence`, however short the requests
// were; then the stream may be half-open. A node is also suspect while pings find no answer, and if nothing comes for
// that long then, its link should be made again, too.
//
// Pings show besides how long an answer takes at least. That a node is far away does not make it suspect.
#pragma once

#include <algorithm>

#include "system/base/tuning.h"

namespace quern::balancer {

class NodeHealth {
public:
    // `tuning` must outlive this object.
    explicit NodeHealth(const Tuning& tuning = usual_tuning) : tuning_(&tuning) {}

    enum class Finding : uint8_t { nothing, suspect, silent };

    bool suspect(Instant now) const { return quiet_ || now < suspect_until_; }

    // Notes that the node answered: a client's request, or one of the balancer's own.
    void on_answer(bool client, Instant now);
    // Notes that a request sent at `asked` was not answered in time. The last bytes from the node came at `heard`;
    // never() for the storage of this process. If it returns `silent` or `suspect`, the node is suspect from now on.
    Finding timed_out(Instant asked, Instant heard, Instant now);

    // Notes that a ping was answered, or timed out. Returns true if the node has just fallen silent.
    bool pinged(bool answered, Instant asked, Instant heard, Instant now);
    // Judges an unanswered ping: true if the last bytes came so long ago that the stream may be half-open.
    bool may_be_half_open(Instant heard, Instant now) const { return now - heard >= tuning_->telling_silence; }
    // True if a request that has so much time may be answered in it. The shorter of the last two pings counts, since a
    // single one may have met a busy moment.
    bool answers_within(Duration time) const { return !quiet_ && std::min(last_ping_, ping_before_) < time; }
    // Forgets what pings have shown: they took another connection.
    void connected();

private:
    bool silent(Instant asked, Instant heard, Instant now);
    bool stalled(Instant asked, Instant now);

    const Tuning* tuning_;
    Instant answered_;       // when the last answer to a client came
    unsigned timeouts_ = 0;  // in a row, of attempts that were long enough
    unsigned unheard_ = 0;   // timeouts since anything came from the node
    Instant unheard_since_;  // when the first of those was asked
    Instant suspect_until_;
    bool quiet_ = false;  // a ping found no answer
    Duration last_ping_ = Duration::zero();
    Duration ping_before_ = Duration::zero();
};

}  // namespace quern::balancer
