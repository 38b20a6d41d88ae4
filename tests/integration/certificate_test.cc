// Tests what `quern certificate` does if its files exist already.
#include <gtest/gtest.h>

#include <filesystem>

#include "system/os/tls/tls_files.h"
#include "tests/integration/process.h"

namespace quern::tests {
namespace {

TEST(Certificates, are_replaced_only_when_they_are_to_be_renewed) {
    const TemporaryFolder folder;
    auto make = [&](std::vector<std::string> arguments) {
        arguments.insert(arguments.begin(), "certificate");
        arguments.insert(arguments.end(), {"--directory", folder.path()});
        return run_quern(arguments);
    };
    const std::vector<std::string> node = {"node", "1", "--cluster", std::string(32, 'a')};
    std::vector<std::string> renewal = node;
    renewal.emplace_back("--renew");
    ASSERT_EQ(make({"authority"}).status, 0);
    ASSERT_EQ(make(node).status, 0);
    const std::string certificate = read_file(folder / "node-1.crt");
    const std::string key = read_file(folder / "node-1.key");

    const Output refused = make(node);
    EXPECT_EQ(refused.status, 1);
    EXPECT_NE(refused.err.find("--renew replaces it"), std::string::npos) << refused.err;
    EXPECT_EQ(read_file(folder / "node-1.crt"), certificate);

    const Output renewed = make(renewal);
    EXPECT_EQ(renewed.status, 0) << renewed.err;
    EXPECT_NE(read_file(folder / "node-1.crt"), certificate);
    EXPECT_NE(read_file(folder / "node-1.key"), key);
    EXPECT_TRUE(os::check_tls({folder / "node-1.crt", folder / "node-1.key", folder / "authority.crt"}));
    using std::filesystem::perms;
    EXPECT_EQ(std::filesystem::status(folder / "node-1.key").permissions(), perms::owner_read | perms::owner_write);
    const std::filesystem::directory_iterator files(folder.path());
    EXPECT_EQ(std::distance(begin(files), end(files)), 4) << "something was left behind";
    // An authority cannot be renewed, since nobody would trust the new one.
    EXPECT_EQ(make({"authority", "--renew"}).status, 2);
    EXPECT_EQ(make({"authority"}).status, 1);
}

}  // namespace
}  // namespace quern::tests
