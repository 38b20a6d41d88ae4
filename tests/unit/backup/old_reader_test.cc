// The catalogue of a backup by the second release, which speaks protocol version 1 and reads formats up to 8, and by
// the third, which speaks version 2 and reads formats up to 9.
#include "system/metadata/byte_codec.h"
#include "tests/unit/backup/backed_up.h"
#include "tests/unit/node/direct_client.h"

namespace quern::backup {
namespace {

struct OldReader : testing::Test {
    // Takes a backup point, and reads its catalogue as a client of this protocol version.
    Result<std::vector<Buffer>> read_catalogue(uint16_t version, bool knows_topics = false) {
        const ClusterTime cut = place.ask("", wire::ClusterStatusRequest{}).value().time.plus_ms(500);
        EXPECT_EQ(place.code("", wire::UpkeepRequest{{Step::begin_cut, cut, 1}}), ErrorCode::ok);
        place.pass(Duration::seconds(1));
        EXPECT_EQ(place.code("", wire::UpkeepRequest{{Step::keep_cut, cut, 1}}), ErrorCode::ok);
        sim::DirectClient& client = *clients.emplace_back(std::make_unique<sim::DirectClient>(
            place.site.world(), "reader" + std::to_string(clients.size()),
            place.site.cluster().client_endpoints().front(), sim::admin_key_id, sim::admin_secret, version));
        EXPECT_TRUE(client.connect());
        std::vector<Buffer> pieces;
        while (pieces.size() < 100) {
            const wire::CutRequest read{GroupStep::read, metadata_group, cut, {}, pieces.size()};
            const wire::Response response = client.call(knows_topics ? "~news" : "", read).value();
            if (response.error.code != ErrorCode::ok) return fail(response.error);
            const Buffer& piece = std::get<wire::CutResponse>(response.body).page;
            if (piece.empty()) break;
            pieces.push_back(piece);
        }
        return pieces;
    }
    static uint16_t format_of(const std::vector<Buffer>& pieces) {
        metadata::RecordReader reader(pieces.at(0).span());
        reader.u32();
        return reader.u16();
    }
    void expect_refusal(const std::string& lacking) {
        const auto pieces = read_catalogue(1);
        ASSERT_FALSE(pieces) << lacking;
        EXPECT_EQ(pieces.error().code, ErrorCode::protocol_version);
        EXPECT_TRUE(pieces.error().detail.starts_with("upgrade `quern`")) << pieces.error().detail;
        EXPECT_NE(pieces.error().detail.find(lacking), std::string::npos) << pieces.error().detail;
        EXPECT_EQ(format_of(read_catalogue(2).value()), metadata::extended_catalogue_format_version);
    }
    void expect_readable(size_t queues) {
        const std::vector<Buffer> pieces = read_catalogue(1).value();
        EXPECT_EQ(format_of(pieces), metadata::upkeep_catalogue_format_version);
        const metadata::Catalogue read = metadata::Catalogue::restore(pieces).value();
        const metadata::Catalogue& live = place.site.cluster().leader_of(metadata_group)->catalogue();
        EXPECT_EQ(read.user_count(), live.user_count());
        ASSERT_EQ(read.queue_count(), queues);
        for (const metadata::QueueRecord* queue : live.list_queues(metadata::default_account, "", "", SIZE_MAX))
            EXPECT_TRUE(*read.find_queue(queue->id) == *queue) << queue->name.name;
    }

    BackedUp place;
    std::vector<std::unique_ptr<sim::DirectClient>> clients;
};

TEST_F(OldReader, is_refused_while_a_queue_has_a_newer_attribute_and_no_longer) {
    place.make_dead_letter();
    expect_readable(2);
    metadata::QueuePolicies late;
    late.late_deletes = metadata::LateDeletes::accept;
    metadata::QueuePolicies encrypted;
    encrypted.encryption.key_reuse_seconds = 300;
    metadata::QueuePolicies conditional;
    conditional.statements = {{metadata::Effect::deny, metadata::action_bit(metadata::Action::purge), {"*"}}};
    conditional.statements[0].conditions = {{"Bool", "aws:SecureTransport", {"false"}}};
    conditional.document = "{}";
    for (const metadata::QueuePolicies& policies : {late, encrypted, conditional}) {
        place.make("newer", {{}, {}, policies});
        expect_refusal("of queue newer");
        // The remembered replies to both requests still have the record.
        ASSERT_EQ(place.code("newer", wire::DeleteQueueRequest{}), ErrorCode::ok);
        expect_readable(2);
    }
}

TEST_F(OldReader, is_refused_while_there_is_a_topic_and_no_longer) {
    place.make("jobs");
    place.make("~news", {metadata::default_topic_attributes(), {}});
    for (const uint16_t version : std::array<uint16_t, 2>{1, 2}) {
        const auto pieces = read_catalogue(version);
        ASSERT_FALSE(pieces) << version;
        EXPECT_NE(pieces.error().detail.find("would lack topic \"news\""), std::string::npos) << pieces.error().detail;
    }
    EXPECT_EQ(format_of(read_catalogue(2, true).value()), metadata::topics_catalogue_format_version);
    ASSERT_EQ(place.code("~news", wire::DeleteQueueRequest{}), ErrorCode::ok);
    place.pass(Duration::seconds(2));
    EXPECT_LE(format_of(read_catalogue(2).value()), metadata::extended_catalogue_format_version);
    expect_readable(1);
}

TEST_F(OldReader, is_refused_while_a_newer_cluster_setting_is_on_and_no_longer) {
    place.make("jobs");
    for (const auto setting : {metadata::Setting::late_deletes, metadata::Setting::encrypted_disks}) {
        ASSERT_EQ(place.code("", wire::SetClusterRequest{{setting, 1}}), ErrorCode::ok);
        expect_refusal("cluster settings");
        ASSERT_EQ(place.code("", wire::SetClusterRequest{{setting, 0}}), ErrorCode::ok);
        expect_readable(1);
    }
}

}  // namespace
}  // namespace quern::backup
