#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/schemas/formats/common/hashes.h"
#include "broker/schemas/formats/protobuf/protobuf.h"
#include "broker/schemas/formats/protobuf/protobuf_parser.h"
#include "broker/tls/base64.h"

// The sketch is a sum over the parts of the package, the names of messages, and the names and numbers of fields and
// enum values. It leaves out whatever could belong to the entry type of a map, which a text need not spell out.
namespace millrace::schemas {
namespace {

uint64_t sketch_of_message(std::string_view name) { return name.ends_with("Entry") ? 0 : hash_of(name); }

uint64_t sketch_of_member(std::string_view name, int64_t number) {
  if (name == "key" || name == "value") return 0;
  return mixed(hash_of(name), static_cast<uint64_t>(number < 0 ? -number : number));
}

template <class FileOrMessage>
uint64_t sketch_of_scope(const FileOrMessage& scope, const pb::RepeatedPtrField<pb::DescriptorProto>& messages) {
  uint64_t sum = 0;
  for (const auto& field : scope.extension()) sum += sketch_of_member(field.name(), field.number());
  for (const auto& type : scope.enum_type()) {
    for (const auto& value : type.value()) sum += sketch_of_member(value.name(), value.number());
  }
  for (const auto& message : messages) {
    sum += sketch_of_message(message.name()) + sketch_of_scope(message, message.nested_type());
    for (const auto& field : message.field()) sum += sketch_of_member(field.name(), field.number());
  }
  return sum;
}

class ProtoTextSketcher {
 public:
  explicit ProtoTextSketcher(std::string_view text) : text_(text) {}

  uint64_t run() {
    for (std::string_view first = next(); !first.empty(); first = next()) {
      if (first == "option" || (depth_ == 0 && first == "syntax")) {
        skip_to(';');
      } else if (depth_ == 0 && first == "package") {
        for (std::string_view part = next(); !part.empty() && part != ";"; part = next())
          sum_ += part == "." ? 0 : hash_of(part);
      } else {
        statement(first);
      }
    }
    return sum_;
  }

  // The parser keeps the whole path to each element, so deeply nested tokens count several times.
  size_t count_tokens() {
    constexpr size_t kLevelsOfAToken = 8;
    size_t count = 0, depth = 0;
    for (std::string_view token = next(); !token.empty(); token = next()) {
      if (token[0] == '}' && depth > 0) --depth;
      count += 1 + std::min(depth, 8 * kLevelsOfAToken) / kLevelsOfAToken;
      if (token[0] == '{') ++depth;
    }
    return count;
  }

 private:
  static bool is_word(char c) { return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || (c >= '0' && c <= '9') || c == '_'; }

  void skip_past(std::string_view end) {
    const size_t found = text_.find(end, at_);
    at_ = found == std::string_view::npos ? text_.size() : found + end.size();
  }

  // Returns a word or a symbol, or "" at the end. It skips comments, strings and minus signs.
  std::string_view next() {
    while (at_ < text_.size()) {
      const size_t begin = at_++;
      const char c = text_[begin];
      if (is_word(c)) {
        size_t end = at_;
        while (end < text_.size() && is_word(text_[end])) ++end;
        at_ = end;
        return {&text_[begin], end - begin};
      }
      if (c == '"' || c == '\'') {
        while (at_ < text_.size() && text_[at_] != c) at_ += text_[at_] == '\\' ? 2U : 1U;
        ++at_;
      } else if (c == '/' && at_ < text_.size() && (text_[at_] == '/' || text_[at_] == '*')) {
        skip_past(text_[at_++] == '/' ? "\n" : "*/");
      } else if (c > ' ' && c != '-') {
        return {&text_[begin], 1};
      }
    }
    return {};
  }

  void skip_to(char end) {
    int braces = 0;
    for (std::string_view token = next(); !token.empty() && (braces > 0 || token[0] != end); token = next()) {
      if (token[0] == '{') ++braces;
      if (token[0] == '}') --braces;
    }
  }

  static int64_t number_of(std::string_view text) {
    const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
    return parse_number<int64_t>(text.substr(is_hex ? 2 : 0), is_hex ? 16 : text.starts_with('0') ? 8 : 10).value_or(0);
  }

  void statement(std::string_view first) {
    std::string_view token = first, name;
    std::optional<int64_t> number;
    for (; !token.empty() && token[0] != ';' && token[0] != '{' && token[0] != '}'; token = next()) {
      if (token[0] == '[') {
        skip_to(']');
      } else if (token[0] == '=') {
        number = number_of(next());
      } else {
        name = token;
      }
    }
    if (token == "}") --depth_;
    if (token == "{") {
      ++depth_;
      if (number || first == "message") sum_ += sketch_of_message(name);
      if (number) sum_ += sketch_of_member(to_lower(name), *number);  // a group
    } else if (number) {
      sum_ += sketch_of_member(name, *number);
    }
  }

  const std::string_view text_;
  size_t at_ = 0;
  int depth_ = 0;
  uint64_t sum_ = 0;
};

}  // namespace

size_t count_proto_tokens(std::string_view text) {
  const std::optional<std::string> bytes =
      text.find(';') == std::string_view::npos ? tls::from_base64(text) : std::nullopt;
  if (!bytes) return ProtoTextSketcher(text).count_tokens();
  // In a descriptor, each element has a tag, a length or a number below 32, or else 32 bytes.
  const auto small = std::count_if(bytes->begin(), bytes->end(), [](char c) { return static_cast<uint8_t>(c) < 32; });
  return static_cast<size_t>(small) + bytes->size() / 32;
}

uint64_t sketch_protobuf(std::string_view text) {
  pb::FileDescriptorProto file;
  if (!read_proto_descriptor(text, file)) return ProtoTextSketcher(text).run();
  uint64_t sum = sketch_of_scope(file, file.message_type());
  for (const std::string_view part : split(file.package(), '.')) sum += part.empty() ? 0 : hash_of(part);
  return sum;
}

}  // namespace millrace::schemas
