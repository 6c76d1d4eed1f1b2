#include "cli/browse/serde/protobuf_reader.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <span>

#include "cli/browse/serde/decimals.h"
#include "cli/browse/serde/protobuf_types.h"
#include "cli/browse/serde/times.h"

namespace millrace::browse::proto {
namespace {

class ProtobufReader {
 public:
  ProtobufReader(const Type& root, JsonWriter& out) : root_(root), out_(out) {}

  Status read(std::string_view bytes) {
    const Item whole{.wire = kSized, .bytes = bytes};
    message(root_, {&whole, 1}, 0);
    return problem_ == nullptr ? ok() : Error{Errc::malformed, problem_};
  }

 private:
  static constexpr size_t kItemsMax = size_t{1} << 17;

  // One occurrence of a field. The default stands for zero or empty.
  struct Item {
    int number = 0;
    uint8_t wire = kVarint;
    uint64_t bits = 0;
    std::string_view bytes{};
    size_t place = 0;  // later occurrences have higher ones
  };
  using Items = std::span<const Item>;

  static Items numbered(Items sorted, int number) {
    const std::span found(std::ranges::lower_bound(sorted, number, {}, &Item::number),
                          std::ranges::upper_bound(sorted, number, {}, &Item::number));
    return {found.begin(), found.end()};
  }

  bool goes_on() const { return problem_ == nullptr && !out_.is_cut(); }
  void fail(const char* why) {
    if (goes_on()) problem_ = why;
  }

  std::string_view take(std::string_view& rest, uint64_t size) {
    const std::string_view taken = rest.substr(0, size);
    if (taken.size() < size) fail("it ends too early");
    rest.remove_prefix(taken.size());
    return taken;
  }

  uint64_t take_bits(std::string_view& rest, uint8_t wire) {
    uint64_t bits = 0;
    if (wire != kVarint) {
      const std::string_view taken = take(rest, wire == kFixed64 ? sizeof(uint64_t) : sizeof(uint32_t));
      if (!taken.empty()) std::memcpy(&bits, taken.data(), taken.size());
      return bits;
    }
    for (int shift = 0; shift < 64 && !rest.empty(); shift += 7) {
      const uint64_t byte = static_cast<uint8_t>(take(rest, 1).front());
      bits |= (byte & 0x7f) << shift;
      if (byte < 0x80) return bits;
    }
    fail("a number is incomplete");
    return 0;
  }

  Item take_item(std::string_view& rest, int depth) {
    if (depth > kNestingMax) fail("it is nested too deeply");
    if (++items_ > std::max(kItemsMax, out_.bytes_max() / sizeof(Item))) fail("it has too many fields to be shown");
    const uint64_t tag = take_bits(rest, kVarint);
    Item item{.number = static_cast<int>(tag >> 3), .wire = static_cast<uint8_t>(tag & 7), .place = items_};
    if (tag > UINT32_MAX || item.number == 0 || item.wire > kFixed32) fail("a field has an invalid tag");
    if (item.wire == kSized) {
      item.bytes = take(rest, take_bits(rest, kVarint));
    } else if (item.wire == kGroup) {
      const std::string_view begin = rest;
      while (goes_on() && take_item(rest, depth + 1).wire != kGroupEnd)
        item.bytes = begin.substr(0, begin.size() - rest.size());
    } else if (item.wire != kGroupEnd) {
      item.bits = take_bits(rest, item.wire);
    }
    return item;
  }

  // A message that occurs several times has the fields of all its pieces.
  std::vector<Item> sorted_items(Items pieces, int depth) {
    std::vector<Item> items;
    for (const Item& piece : pieces) {
      for (std::string_view rest = piece.bytes; !rest.empty() && goes_on();) {
        if (items.emplace_back(take_item(rest, depth)).wire == kGroupEnd) fail("a field has an invalid tag");
      }
    }
    if (!std::ranges::is_sorted(items, {}, &Item::number)) std::ranges::stable_sort(items, {}, &Item::number);
    return items;
  }

  void single(const Field& field, Items items, int depth) {
    const Item last = items.empty() ? Item{} : items.back();
    for (const Item& item : items) {
      if (item.wire != wire_of(field)) return fail("a field has another type than the schema says");
    }
    uint64_t bits = last.bits;
    if (field.type() == Field::TYPE_SINT32 || field.type() == Field::TYPE_SINT64) bits = (bits >> 1) ^ (0 - (bits & 1));
    switch (field.cpp_type()) {
      case Field::CPPTYPE_INT32:
        return out_.number(static_cast<int32_t>(bits));
      case Field::CPPTYPE_INT64:
        return out_.number(static_cast<int64_t>(bits));
      case Field::CPPTYPE_UINT32:
        return out_.number(static_cast<uint32_t>(bits));
      case Field::CPPTYPE_UINT64:
        return out_.number(bits);
      case Field::CPPTYPE_DOUBLE:
        return out_.number(std::bit_cast<double>(bits));
      case Field::CPPTYPE_FLOAT:
        return out_.number(std::bit_cast<float>(static_cast<uint32_t>(bits)));
      case Field::CPPTYPE_BOOL:
        return out_.raw(bits != 0 ? "true" : "false");
      case Field::CPPTYPE_ENUM: {
        const auto* const symbol = field.enum_type()->FindValueByNumber(static_cast<int32_t>(bits));
        return symbol != nullptr ? out_.string(symbol->name()) : out_.number(static_cast<int32_t>(bits));
      }
      case Field::CPPTYPE_STRING:
        return field.type() == Field::TYPE_BYTES ? out_.base64(last.bytes) : out_.string(last.bytes);
      case Field::CPPTYPE_MESSAGE:
        return message(*field.message_type(), items, depth + 1);
    }
  }

  void untyped(const Item& item) {
    if (item.wire == kVarint) return out_.number(item.bits);
    if (item.wire == kSized) return out_.base64(item.bytes);
    out_.raw("{");
    out_.member(item.wire == kGroup ? "group" : item.wire == kFixed32 ? "fixed32" : "fixed64");
    item.wire == kGroup ? out_.base64(item.bytes) : out_.number(item.bits);
    out_.raw("}");
  }

  void repeated(const Field& field, Items items, int depth) {
    out_.raw("[");
    for (const Item& item : items) {
      if (!goes_on()) return;
      if (item.wire != kSized || !field.is_packable()) {
        out_.item();
        single(field, {&item, 1}, depth);
        continue;
      }
      for (std::string_view rest = item.bytes; !rest.empty() && goes_on();) {
        const Item packed{.wire = wire_of(field), .bits = take_bits(rest, wire_of(field))};
        out_.item();
        single(field, {&packed, 1}, depth);
      }
    }
    out_.raw("]");
  }

  void map(const Type& entry, Items entries, int depth) {
    const Field& key = *entry.field(0);
    const std::string_view quote = key.type() == Field::TYPE_STRING ? "" : "\"";
    out_.raw("{");
    for (const Item& one : entries) {
      const std::vector<Item> items = sorted_items({&one, 1}, depth + 1);
      const Items keys = numbered(items, 1);
      if (!keys.empty() && keys.back().wire != wire_of(key)) fail("a key of a map has the wrong type");
      if (!goes_on()) return;
      out_.item();
      out_.raw(quote);
      single(key, keys, depth);
      out_.raw(quote);
      out_.raw(":");
      single(*entry.field(1), numbered(items, 2), depth + 1);
    }
    out_.raw("}");
  }

  void unknown_fields(const Type& type, Items rest) {
    while (!rest.empty() && goes_on()) {
      const Items same = numbered(rest, rest.front().number);
      rest = rest.subspan(same.size());
      if (type.FindFieldByNumber(same.front().number) != nullptr) continue;
      out_.member(std::to_string(same.front().number));
      if (same.size() > 1) out_.raw("[");
      for (const Item& item : same) {
        if (same.size() > 1) out_.item();
        untyped(item);
      }
      if (same.size() > 1) out_.raw("]");
    }
  }

  void whole_field(const Field& field, Items own, int depth) {
    if (field.is_map()) return map(*field.message_type(), own, depth);
    field.is_repeated() ? repeated(field, own, depth) : single(field, own, depth);
  }

  static Item last_of(Items items, int number) {
    const Items own = numbered(items, number);
    return own.empty() ? Item{} : own.back();
  }

  // Of the members of a oneof, the last one on the wire counts.
  static bool is_replaced(const Field& field, Items items) {
    const auto* const oneof = field.containing_oneof();
    const size_t own = oneof == nullptr ? 0 : last_of(items, field.number()).place;
    for (int i = 0; oneof != nullptr && i < oneof->field_count(); ++i) {
      if (last_of(items, oneof->field(i)->number()).place > own) return true;
    }
    return false;
  }

  void members(const Type& type, Items items, int depth) {
    for (int i = 0; i < type.field_count() && goes_on(); ++i) {
      const Field& field = *type.field(i);
      const Items own = numbered(items, field.number());
      if (own.empty() ? field.has_presence() : is_replaced(field, items)) continue;
      out_.member(schemas::proto_name(field));
      whole_field(field, own, depth);
    }
    unknown_fields(type, items);
  }

  void any(std::string_view url, const Type& packed, const Item& content, int depth) {
    out_.raw("{");
    out_.member(kTypeMember);
    out_.string(url);
    if (known_as(packed) == Known::none) {
      members(packed, sorted_items({&content, 1}, depth + 1), depth + 1);
    } else {
      out_.member("value");
      message(packed, {&content, 1}, depth + 1);
    }
    out_.raw("}");
  }

  static std::optional<std::string> duration_text(Moment span) {
    const int64_t sign = span.seconds < 0 || span.nanos < 0 ? -1 : 1;
    if (span.seconds < -kDurationSecondsMax || span.seconds > kDurationSecondsMax || span.seconds * sign < 0 ||
        span.nanos * sign < 0 || span.nanos * sign >= kNanosPerSecond) {
      return std::nullopt;
    }
    return std::string(sign < 0 ? "-" : "") + std::to_string(span.seconds * sign) + fraction_text(span.nanos * sign) +
           "s";
  }

  // Returns false if the content does not fit the special form.
  bool special(Known known, const Type& type, Items items, int depth) {
    for (const Item& item : items) {
      const Field* const field = type.FindFieldByNumber(item.number);
      if (field == nullptr || item.wire != wire_of(*field)) return false;
    }
    const Item first = last_of(items, 1), second = last_of(items, 2);
    if (known == Known::wrapper) {
      whole_field(*type.field(0), items, depth);
    } else if (known == Known::value) {
      const int kind = items.empty() ? 1 : std::ranges::max(items, {}, &Item::place).number;
      kind == 1 ? out_.raw("null") : single(*type.FindFieldByNumber(kind), numbered(items, kind), depth);
    } else if (known == Known::any) {
      const Type* const packed = packed_type(root_, first.bytes);
      if (packed == nullptr) return false;
      any(first.bytes, *packed, second, depth);
    } else if (known == Known::decimal) {
      if (!is_decimal(first.bytes, last_of(items, 3).bits)) return false;
      out_.raw(decimal_text(first.bytes, last_of(items, 3).bits));
    } else {
      const Moment moment{static_cast<int64_t>(first.bits), static_cast<int32_t>(second.bits)};
      const auto text = known == Known::duration ? duration_text(moment) : moment_text(moment, TimeForm::utc);
      if (!text) return false;
      out_.string(*text);
    }
    return true;
  }

  void message(const Type& type, Items pieces, int depth) {
    if (depth > kNestingMax) return fail("it is nested too deeply");
    const std::vector<Item> items = sorted_items(pieces, depth);
    if (const Known known = known_as(type); known != Known::none && special(known, type, items, depth)) return;
    out_.raw("{");
    members(type, items, depth);
    out_.raw("}");
  }

  const Type& root_;
  JsonWriter& out_;
  size_t items_ = 0;
  const char* problem_ = nullptr;
};

}  // namespace

Status decode(const google::protobuf::Descriptor& type, std::string_view bytes, JsonWriter& out) {
  return ProtobufReader(type, out).read(bytes);
}

}  // namespace millrace::browse::proto
