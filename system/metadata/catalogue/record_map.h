// A map of records that a snapshot can hold on to while it goes on changing: what was frozen and
// what is live share each record until one of them changes (base/shared.h). Iterators are those of
// a map that cannot be written through.
#pragma once

#include <cstddef>
#include <iterator>
#include <map>
#include <vector>

#include "system/base/shared.h"

namespace quern::metadata {

template <typename Key, typename Record>
class RecordMap {
    struct Counted {
        uint32_t references = 1;
        Record record;
        explicit Counted(Record r) : record(std::move(r)) {}
        Counted* duplicate() const { return new Counted(record); }
        void destroy() { delete this; }
    };
    using Map = std::map<Key, Shared<Counted>>;

public:
    using key_type = Key;

    class const_iterator {
    public:
        struct Entry {
            const Key& first;
            const Record& second;
            const Entry* operator->() const { return this; }
        };
        using iterator_category = std::input_iterator_tag;
        using difference_type = std::ptrdiff_t;
        using value_type = Entry;
        using reference = Entry;
        using pointer = Entry;
        const_iterator() = default;
        explicit const_iterator(typename Map::const_iterator at) : at_(at) {}
        Entry operator*() const { return {at_->first, at_->second->record}; }
        Entry operator->() const { return **this; }
        const_iterator& operator++() {
            ++at_;
            return *this;
        }
        bool operator==(const const_iterator& o) const { return at_ == o.at_; }

    private:
        typename Map::const_iterator at_;
    };

    const_iterator begin() const { return const_iterator(map_.begin()); }
    const_iterator end() const { return const_iterator(map_.end()); }
    const_iterator find(const Key& key) const { return const_iterator(map_.find(key)); }
    const_iterator upper_bound(const Key& key) const { return const_iterator(map_.upper_bound(key)); }
    const Record& at(const Key& key) const { return map_.at(key)->record; }
    bool contains(const Key& key) const { return map_.contains(key); }
    size_t size() const { return map_.size(); }
    bool empty() const { return map_.empty(); }

    // Stores a record, in place of the one that has this key, if there is one.
    void put(const Key& key, Record record) {
        map_.insert_or_assign(key, Shared<Counted>(new Counted(std::move(record))));
    }
    void erase(const Key& key) { map_.erase(key); }

    // All records in the order of their keys, as they are now.
    class Frozen {
    public:
        size_t left() const { return records_.size() - next_; }
        // Returns the first of the records that are left for which `holds` is true; null if there is none.
        template <typename Holds>
        const Record* find(Holds holds) const {
            for (size_t i = next_; i < records_.size(); ++i) {
                if (holds(records_[i]->record)) return &records_[i]->record;
            }
            return nullptr;
        }
        // Passes the next record to `use`, and then releases it.
        template <typename Use>
        void take(Use use) {
            const Shared<Counted> next = std::move(records_[next_++]);
            use(next->record);
        }

    private:
        friend RecordMap;
        std::vector<Shared<Counted>> records_;
        size_t next_ = 0;
    };
    Frozen freeze() const {
        Frozen frozen;
        frozen.records_.reserve(map_.size());
        for (const auto& [key, record] : map_) frozen.records_.push_back(record);
        return frozen;
    }

private:
    Map map_;
};

}  // namespace quern::metadata
