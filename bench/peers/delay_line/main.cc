// Three network namespaces, joined by a wire that delays every packet by the same time. It needs TUN devices and root,
// but no netem. The namespaces have no names, so they end with this process and the last one that entered them.
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <string_view>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;

constexpr const char* usage = R"(Usage: delay_line MICROSECONDS

Makes three network namespaces with the addresses 10.0.0.1 to 10.0.0.3, and prints a path for each. Then it passes
their packets on after this delay, from 0 to 100000, until its standard input ends. A round trip takes twice as long.
)";

constexpr size_t hosts = 3;
constexpr uint32_t first_address = 0x0a000001;
constexpr int mtu = 9000;  // as within a cloud's region; segmentation offload still passes 64 KiB at a time
constexpr size_t offload_header_bytes = 10;  // a virtio_net_hdr
constexpr size_t ip_header_bytes = 20;
constexpr size_t packet_bytes_max = offload_header_bytes + 65536;
constexpr size_t packets_max = 4096;  // on the wire; further ones wait in the devices, which drop them when full
constexpr size_t reads_max = 16;      // from one device, before the packets that are due leave

int checked(int result, const char* what) {
    if (result >= 0) return result;
    std::fprintf(stderr, "delay_line: cannot %s: %s\n", what, std::strerror(errno));
    std::exit(1);
}

ifreq request_for(std::string_view device) {
    ifreq request{};
    device.copy(request.ifr_name, IFNAMSIZ - 1);
    return request;
}

void set_address(int control, unsigned long which, uint32_t address) {
    ifreq request = request_for("wire");
    const sockaddr_in value{AF_INET, 0, {htonl(address)}, {}};
    std::memcpy(&request.ifr_addr, &value, sizeof value);
    checked(ioctl(control, which, &request), "set an address");
}

// Moves this process into a new namespace, and returns the descriptor of its device.
int make_host(uint32_t address) {
    checked(unshare(CLONE_NEWNET), "make a network namespace");
    const int device = checked(open("/dev/net/tun", O_RDWR | O_NONBLOCK), "open /dev/net/tun");
    ifreq request = request_for("wire");
    request.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR;
    checked(ioctl(device, TUNSETIFF, &request), "make a TUN device");
    checked(ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4), "turn offloading on");

    const int control = checked(socket(AF_INET, SOCK_DGRAM, 0), "open a socket");
    request.ifr_mtu = mtu;
    checked(ioctl(control, SIOCSIFMTU, &request), "set the MTU");
    request.ifr_qlen = packets_max;
    checked(ioctl(control, SIOCSIFTXQLEN, &request), "set the length of a device's queue");
    set_address(control, SIOCSIFADDR, address);
    set_address(control, SIOCSIFNETMASK, 0xffffff00);
    for (const char* name : {"lo", "wire"}) {
        request = request_for(name);
        request.ifr_flags = IFF_UP;
        checked(ioctl(control, SIOCSIFFLAGS, &request), "bring a device up");
    }
    close(control);
    return device;
}

class Wire {
public:
    Wire(const std::array<int, hosts>& devices, Clock::duration delay) : devices_(devices), delay_(delay) {}

    void run() {
        std::array<pollfd, hosts + 1> polls{};
        polls[hosts] = {STDIN_FILENO, POLLIN, 0};
        while (polls[hosts].revents == 0) {
            for (size_t i = 0; i < hosts; ++i) polls[i] = {packets_.size() < packets_max ? devices_[i] : -1, POLLIN, 0};
            const auto wait = packets_.empty() ? Clock::duration() : packets_.front().due - Clock::now();
            const timespec timeout{0, std::max(wait, Clock::duration()) / std::chrono::nanoseconds(1)};
            ppoll(polls.data(), polls.size(), packets_.empty() ? nullptr : &timeout, nullptr);
            for (size_t i = 0; i < hosts; ++i) {
                if (polls[i].revents != 0) take_from(devices_[i]);
            }
            deliver();
        }
    }

private:
    struct Packet {
        Clock::time_point due;
        size_t host = 0;
        size_t size = 0;
        std::vector<char> buffer;
    };

    void take_from(int device) {
        for (size_t i = 0; i < reads_max; ++i) {
            if (spare_.empty()) spare_.emplace_back(packet_bytes_max);
            const ssize_t size = read(device, spare_.back().data(), packet_bytes_max);
            if (size < ssize_t{offload_header_bytes + ip_header_bytes}) return;
            const char* ip = spare_.back().data() + offload_header_bytes;
            uint32_t destination = 0;
            std::memcpy(&destination, ip + 16, sizeof destination);
            const uint32_t host = ntohl(destination) - first_address;
            if (ip[0] >> 4 != 4 || host >= hosts) continue;
            packets_.push_back({Clock::now() + delay_, host, size_t(size), std::move(spare_.back())});
            spare_.pop_back();
        }
    }

    void deliver() {
        for (const auto now = Clock::now(); !packets_.empty() && packets_.front().due <= now; packets_.pop_front()) {
            Packet& packet = packets_.front();
            checked(int(write(devices_[packet.host], packet.buffer.data(), packet.size)), "pass a packet on");
            spare_.push_back(std::move(packet.buffer));
        }
    }

    const std::array<int, hosts> devices_;
    const Clock::duration delay_;
    std::deque<Packet> packets_;  // in the order in which they are due
    std::vector<std::vector<char>> spare_;
};

}  // namespace

int main(int argc, char** argv) {
    const std::string_view text = argc == 2 ? argv[1] : "";
    uint32_t delay_us = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), delay_us);
    if (error != std::errc() || end != text.data() + text.size() || delay_us > 100'000) {
        std::fputs(usage, stderr);
        return 2;
    }
    std::array<int, hosts> devices{};
    for (uint32_t i = 0; i < hosts; ++i) {
        devices[i] = make_host(first_address + i);
        std::printf("/proc/%d/fd/%d ", getpid(), checked(open("/proc/self/ns/net", O_RDONLY), "open a namespace"));
    }
    std::puts("");
    std::fflush(stdout);
    // A real wire does not wait for a core. Where the priority is refused, busy nodes lengthen the delay.
    const sched_param priority{1};
    sched_setscheduler(0, SCHED_FIFO, &priority);
    prctl(PR_SET_TIMERSLACK, 1);
    Wire(devices, std::chrono::microseconds(delay_us)).run();
    return 0;
}
