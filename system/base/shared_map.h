// An ordered map whose copies share all that neither has changed: a B+ tree of counted nodes (shared.h). So a snapshot
// takes a map of millions of items in constant time. Pointers to items are valid until the next change.
#pragma once

#include <algorithm>
#include <iterator>
#include <vector>

#include "system/base/shared.h"

namespace quern {

template <typename Key, typename Value, size_t width = 64>
class SharedMap {
public:
    struct Item {
        Key key;
        [[no_unique_address]] Value value;
    };

    size_t size() const { return size_; }
    bool empty() const { return size_ == 0; }

    // These return null if there is no such item.
    const Item* first() const { return root_ ? edge(*root_, false) : nullptr; }
    const Item* from(const Key& key) const { return root_ ? search(*root_, key, false) : nullptr; }
    const Item* after(const Key& key) const { return root_ ? search(*root_, key, true) : nullptr; }
    const Item* before(const Key& key) const { return root_ ? search_back(*root_, key) : nullptr; }
    const Value* find(const Key& key) const {
        const Item* item = from(key);
        return item != nullptr && item->key == key ? &item->value : nullptr;
    }

    // Returns the key's value to be changed. A new one is Value{}.
    Value& edit(const Key& key) {
        if (!root_) root_ = Shared<Node>(new Node);
        if (root_->size() == width) {
            Shared<Node> above(new Node);
            above.edit().bounds.push_back(key);
            above.edit().children.push_back(std::move(root_));
            root_ = std::move(above);
        }
        Node* node = &root_.edit();
        while (!node->is_leaf()) {
            if (node->children[node->child_for(key)]->size() == width) split(*node, node->child_for(key), key);
            node = &node->children[node->child_for(key)].edit();
        }
        auto at = node->items.begin() + static_cast<ptrdiff_t>(node->items_before(key));
        if (at == node->items.end() || at->key != key) {
            at = node->items.insert(at, Item{key, Value{}});
            ++size_;
        }
        return at->value;
    }

    // Does nothing if there is no such key.
    void erase(Key key) {
        if (!root_ || !erase_below(root_.edit(), key)) return;
        if (--size_ == 0) root_ = {};
        while (root_ && root_->children.size() == 1) root_ = root_->children[0];
    }

private:
    // No node is empty. `bounds[i]` is above all keys before child i, and not above any of its own; `bounds[0]` is not
    // looked at.
    struct Node {
        uint32_t references = 1;
        std::vector<Item> items;
        std::vector<Key> bounds;
        std::vector<Shared<Node>> children;

        Node* duplicate() const { return new Node{1, items, bounds, children}; }
        void destroy() { delete this; }
        bool is_leaf() const { return children.empty(); }
        size_t size() const { return items.size() + children.size(); }
        // Queues work at both ends, so these look there first.
        size_t child_for(const Key& key) const {
            if (bounds.size() == 1 || key < bounds[1]) return 0;
            if (!(key < bounds.back())) return bounds.size() - 1;
            return static_cast<size_t>(std::upper_bound(bounds.begin() + 1, bounds.end(), key) - bounds.begin()) - 1;
        }
        size_t items_before(const Key& key) const {
            if (items.empty() || !(items.front().key < key)) return 0;
            if (items.back().key < key) return items.size();
            const auto is_before = [&key](const Item& item) { return item.key < key; };
            return static_cast<size_t>(std::partition_point(items.begin(), items.end(), is_before) - items.begin());
        }
    };

    template <typename T>
    static void move_rest(std::vector<T>& source, size_t kept, std::vector<T>& target) {
        const auto rest = source.begin() + static_cast<ptrdiff_t>(std::min(kept, source.size()));
        target.insert(target.end(), std::make_move_iterator(rest), std::make_move_iterator(source.end()));
        source.erase(rest, source.end());
    }
    static void move_rest(Node& source, size_t kept, Node& target) {
        move_rest(source.items, kept, target.items);
        move_rest(source.bounds, kept, target.bounds);
        move_rest(source.children, kept, target.children);
    }

    static const Item* edge(const Node& top, bool last) {
        const Node* node = &top;
        while (!node->is_leaf()) node = last ? &*node->children.back() : &*node->children.front();
        return last ? &node->items.back() : &node->items.front();
    }
    static const Item* search(const Node& node, const Key& key, bool beyond) {
        if (node.is_leaf()) {
            size_t at = node.items_before(key);
            if (beyond && at < node.items.size() && node.items[at].key == key) ++at;
            return at < node.items.size() ? &node.items[at] : nullptr;
        }
        const size_t at = node.child_for(key);
        const Item* found = search(*node.children[at], key, beyond);
        return found != nullptr || at + 1 == node.children.size() ? found : edge(*node.children[at + 1], false);
    }
    static const Item* search_back(const Node& node, const Key& key) {
        if (node.is_leaf()) {
            const size_t at = node.items_before(key);
            return at > 0 ? &node.items[at - 1] : nullptr;
        }
        const size_t at = node.child_for(key);
        const Item* found = search_back(*node.children[at], key);
        return found != nullptr || at == 0 ? found : edge(*node.children[at - 1], true);
    }

    // Keys often come in ascending order, each perhaps several times. Then the leaf stays nearly full.
    static void split(Node& parent, size_t at, const Key& coming) {
        Node& left = parent.children[at].edit();
        const bool ascends = left.is_leaf() && !(coming < left.items.back().key);
        Shared<Node> right(new Node);
        move_rest(left, ascends ? width - 1 : width / 2, right.edit());
        const auto place = static_cast<ptrdiff_t>(at + 1);
        parent.bounds.insert(parent.bounds.begin() + place, right->is_leaf() ? right->items[0].key : right->bounds[0]);
        parent.children.insert(parent.children.begin() + place, std::move(right));
    }

    static void remove_child(Node& parent, size_t at) {
        parent.bounds.erase(parent.bounds.begin() + static_cast<ptrdiff_t>(at));
        parent.children.erase(parent.children.begin() + static_cast<ptrdiff_t>(at));
    }
    // Puts child `at` into the one before it, if together they fill no more than half a node.
    static void merge(Node& parent, size_t at) {
        if (at == 0 || at >= parent.children.size()) return;
        if (parent.children[at - 1]->size() + parent.children[at]->size() > width / 2) return;
        Node& right = parent.children[at].edit();
        if (!right.is_leaf()) right.bounds[0] = parent.bounds[at];
        move_rest(right, 0, parent.children[at - 1].edit());
        remove_child(parent, at);
    }
    static bool erase_below(Node& node, const Key& key) {
        if (node.is_leaf()) {
            const size_t at = node.items_before(key);
            if (at == node.items.size() || node.items[at].key != key) return false;
            node.items.erase(node.items.begin() + static_cast<ptrdiff_t>(at));
            return true;
        }
        const size_t at = node.child_for(key);
        if (!erase_below(node.children[at].edit(), key)) return false;
        if (node.children[at]->size() == 0) {
            remove_child(node, at);
        } else if (node.children[at]->size() < width / 2) {
            merge(node, at + 1);
            merge(node, at);
        }
        return true;
    }

    Shared<Node> root_;
    size_t size_ = 0;
};

struct NoValue {
    bool operator==(const NoValue&) const = default;
};
template <typename Key>
using SharedSet = SharedMap<Key, NoValue>;

}  // namespace quern
