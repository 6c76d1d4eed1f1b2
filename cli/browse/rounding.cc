#include "cli/browse/rounding.h"

#include <array>
#include <charconv>
#include <cmath>
#include <map>

#include "broker/base/printable.h"
#include "cli/browse/json_text.h"

namespace millrace::browse {
namespace {

class DigitRestorer {
 public:
  Result<std::string> restore(std::string_view edited, std::string_view original) {
    TRY_ASSIGN(const JsonValue after, parse_json(edited));
    const Result<JsonValue> before = parse_json(original);
    has_original_ = before.has_value();
    if (before) collect(*before);
    rest_ = edited;
    TRY(visit(after, before ? &*before : nullptr, /*may_have_moved=*/false));
    return out_.append(rest_);
  }

 private:
  static constexpr double kExactIntegerMax = 0x1p53;

  static bool same(std::string_view a, std::string_view b) { return std::is_eq(compare_json_numbers(a, b)); }

  static double rounded(std::string_view number) {
    double value = 0;
    std::from_chars(number.data(), number.data() + number.size(), value);
    return value;
  }

  // Tools print a double with as few digits as possible, or with 17.
  static bool looks_rounded(std::string_view number, double value) {
    std::array<char, 32> digits{};
    char *const first = digits.data(), *const last = first + digits.size();
    return same(number, {first, std::to_chars(first, last, value, std::chars_format::scientific).ptr}) ||
           same(number, {first, std::to_chars(first, last, value, std::chars_format::scientific, 16).ptr});
  }

  void collect(const JsonValue& value) {
    for (const JsonValue& item : value.items) collect(item);
    if (!value.is_number()) return;
    std::string_view& known = originals_.emplace(rounded(value.text), value.text).first->second;
    if (!known.empty() && !same(known, value.text)) known = {};
  }

  Status number(std::string_view text, const JsonValue* before, bool may_have_moved) {
    const double value = rounded(text);
    if (!looks_rounded(text, value)) return ok();
    if (const auto found = originals_.find(value); found != originals_.end()) {
      const bool is_unique = !found->second.empty();
      if (is_unique && same(found->second, text)) return ok();
      if (before != nullptr && before->is_number() && originals_.find(rounded(before->text)) == found &&
          (is_unique || !may_have_moved)) {
        const auto at = static_cast<size_t>(text.data() - rest_.data());
        out_.append(rest_.substr(0, at)).append(before->text);
        rest_.remove_prefix(at + text.size());
        return ok();
      }
    } else if (has_original_ || std::abs(value) < kExactIntegerMax) {
      return ok();
    }
    return Error{Errc::invalid_argument, "the number " + printable(text.substr(0, 40)) + " may have been rounded"};
  }

  // `before` is what the original has in the same place, or null.
  Status visit(const JsonValue& value, const JsonValue* before, bool may_have_moved) {
    if (value.is_number()) return number(value.text, before, may_have_moved);
    if (before != nullptr && value.is_array() && !may_have_moved)
      may_have_moved = json_checksum(value.text) != json_checksum(before->text);
    std::map<std::string_view, const JsonValue*> members;
    if (before != nullptr && before->is_object()) {
      for (const JsonValue& item : before->items) members[item.name] = &item;
    }
    for (size_t i = 0; i < value.items.size(); ++i) {
      const bool has_index = value.is_array() && before != nullptr && before->is_array() && i < before->items.size();
      TRY(visit(value.items[i], has_index ? &before->items[i] : members[value.items[i].name], may_have_moved));
    }
    return ok();
  }

  bool has_original_ = false;
  std::map<double, std::string_view> originals_;  // "" if different numbers round to the same double
  std::string out_;
  std::string_view rest_;  // of the edited text
};

}  // namespace

Result<std::string> undo_rounding(std::string_view edited, std::string_view original) {
  return DigitRestorer().restore(edited, original);
}

}  // namespace millrace::browse
