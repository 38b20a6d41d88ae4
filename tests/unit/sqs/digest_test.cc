// The digests of a batch are computed side by side. OpenSSL's, one at a time, are the reference.
#include "system/sqs/digest.h"

#include "system/base/prng.h"
#include "tests/unit/sqs/asking.h"

namespace quern::sqs {
namespace {

TEST(Md5OfEach, agrees_with_single_digests_for_every_count_and_padding) {
    std::string bytes(400, '\0');
    for (size_t at = 0; at < bytes.size(); ++at) bytes[at] = static_cast<char>(mix64(at));
    for (size_t count = 0; count <= 13; ++count) {
        for (size_t length = 0; length < 200; ++length) {
            std::vector<std::string_view> messages(count);
            std::vector<std::string> expected(count);
            for (size_t i = 0; i < count; ++i) {
                messages[i] = std::string_view(bytes).substr(i, length + i % 4 * 23);
                expected[i] = md5_hex(messages[i]);
            }
            ASSERT_EQ(md5_hex_of_each(messages), expected) << count << " messages from " << length << " bytes";
        }
    }
}

TEST(Md5OfEach, a_batch_with_a_refused_entry_has_the_right_digests_and_contents) {
    std::string entries = R"({"Id":"empty","MessageBody":""})";
    for (const std::string id : {"a", "b", "c", "d", "e"}) {
        entries.append(R"(,{"Id":")").append(id).append(R"(","MessageBody":"body )").append(id).append("\"}");
    }
    Asking batch("SendMessageBatch", on_q(R"("Entries":[)" + entries + ']'));
    const BufferChain contents = batch.contents();
    EXPECT_EQ(contents.flatten().text(), "body abody bbody cbody dbody e");
    const auto& sent = batch.operation<wire::SendRequest>().entries;
    ASSERT_EQ(sent.size(), 5U);
    for (size_t i = 0; i < sent.size(); ++i) EXPECT_EQ(sent[i].content.data(), contents.parts().at(i).data());
    wire::SendResponse response;
    response.results.resize(5);
    const std::string outcome = batch.answer(response).outcome();
    EXPECT_TRUE(says(outcome, md5_hex("body a") + R"("},{"Id":"b")"));
    EXPECT_TRUE(says(outcome, md5_hex("body e") + R"("}],"Failed")"));
}

TEST(SentBodies, stay_where_the_request_has_them) {
    http::Request request;
    request.path = "/";
    request.headers.push_back({"x-amz-target", "AmazonSQS.SendMessage"});
    request.body = on_q(R"("MessageBody":"a \"quoted\" body")");
    const char* in_request = request.body.data() + request.body.find("a \\");
    Exchange exchange(Caller{UserId(7), "team", "111122223333", "eu", "sqs", "http://h"}, Envelope(request, "id"));
    ASSERT_TRUE(std::holds_alternative<wire::Request>(exchange.begin(std::move(request))));
    const Buffer contents = exchange.contents().flatten();
    EXPECT_EQ(contents.text(), R"(a "quoted" body)");
    EXPECT_EQ(static_cast<const void*>(contents.data()), in_request);
}

}  // namespace
}  // namespace quern::sqs
