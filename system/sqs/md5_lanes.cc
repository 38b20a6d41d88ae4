// MD5 (RFC 1321) of several messages at once. Each step depends on the one before, so one message leaves most of a
// processor idle. Here each message has a lane of a vector, and a batch of ten takes as long as three messages alone.
#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "system/sqs/digest.h"
#include "system/sqs/text.h"

namespace quern::sqs {

namespace {

using Md5Quad = uint32_t __attribute__((vector_size(16)));
using Md5State = std::array<Md5Quad, 4>;
using Md5Words = std::array<Md5Quad, 16>;

constexpr size_t md5_quads = 3;
constexpr size_t md5_lanes = 4 * md5_quads;
constexpr size_t md5_block_bytes = 64;
// The lanes take as long as so many messages of the greatest length do one after another.
constexpr size_t md5_lanes_cost = 3;

constexpr std::array<uint32_t, 64> md5_sines{
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
    0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
    0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
    0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
    0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
    0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
    0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391};
constexpr std::array<int, 16> md5_shifts{7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21};

// A message with its padding, block by block.
class Md5Blocks {
public:
    void assign(std::string_view message) {
        whole_ = message.substr(0, message.size() / md5_block_bytes * md5_block_bytes);
        const std::string_view rest = message.substr(whole_.size());
        *std::ranges::copy(rest, tail_.begin()).out = '\x80';
        const uint64_t bits = uint64_t{message.size()} * 8;
        const size_t tail_blocks = rest.size() + sizeof(bits) < md5_block_bytes ? 1 : 2;
        std::memcpy(&tail_[tail_blocks * md5_block_bytes - sizeof(bits)], &bits, sizeof(bits));
        count_ = whole_.size() / md5_block_bytes + tail_blocks;
    }
    size_t count() const { return count_; }
    // Beyond the end it returns a block whose bytes do not matter.
    const char* at(size_t block) const {
        const size_t offset = block * md5_block_bytes;
        if (offset < whole_.size()) return whole_.data() + offset;
        return tail_.data() + (offset == whole_.size() ? 0 : md5_block_bytes);
    }

private:
    std::string_view whole_;
    std::array<char, 2 * md5_block_bytes> tail_{};
    size_t count_ = 0;
};

// Puts each word of four messages' blocks into one vector.
void load_md5_words(const Md5Blocks* four, size_t block, Md5Words& words) {
    const std::array<const char*, 4> from{four[0].at(block), four[1].at(block), four[2].at(block), four[3].at(block)};
    for (size_t word = 0; word < words.size(); word += 4) {
        const auto row = [word](const char* bytes) {
            Md5Quad quad{};
            std::memcpy(&quad, bytes + 4 * word, sizeof(quad));
            return quad;
        };
        const Md5Quad low01 = __builtin_shufflevector(row(from[0]), row(from[1]), 0, 4, 1, 5);
        const Md5Quad low23 = __builtin_shufflevector(row(from[2]), row(from[3]), 0, 4, 1, 5);
        const Md5Quad high01 = __builtin_shufflevector(row(from[0]), row(from[1]), 2, 6, 3, 7);
        const Md5Quad high23 = __builtin_shufflevector(row(from[2]), row(from[3]), 2, 6, 3, 7);
        words[word] = __builtin_shufflevector(low01, low23, 0, 1, 4, 5);
        words[word + 1] = __builtin_shufflevector(low01, low23, 2, 3, 6, 7);
        words[word + 2] = __builtin_shufflevector(high01, high23, 0, 1, 4, 5);
        words[word + 3] = __builtin_shufflevector(high01, high23, 2, 3, 6, 7);
    }
}

template <size_t step>
[[gnu::always_inline]] inline void md5_step(Md5State& state, const Md5Words& words) {
    constexpr size_t round = step / 16;
    constexpr size_t word = std::array{step, 5 * step + 1, 3 * step + 5, 7 * step}[round] % 16;
    constexpr int shift = md5_shifts[4 * round + step % 4];
    constexpr uint32_t sine = md5_sines[step];
    Md5Quad& a = std::get<(64 - step) % 4>(state);
    const Md5Quad b = std::get<(65 - step) % 4>(state);
    const Md5Quad c = std::get<(66 - step) % 4>(state);
    const Md5Quad d = std::get<(67 - step) % 4>(state);
    a += std::get<word>(words) + sine;
    if constexpr (round == 0) a += d ^ (b & (c ^ d));
    if constexpr (round == 1) a += (~d & c) + (d & b);
    if constexpr (round == 2) a += b ^ (c ^ d);
    if constexpr (round == 3) a += c ^ (b | ~d);
    a = b + (a << shift | a >> (32 - shift));
}

// The steps of the three vectors alternate, so that the processor works on them side by side.
template <size_t... step>
[[gnu::flatten]] void md5_block(std::array<Md5State, md5_quads>& states, const std::array<Md5Words, md5_quads>& words,
                                std::index_sequence<step...> /*steps*/) {
    auto [first, second, third] = states;
    ((md5_step<step>(first, words[0]), md5_step<step>(second, words[1]), md5_step<step>(third, words[2])), ...);
    for (size_t word = 0; word < first.size(); ++word) {
        states[0][word] += first[word];
        states[1][word] += second[word];
        states[2][word] += third[word];
    }
}

}  // namespace

std::vector<std::string> md5_hex_of_each(std::span<const std::string_view> messages) {
    std::vector<std::string> digests(messages.size());
    size_t total = 0;
    size_t longest = 0;
    for (const std::string_view message : messages) {
        total += message.size() + md5_block_bytes;
        longest = std::max(longest, message.size() + md5_block_bytes);
    }
    if (messages.size() > md5_lanes || total <= md5_lanes_cost * longest) {
        std::ranges::transform(messages, digests.begin(), md5_hex);
        return digests;
    }
    std::array<Md5Blocks, md5_lanes> lanes;
    for (size_t lane = 0; lane < messages.size(); ++lane) lanes[lane].assign(messages[lane]);
    std::array<Md5State, md5_quads> states{};
    states.fill({Md5Quad{} + 0x67452301U, Md5Quad{} + 0xefcdab89U, Md5Quad{} + 0x98badcfeU, Md5Quad{} + 0x10325476U});
    std::array<Md5Words, md5_quads> words{};
    for (size_t block = 0, left = messages.size(); left > 0; ++block) {
        for (size_t quad = 0; quad < md5_quads; ++quad) load_md5_words(&lanes[4 * quad], block, words[quad]);
        md5_block(states, words, std::make_index_sequence<md5_sines.size()>());
        for (size_t lane = 0; lane < messages.size(); ++lane) {
            if (lanes[lane].count() != block + 1) continue;
            const auto& [a, b, c, d] = states[lane / 4];
            const std::array<uint32_t, 4> digest{a[lane % 4], b[lane % 4], c[lane % 4], d[lane % 4]};
            digests[lane] = hex({reinterpret_cast<const uint8_t*>(digest.data()), sizeof(digest)});
            --left;
        }
    }
    return digests;
}

}  // namespace quern::sqs
