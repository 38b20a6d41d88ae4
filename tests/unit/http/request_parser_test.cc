#include "system/http/request_parser.h"

#include <gtest/gtest.h>

#include "system/http/date.h"

namespace quern::http {
namespace {

using State = RequestParser::State;
constexpr size_t body_max = 64;

std::string post(const std::string& headers, const std::string& body = "") {
    return "POST / HTTP/1.1\r\nHost: h\r\n" + headers + "\r\n" + body;
}

// Returns the status of the refusal; 200 if a request is complete, 0 if more is needed.
int verdict(std::string_view bytes) {
    RequestParser parser(body_max);
    parser.feed(bytes);
    if (parser.state() == State::refused) return parser.refusal().status;
    return parser.state() == State::complete ? 200 : 0;
}

TEST(RequestParser, reads_a_request_byte_by_byte_and_leaves_the_next_one) {
    const std::string stream =
        "POST /a%20b?x=1 HTTP/1.1\r\nHOST: h:1\r\nX-Empty:\r\nX-Some: \t A  b \r\nContent-Length: 3\r\n\r\nabcGET";
    RequestParser parser(body_max);
    size_t at = 0;
    for (; parser.state() < State::complete; ++at) {
        std::string_view one = std::string_view(stream).substr(at, 1);
        parser.feed(one);
    }
    ASSERT_EQ(parser.state(), State::complete);
    EXPECT_EQ(stream.substr(at), "GET");
    const Request request = parser.take();
    EXPECT_EQ(request.method, "POST");
    EXPECT_EQ(request.path, "/a%20b");
    EXPECT_EQ(request.query, "x=1");
    EXPECT_EQ(request.header("host"), "h:1");
    EXPECT_EQ(request.header("x-empty"), "");
    EXPECT_EQ(request.header("x-some"), "A  b");
    EXPECT_EQ(request.body, "abc");
    EXPECT_TRUE(request.keep_alive);
}

TEST(RequestParser, joins_chunks_and_ignores_an_offer_to_upgrade) {
    const std::string stream = post("Connection: Upgrade\r\nUpgrade: h2c\r\nTransfer-Encoding: Chunked\r\n",
                                    "2\r\nab\r\n1\r\nc\r\n0\r\n\r\nGET / HTTP/1.0\r\n\r\n");
    std::string_view rest = stream;
    RequestParser parser(body_max);
    parser.feed(rest);
    EXPECT_EQ(parser.take().body, "abc");
    parser.feed(rest);
    EXPECT_FALSE(parser.take().keep_alive);
    EXPECT_EQ(rest, "");
}

TEST(RequestParser, refuses_what_a_proxy_might_read_differently) {
    const std::string chunked = "Transfer-Encoding: chunked\r\n";
    for (const std::string& bytes : {
             post("Content-Length: 5\r\n" + chunked, "0\r\n\r\n"),
             post(chunked + "Content-Length: 5\r\n", "0\r\n\r\n"),
             post("Content-Length: 1\r\nContent-Length: 1\r\n", "a"),
             post("Content-Length: +1\r\n", "a"),
             post("Content-Length: 1, 1\r\n", "a"),
             post("Content-Length : 1\r\n", "a"),
             post("Content-Length:\r\n"),
             post(" Content-Length: 1\r\n", "a"),
             post("X: a\r\n\tb\r\n"),
             post("X: a\nContent-Length: 1\r\n", "a"),
             post("X: a\rContent-Length: 1\r\n", "a"),
             post(std::string("X: a\0b\r\n", 8)),
             post("Host: other\r\n"),
             post(chunked + chunked, "0\r\n\r\n"),
             post("Transfer-Encoding: gzip, chunked\r\n", "0\r\n\r\n"),
             post("Transfer-Encoding: identity\r\n"),
             post("Transfer-Encoding:\r\n"),
             post(chunked, "1;x=y\r\na\r\n0\r\n\r\n"),
             post(chunked, "1\na\r\n0\r\n\r\n"),
             post(chunked, "1\r\nab\r\n0\r\n\r\n"),
             post(chunked, "0\r\nX: y\r\n\r\n"),
             post(chunked, "0\r\n\n"),
             post(": x\r\n"),
             std::string("GET / RTSP/1.0\r\n\r\n"),
             post(chunked, "fffffffffffffffff\r\n"),
             "POST / HTTP/1.0\r\n" + chunked + "\r\n0\r\n\r\n",
             std::string("GET / HTTP/1.1\r\n\r\n"),
             std::string("GET / HTTP/1.1\r\nHost: a/b\r\n\r\n"),
             std::string("GET / HTTP/1.1\n"),
             std::string("GET /\r\n\r\n"),
             std::string("GET http://other/ HTTP/1.1\r\nHost: h\r\n\r\n"),
             std::string("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
             std::string("\r\n\r\n"),
         }) {
        EXPECT_GE(verdict(bytes), 400) << bytes;
    }
}

TEST(RequestParser, keeps_its_limits) {
    const size_t room = head_bytes_max - post("X: \r\n").size();
    EXPECT_EQ(verdict(post("X: " + std::string(room, 'a') + "\r\n")), 200);
    EXPECT_EQ(verdict(post("X: " + std::string(room + 1, 'a') + "\r\n")), 431);
    EXPECT_EQ(verdict(std::string(head_bytes_max + 1, 'G')), 431);

    std::string many;
    for (size_t i = 1; i < headers_max; ++i) many += "X: y\r\n";
    EXPECT_EQ(verdict(post(many)), 200);
    EXPECT_EQ(verdict(post(many + "X: y\r\n")), 431);

    EXPECT_EQ(verdict(post("Content-Length: 64\r\n", std::string(64, 'a'))), 200);
    EXPECT_EQ(verdict(post("Content-Length: 65\r\n")), 413) << "before the body comes";
    const std::string chunked = "Transfer-Encoding: chunked\r\n";
    EXPECT_EQ(verdict(post(chunked, "35\r\n" + std::string(0x35, 'a') + "\r\n0\r\n\r\n")), 200);
    EXPECT_EQ(verdict(post(chunked, "36\r\n" + std::string(0x36, 'a') + "\r\n0\r\n\r\n")), 413);
    EXPECT_EQ(verdict(post(chunked, std::string(65, '0'))), 413);
    const auto host = [](size_t bytes) {
        return verdict("GET / HTTP/1.1\r\nHost: " + std::string(bytes, 'h') + "\r\n\r\n");
    };
    EXPECT_EQ(host(260), 200);
    EXPECT_EQ(host(261), 400);
    EXPECT_EQ(verdict(post("Expect: miracles\r\n")), 417);
}

TEST(Date, is_written_and_read) {
    EXPECT_EQ(date_text({784'111'777'000}), "Sun, 06 Nov 1994 08:49:37 GMT");
    EXPECT_EQ(compact_date_text({0}), "19700101T000000Z");
    EXPECT_EQ(parse_compact_date("20240229T235959Z"), ClusterTime{1'709'251'199'000});
    for (const char* wrong :
         {"20230229T000000Z", "21000229T000000Z", "20241301T000000Z", "20240101T240000Z", "19691231T235959Z",
          "19700100T000000Z", "2024010aT000000Z", "20240101T006000Z", "20240101T000060Z", "20240101T000000"}) {
        EXPECT_FALSE(parse_compact_date(wrong)) << wrong;
    }
}

}  // namespace
}  // namespace quern::http
