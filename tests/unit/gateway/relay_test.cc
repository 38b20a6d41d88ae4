// Tests how the relay finds a dependency's address, and how it names requests.
#include <gtest/gtest.h>

#include "harness/gateway/command_reader.h"
#include "harness/gateway/dependency_address.h"

namespace quern::harness::gateway {
namespace {

using namespace std::string_literals;

std::string relayed(std::string_view value) {
    const Result<DependencyAddress> address = parse_dependency_address(value);
    return address ? address->server.to_string() + " " + address->with_port(9) : address.error().detail;
}

std::string postgres_message(char type, const std::string& body) {
    return type + "\0\0\0"s + static_cast<char>(body.size() + 4) + body;
}

TEST(DependencyAddress, only_host_and_port_change) {
    EXPECT_EQ(relayed("localhost:6379\n"), "localhost:6379 127.0.0.1:9");
    EXPECT_EQ(relayed("postgresql+psycopg2://u:p@ss@db/shop?a=b"),
              "db:5432 postgresql+psycopg2://u:p@ss@127.0.0.1:9/shop?a=b");
    EXPECT_EQ(relayed("redis://:secret@[::1]/0"), "[::1]:6379 redis://:secret@127.0.0.1:9/0");
    EXPECT_EQ(relayed("https://localhost:8443"), "localhost:8443 https://localhost:9");
    EXPECT_EQ(relayed("port=5433 host=db user=u"), "db:5433 port=9 host=127.0.0.1 user=u");
    EXPECT_EQ(relayed("pgsql:host=db;dbname=shop"), "db:5432 pgsql:host=127.0.0.1;port=9;dbname=shop");
    EXPECT_EQ(relayed("u:p@tcp(db:3306)/shop"), "db:3306 u:p@tcp(127.0.0.1:9)/shop");
}

TEST(DependencyAddress, a_client_that_asks_for_tls_gets_it_under_the_name_in_the_certificate) {
    for (const std::string parameter : {"sslmode=verify-full", "ssl=require", "ssl=1", "channel_binding=require"}) {
        EXPECT_TRUE(parse_dependency_address("postgres://localhost/x?" + parameter)->requires_tls) << parameter;
        EXPECT_EQ(relayed("postgres://localhost/x?" + parameter),
                  "localhost:5432 postgres://localhost:9/x?" + parameter);
    }
    EXPECT_EQ(relayed("host=localhost sslmode=verify-full"),
              "localhost:5432 host=localhost port=9 sslmode=verify-full");
    EXPECT_FALSE(parse_dependency_address("postgres://localhost/x?sslmode=prefer")->requires_tls);
}

TEST(DependencyAddress, an_error_does_not_quote_the_value) {
    for (const char* value : {"secret", "postgres:///secret", "postgres://u:secret@a,b/x", "other://u:secret@db",
                              "postgres://u:secret@localhost/x?host=db", "host=/run/secret", "db:99999/secret"}) {
        const Result<DependencyAddress> address = parse_dependency_address(value);
        ASSERT_FALSE(address.has_value()) << value;
        EXPECT_EQ(address.error().detail.find("secret"), std::string::npos);
    }
}

TEST(CommandReader, names_simple_and_prepared_statements_but_not_the_login) {
    CommandReader reader;
    EXPECT_EQ(reader.read("\0\0\0\x08\x04\xd2\x16\x2f"s).kind, ClientRequest::Kind::tls_request);
    EXPECT_EQ(reader.read("\0\0\0\x08\0\3\0\0"s).kind, ClientRequest::Kind::other);
    EXPECT_EQ(reader.read(postgres_message('p', "secret\0"s)).kind, ClientRequest::Kind::other);
    EXPECT_EQ(reader.read(postgres_message('Q', "/* note */ commit\0"s)).command, "COMMIT");
    EXPECT_EQ(reader.read(postgres_message('P', "one\0-- note\nINSERT INTO t\0"s)).command, "PREPARE");
    EXPECT_EQ(reader.read(postgres_message('Q', "BEGIN\0"s) + postgres_message('B', "\0one\0"s)).command, "INSERT");
    EXPECT_EQ(reader.read(postgres_message('Q', "/* a;b */ BEGIN; UPDATE t SET a = 1; COMMIT\0"s)).command, "UPDATE");
    EXPECT_EQ(reader.read(postgres_message('Q', "BEGIN READ WRITE;\0"s)).command, "BEGIN");
}

TEST(CommandReader, spoils_only_a_single_redis_command) {
    CommandReader reader;
    EXPECT_EQ(reader.read("*2\r\n$4\r\nAUTH\r\n$6\r\nsecret\r\n").kind, ClientRequest::Kind::other);
    std::string bytes = "*2\r\n$4\r\nincr\r\n$1\r\na\r\n";
    EXPECT_EQ(reader.read(bytes + bytes).command, "INCR");
    EXPECT_FALSE(reader.spoil(bytes));
    reader.read(bytes);
    EXPECT_TRUE(reader.spoil(bytes));
    EXPECT_EQ(bytes, "*2\r\n$4\r\n!ncr\r\n$1\r\na\r\n");
}

TEST(CommandReader, hides_what_may_be_secret_in_a_url) {
    CommandReader reader;
    const ClientRequest request = reader.read("POST /v2/charge/17/T0Ab3dEf?key=secret HTTP/1.1\r\n\r\n");
    EXPECT_EQ(request.command + " " + request.path, "POST /v2/charge/17/*");
    EXPECT_EQ(reader.read("the rest of a body").kind, ClientRequest::Kind::other);
}

TEST(CommandReader, tells_calls_apart_by_table_key_prefix_or_path) {
    CommandReader reader;
    reader.read("\0\0\0\x08\0\3\0\0"s);
    EXPECT_EQ(reader.read(postgres_message('Q', "insert into order_items(a) values (1)\0"s)).target, "order_items");
    EXPECT_EQ(reader.read(postgres_message('Q', "BEGIN; UPDATE stock SET a = 1\0"s)).target, "stock");
    EXPECT_EQ(reader.read(postgres_message('Q', "SELECT 17\0"s)).target, "");
    EXPECT_EQ(CommandReader().read("*2\r\n$4\r\nINCR\r\n$6\r\nlock:7\r\n").target, "LOCK");
    EXPECT_EQ(CommandReader().read("POST /orders/17/charge HTTP/1.1\r\n\r\n").target, "/orders//charge");
}

TEST(CommandReader, shows_nothing_of_an_unknown_protocol) {
    const ClientRequest request = CommandReader().read("GET secret\n");
    EXPECT_EQ(request.kind, ClientRequest::Kind::call);
    EXPECT_EQ(request.command, "");
}

}  // namespace
}  // namespace quern::harness::gateway
