#pragma once

#include <cstdint>
#include <memory>

#include "broker/groups/state/record_codec.h"
#include "broker/machine/record.h"

namespace millrace::coordinator {

// Consumer groups and streams groups store their state in parts, such as a member's profile or its target assignment.
// Each part has its own record. A null part does not exist, and its record is a tombstone.

template <class Part>
bool parts_differ(const Part* a, const Part* b) {
  return a != b && (a == nullptr || b == nullptr || *a != *b);
}

struct MemberRecordTypes {
  int16_t profile;
  int16_t target;
  int16_t holding;
};

// Calls `visit` with the record type, the member ID and the new value of each part that differs between two versions of
// a group's members.
template <class Members, class Visit>
void for_each_changed_part(const Members& before, const Members& after, MemberRecordTypes types, Visit visit) {
  using Pointer = typename Members::Entry::second_type;
  const typename Pointer::element_type none{};
  Members::compare(before, after, [&](const Pointer* old_slot, const Pointer* new_slot) {
    const auto& old = old_slot != nullptr ? **old_slot : none;
    const auto& now = new_slot != nullptr ? **new_slot : none;
    const auto compare = [&](int16_t type, const auto& was, const auto& is) {
      if (parts_differ(was.get(), is.get())) visit(type, new_slot != nullptr ? now.id : old.id, is.get());
    };
    compare(types.profile, old.stored_profile, now.stored_profile);
    compare(types.target, old.stored_target, now.stored_target);
    compare(types.holding, old.stored_holding, now.stored_holding);
  });
}

// Decodes a record, and converts its value to a part with `convert`. The resulting Update consists of the group's ID
// and a function that calls `set` with a group, the key and the part.
template <class Update, class Key, class Value, class Part, class Set>
Result<Update> read_part(const machine::Record& record, Part (*convert)(const Value&), Set set) {
  TRY_ASSIGN(Key key, Key::decode(record.key->slice(sizeof(int16_t), record.key->size() - sizeof(int16_t)), 0));
  std::shared_ptr<Part> part;
  if (record.value) {
    TRY_ASSIGN(const Value value, read_value<Value>(*record.value, "value of a group record"));
    part = std::make_shared<Part>(convert(value));
  }
  return Update{key.group_id, [key, part, set](auto& group) { set(group, key, part); }};
}

}  // namespace millrace::coordinator
