#include "system/raft/read_rounds.h"

#include "system/base/planted/planted_bug.h"

namespace quern::raft {

bool ReadRounds::begin() {
    if (open_ || (PLANTED(read_round_reused) && waits_for_answers())) return false;
    ++newest_;
    open_ = true;
    return true;
}

void ReadRounds::join(LogIndex commit) {
    for (auto read = reads_.rbegin(); read != reads_.rend() && read->round == 0; ++read) {
        read->round = newest_;
        read->index = commit;
    }
}

std::vector<ReadRounds::Read> ReadRounds::confirm(uint64_t round) {
    std::vector<Read> confirmed;
    while (waits_for_answers() && reads_.front().round <= round) {
        confirmed.push_back(reads_.front());
        reads_.pop_front();
    }
    return confirmed;
}

}  // namespace quern::raft
