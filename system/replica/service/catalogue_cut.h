// The catalogue as it was at the cut of a backup. Each replica of group 0 fixes it before the first entry that is later,
// and the leader hands out its snapshot piece by piece.
#pragma once

#include "system/base/feature_level.h"
#include "system/metadata/catalogue.h"
#include "system/metadata/catalogue/frozen_catalogue.h"
#include "system/wire/client_messages.h"

namespace quern::replica {

class CatalogueCut {
public:
    // Called before the catalogue begins an entry of this time.
    void before_entry(const metadata::Catalogue& catalogue, ClusterTime time, size_t piece_bytes) {
        const metadata::Upkeep& upkeep = catalogue.settings().upkeep;
        if (upkeep.cut != at_ || !upkeep.has_cut(time)) *this = {};
        if (!upkeep.has_cut(time) || catalogue.time() > upkeep.cut || time <= upkeep.cut) return;
        at_ = upkeep.cut;
        frozen_ = catalogue.freeze(piece_bytes);
        frozen_->leave_out_totals();
    }

    // Pieces are made in order, and only the last one is kept. A new leader may skip a few. `reader_level` is the
    // highest feature level that the client knows; 0: it can read the catalogue as it is.
    Result<wire::CutResponse> piece(const metadata::Catalogue& catalogue, const wire::CutRequest& asked,
                                    uint32_t reader_level) {
        constexpr uint64_t skipped_max = 8;
        const ClusterTime cut = asked.cut;
        const uint64_t number = asked.number;
        if (catalogue.settings().upkeep.cut == cut && catalogue.time() <= cut) return wire::CutResponse{};
        if (frozen_ == nullptr || cut != at_ || number + 1 < made_ || number > made_ + skipped_max)
            return fail(ErrorCode::not_found, "the leader of group 0 does not have the backup point");
        if (made_ == 0 && reader_level != 0 && reader_level < evidence_level) {
            if (Result<void> fits = frozen_->check_without_topics(); !fits) return fail(std::move(fits.error()));
        }
        if (made_ == 0 && reader_level != 0 && reader_level < lossless_level) {
            if (Result<void> fits = frozen_->leave_out_extensions(); !fits) return fail(std::move(fits.error()));
        }
        for (; made_ <= number; ++made_) last_ = frozen_->next_chunk();
        return wire::CutResponse{true, last_};
    }

private:
    ClusterTime at_;
    std::unique_ptr<metadata::FrozenCatalogue> frozen_;
    uint64_t made_ = 0;
    Buffer last_;
};

}  // namespace quern::replica
