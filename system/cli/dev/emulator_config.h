// Reserves an emulator's ports, and writes the files from which its node starts.
#pragma once

#include <memory>

#include "system/cli/dev/dev_files.h"
#include "system/os/net/port_reservation.h"

namespace quern::cli {

struct EmulatorPorts {
    std::unique_ptr<os::PortReservation> sqs;
    // These are on free loopback ports. A directory that is used again keeps them if it can.
    std::unique_ptr<os::PortReservation> client;
    std::unique_ptr<os::PortReservation> peer;
    std::unique_ptr<os::PortReservation> admin;
};

struct EmulatorSettings {
    Endpoint sqs;
    std::string region;   // empty: all regions have the same queues
    std::string account;  // of all clients; empty: that of the directory's data, or else the default one
    bool ignores_policies = false;
};

// Keeps the cluster id, the account and the secrets of a directory that has data. Fills in an empty account.
Result<EmulatorPorts> configure_emulator(const DevCluster& layout, EmulatorSettings& settings, Entropy& entropy);

}  // namespace quern::cli
