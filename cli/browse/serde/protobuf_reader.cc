#include "cli/browse/serde/protobuf_reader.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <span>

#include <google/protobuf/descriptor.h>

namespace millrace::browse {
namespace {

class ProtobufReader {
 public:
  using Type = google::protobuf::Descriptor;

  explicit ProtobufReader(JsonWriter& out) : out_(out) {}

  Status read(const Type& type, std::string_view bytes) {
    const Item whole{.wire = kSized, .bytes = bytes};
    message(type, {&whole, 1}, 0);
    return problem_ == nullptr ? ok() : Error{Errc::malformed, problem_};
  }

 private:
  using Field = google::protobuf::FieldDescriptor;
  static constexpr size_t kItemsMax = size_t{1} << 17;
  static constexpr uint8_t kVarint = 0, kFixed64 = 1, kSized = 2, kGroup = 3, kGroupEnd = 4, kFixed32 = 5;

  // One occurrence of a field. The default stands for zero or empty.
  struct Item {
    int number = 0;
    uint8_t wire = kVarint;
    uint64_t bits = 0;
    std::string_view bytes{};
  };
  using Items = std::span<const Item>;

  static uint8_t wire_of(const Field& field) {
    switch (field.type()) {
      case Field::TYPE_DOUBLE:
      case Field::TYPE_FIXED64:
      case Field::TYPE_SFIXED64:
        return kFixed64;
      case Field::TYPE_FLOAT:
      case Field::TYPE_FIXED32:
      case Field::TYPE_SFIXED32:
        return kFixed32;
      case Field::TYPE_STRING:
      case Field::TYPE_BYTES:
      case Field::TYPE_MESSAGE:
        return kSized;
      case Field::TYPE_GROUP:
        return kGroup;
      default:
        return kVarint;
    }
  }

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
    if (++items_ > kItemsMax) fail("it has too many fields to be shown");
    const uint64_t tag = take_bits(rest, kVarint);
    Item item{.number = static_cast<int>(tag >> 3), .wire = static_cast<uint8_t>(tag & 7)};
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
    const Item last = items.empty() ? Item{.wire = wire_of(field)} : items.back();
    // A field whose type comes from a missing import looks like a message, even if it is an enum.
    if (last.wire != wire_of(field)) return untyped(last);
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
        const bool is_known = symbol != nullptr && symbol->name() != "PLACEHOLDER_VALUE";  // of a missing import
        return is_known ? out_.string(symbol->name()) : out_.number(static_cast<int32_t>(bits));
      }
      case Field::CPPTYPE_STRING:
        return field.type() == Field::TYPE_BYTES ? out_.base64(last.bytes) : out_.string(last.bytes);
      case Field::CPPTYPE_MESSAGE:
        return message(*field.message_type(), items, depth + 1);
    }
  }

  void untyped(const Item& item) {
    item.wire == kSized || item.wire == kGroup ? out_.base64(item.bytes) : out_.number(item.bits);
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

  void message(const Type& type, Items pieces, int depth) {
    const std::vector<Item> items = sorted_items(pieces, depth);
    out_.raw("{");
    for (int i = 0; i < type.field_count() && goes_on(); ++i) {
      const Field& field = *type.field(i);
      const Items own = numbered(items, field.number());
      if (own.empty() && field.has_presence()) continue;
      out_.member(field.name());
      if (field.is_map()) {
        map(*field.message_type(), own, depth);
      } else if (field.is_repeated()) {
        repeated(field, own, depth);
      } else {
        single(field, own, depth);
      }
    }
    unknown_fields(type, items);
    out_.raw("}");
  }

  JsonWriter& out_;
  size_t items_ = 0;
  const char* problem_ = nullptr;
};

}  // namespace

Status write_protobuf(const google::protobuf::Descriptor& type, std::string_view bytes, JsonWriter& out) {
  return ProtobufReader(out).read(type, bytes);
}

}  // namespace millrace::browse
