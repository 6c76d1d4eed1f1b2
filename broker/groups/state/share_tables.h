#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "broker/base/uuid.h"

namespace millrace::coordinator {

// Sorted tables with random ids, to which other records refer. A table that has rows but no reference is an orphan,
// whose rows wait for their tombstones. Rows and references may arrive in any order.
template <class Key, class Value>
class ShareTables {
 public:
  using Rows = std::map<Key, Value>;

  const Rows& rows(const Uuid& id) const {
    static const Rows kNone;
    const auto table = tables_.find(id);
    return table == tables_.end() ? kNone : table->second.rows;
  }
  const Value* find(const Uuid& id, const Key& key) const {
    const Rows& all = rows(id);
    const auto row = all.find(key);
    return row == all.end() ? nullptr : &row->second;
  }
  const std::set<Uuid>& orphans() const { return orphans_; }
  size_t size() const {
    size_t count = 0;
    for (const auto& [id, table] : tables_) count += table.rows.size();
    return count;
  }

  // Without a value, removes the row.
  void set(const Uuid& id, const Key& key, std::optional<Value> value) {
    Table& table = tables_[id];
    if (value) {
      table.rows.insert_or_assign(key, std::move(*value));
    } else {
      table.rows.erase(key);
    }
    if (table.references == 0) release(id, table);
  }
  // Moves one reference. The id zero stands for no table.
  void redirect(const Uuid& from, const Uuid& to) {
    if (from == to) return;
    if (!to.is_zero() && ++tables_[to].references == 1) orphans_.erase(to);
    if (from.is_zero()) return;
    Table& table = tables_[from];
    if (--table.references == 0) release(from, table);
  }

  friend bool operator==(const ShareTables&, const ShareTables&) = default;

 private:
  struct Table {
    Rows rows;
    int references = 0;  // more than one only in the middle of a replay
    bool operator==(const Table&) const = default;
  };

  void release(const Uuid& id, const Table& table) {
    if (table.rows.empty()) {
      orphans_.erase(id);
      tables_.erase(id);
    } else {
      orphans_.insert(id);
    }
  }

  std::map<Uuid, Table> tables_;
  std::set<Uuid> orphans_;
};

}  // namespace millrace::coordinator
