#include <gtest/gtest.h>

#include "system/queue/label.h"

namespace quern::queue {
namespace {

TEST(LabelId, a_byte_is_judged_alike_at_every_place) {
    for (int byte = 0; byte < 256; ++byte) {
        for (size_t at = 0; at < 20; ++at) {
            std::string id(20, at % 2 == 0 ? '!' : '~');
            id[at] = static_cast<char>(byte);
            ASSERT_EQ(is_label_id(id), byte >= '!' && byte <= '~') << byte << " at " << at;
        }
    }
}

}  // namespace
}  // namespace quern::queue
