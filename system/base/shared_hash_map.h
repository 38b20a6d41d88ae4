// A hash table whose copies share all that neither has changed (shared.h). A look-up in a million items costs about one
// cache miss, where a tree costs several. It offers no order, so its layout cannot reach replicated state.
//
// The high bits of a hash lead through a trie to a small table with linear probing. So keys that were chosen to collide
// cost at most the scan of one such table, and no change moves more items than one holds.
#pragma once

#include <bit>
#include <cstddef>
#include <vector>

#include "system/base/shared.h"

namespace quern {

// Every key has a value, and those with Value{} take no room. `Fold` makes 64 bits of a key. Nobody must be able to
// choose all of them: keys are digests, or numbers of our own.
template <typename Key, typename Value, typename Fold, size_t table_items_max = 1536>
class SharedHashMap {
public:
    size_t size() const { return root_ ? root_->count : 0; }

    Value get(const Key& key) const {
        if (!root_) return {};
        const Node& table = table_for(hash_of(key));
        return table.items[table.place_of(key)].value;
    }
    void set(const Key& key, const Value& value) {
        if (!root_) root_ = Shared<Node>(new Node);
        put(root_.edit(), 0, {key, value});
        if (root_->count == 0) root_ = {};
    }
    // Begins to load the key's place into the processor's cache, so that the misses of a batch overlap.
    void prefetch(const Key& key) const {
        if (!root_) return;
        const Node& table = table_for(hash_of(key));
        const auto* place = reinterpret_cast<const char*>(&table.items[table.home_of(key)]);
        __builtin_prefetch(place);
        __builtin_prefetch(place + sizeof(Item));
        // Otherwise g++ finds that this function has no effect, and drops its calls.
        asm volatile("");
    }

    bool operator==(const SharedHashMap& other) const {
        std::vector<Item> all;
        if (root_) collect(*root_, all);
        for (const Item& item : all) {
            if (other.get(item.key) != item.value) return false;
        }
        return size() == other.size();
    }

private:
    static constexpr unsigned digit_bits = 4;
    static constexpr unsigned depth_max = 12;

    struct Item {
        Key key{};
        Value value{};
        bool is_free() const { return value == Value{}; }
    };
    // A node has either children, or a table with a free place.
    struct Node {
        uint32_t references = 1;
        size_t count = 0;  // with all below it
        std::vector<Item> items = std::vector<Item>(2);
        std::vector<Shared<Node>> children{};

        Node* duplicate() const { return new Node{1, count, items, children}; }
        void destroy() { delete this; }
        size_t wrap(size_t place) const { return place & (items.size() - 1); }
        size_t home_of(const Key& key) const { return wrap(hash_of(key)); }
        // Returns where the key is, or where it would be put.
        size_t place_of(const Key& key) const {
            size_t at = home_of(key);
            while (!items[at].is_free() && items[at].key != key) at = wrap(at + 1);
            return at;
        }
        // Closes the gap with later items that would not be found behind it.
        void erase(size_t gap) {
            for (size_t at = wrap(gap + 1); !items[at].is_free(); at = wrap(at + 1)) {
                if (wrap(at - home_of(items[at].key)) >= wrap(at - gap)) items[std::exchange(gap, at)] = items[at];
            }
            items[gap] = {};
        }
    };

    static uint64_t hash_of(const Key& key) {
        const uint64_t product = Fold()(key) * 0x9e3779b97f4a7c15;
        return product ^ product >> 32;
    }
    static size_t digit_of(uint64_t hash, unsigned depth) { return hash << (depth * digit_bits) >> (64 - digit_bits); }
    static bool needs_children(size_t count, unsigned depth) { return count > table_items_max && depth < depth_max; }

    const Node& table_for(uint64_t hash) const {
        const Node* node = &*root_;
        for (unsigned depth = 0; !node->children.empty(); ++depth) node = &*node->children[digit_of(hash, depth)];
        return *node;
    }

    // Returns by how much the number of items has changed.
    static int put(Node& node, unsigned depth, const Item& item) {
        int change = 0;
        if (!node.children.empty()) {
            change = put(node.children[digit_of(hash_of(item.key), depth)].edit(), depth + 1, item);
            node.count += static_cast<size_t>(change);
            if (change < 0 && node.count < table_items_max / 4) lay_out(node, depth);
            return change;
        }
        const size_t at = node.place_of(item.key);
        change = int{node.items[at].is_free()} - int{item.is_free()};
        node.count += static_cast<size_t>(change);
        node.items[at] = item;
        if (change < 0) node.erase(at);
        const bool crowded = node.count * 4 > node.items.size() * 3 || needs_children(node.count, depth);
        if (crowded || (change < 0 && (node.count + 1) * 8 < node.items.size())) lay_out(node, depth);
        return change;
    }

    static void collect(const Node& node, std::vector<Item>& all) {
        for (const Item& item : node.items) {
            if (!item.is_free()) all.push_back(item);
        }
        for (const Shared<Node>& child : node.children) collect(*child, all);
    }
    // Gives the node the form and size that suit its items.
    static void lay_out(Node& node, unsigned depth) {
        std::vector<Item> all;
        all.reserve(node.count);
        collect(node, all);
        const bool inner = needs_children(all.size(), depth);
        node.count = 0;
        node.items = std::vector<Item>(inner ? 0 : std::bit_ceil(all.size() * 4 / 3 + 2));
        node.children = std::vector<Shared<Node>>(inner ? size_t{1} << digit_bits : 0);
        for (Shared<Node>& child : node.children) child = Shared<Node>(new Node);
        for (const Item& item : all) put(node, depth, item);
    }

    Shared<Node> root_;
};

}  // namespace quern
