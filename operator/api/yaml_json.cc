#include "operator/api/yaml_json.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <sstream>

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include "broker/base/numbers.h"
#include "broker/base/text_file.h"

namespace millrace::api {

using kube::Json;

namespace {

struct YamlProblem {
  int line;
  std::string what;
};

std::string escaped(std::string_view name) {  // JSON pointer, RFC 6901
  std::string result;
  for (const char c : name) result += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
  return result;
}

// Parses integers like Go's strconv with base 0, for example 0x1f, 0b11, 0o17 and 017.
std::optional<int64_t> whole_number(std::string_view digits) {
  const bool is_negative = digits.starts_with('-');
  if (is_negative || digits.starts_with('+')) digits.remove_prefix(1);
  int base = 10;
  if (digits.size() > 1 && digits.front() == '0') {
    const char kind = digits[1];
    base = kind == 'x' || kind == 'X' ? 16 : kind == 'b' || kind == 'B' ? 2 : 8;
    digits.remove_prefix(base != 8 || kind == 'o' || kind == 'O' ? 2 : 1);
  }
  if (digits.empty() || digits.front() == '-' || digits.front() == '+') return std::nullopt;
  const std::string text = (is_negative ? "-" : "") + std::string(digits);
  return parse_number<int64_t>(text, base);
}

// Helm writes large integers as 2.097152e+07. kubectl sends that as 20971520.
std::optional<Json> real_number(std::string_view digits) {
  if (digits.starts_with('+')) digits.remove_prefix(1);
  const bool has_digit = digits.find_first_of("0123456789") != std::string_view::npos;
  if (!has_digit || digits.find_first_not_of("0123456789.eE+-") != std::string_view::npos) return std::nullopt;
  double real = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), real);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  constexpr double kBeyondInt64 = 9223372036854775808.0;
  if (std::trunc(real) == real && std::abs(real) < kBeyondInt64) return Json(static_cast<int64_t>(real));
  return Json(real);
}

bool is_one_of(const std::string& text, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), text) != words.end();
}

// Gives plain scalars the type that kubectl gives them, which follows YAML 1.1. Quoted scalars are strings.
Json scalar(const YAML::Node& node) {
  const std::string& text = node.Scalar();
  if (node.Tag() == "!" || node.Tag() == "tag:yaml.org,2002:str") return text;
  if (is_one_of(text, {"", "~", "null", "Null", "NULL"})) return nullptr;
  if (is_one_of(text, {"true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON", "y", "Y"})) return true;
  if (is_one_of(text, {"false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF", "n", "N"})) return false;
  if (text.find_first_of("0123456789+-.") != 0) return text;
  std::string digits = text;
  std::erase(digits, '_');
  if (const std::optional<int64_t> whole = whole_number(digits)) return *whole;
  if (std::optional<Json> real = real_number(digits)) return *std::move(real);
  return text;
}

// JSON has no other text, and its library throws if it has to write any.
void must_be_utf8(const std::string& text, int line) {
  if (std::all_of(text.begin(), text.end(), [](unsigned char each) { return each < 0x80; })) return;
  try {
    static_cast<void>(Json(text).dump());
  } catch (const Json::type_error&) {
    throw YamlProblem{line, "the text is not UTF-8: save the file as UTF-8"};
  }
}

// At a comma outside of brackets, yaml-cpp finds empty documents without end, and LoadAll() fills the memory with them.
// This notices two documents at one place.
class ProgressCheck final : public YAML::EventHandler {
 public:
  static void run(const std::string& text) {
    std::istringstream input(text);
    YAML::Parser parser(input);
    for (ProgressCheck check; parser.HandleNextDocument(check);) {
    }
  }

  void OnDocumentStart(const YAML::Mark& mark) override {
    if (mark.pos == position_) throw YamlProblem{mark.line + 1, "a comma or another sign belongs to no value"};
    position_ = mark.pos;
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t, const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t, YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}

 private:
  int position_ = -1;
};

class Converter {
 public:
  Converter(std::map<std::string, int>& lines, size_t& values, size_t values_max)
      : lines_(lines), values_(values), values_max_(values_max) {}

  Json convert(const YAML::Node& node, const std::string& pointer, int depth) {
    const int line = node.Mark().line + 1;
    if (depth > kYamlDepthMax) throw YamlProblem{line, "nested more than " + std::to_string(kYamlDepthMax) + " deep"};
    if (++values_ > values_max_) throw YamlProblem{line, "more than " + std::to_string(values_max_) + " values"};
    lines_.try_emplace(pointer, line);
    if (node.IsMap()) return convert_map(node, pointer, depth);
    if (node.IsSequence()) {
      Json result = Json::array();
      for (const YAML::Node& item : node) {
        result.push_back(convert(item, pointer + "/" + std::to_string(result.size()), depth + 1));
      }
      return result;
    }
    if (!node.IsScalar()) return nullptr;
    must_be_utf8(node.Scalar(), line);
    return scalar(node);
  }

 private:
  Json convert_map(const YAML::Node& node, const std::string& pointer, int depth) {
    Json result = Json::object();
    struct Merged {
      YAML::Node source;
      std::set<std::string> before;  // keys of this map above the <<
    };
    std::vector<Merged> merged;
    for (const auto& member : node) {
      const int line = member.first.Mark().line + 1;
      if (member.first.IsScalar() && member.first.Scalar() == "<<" && member.first.Tag() != "!") {
        merged.push_back({member.second, {}});
        for (const auto& [name, value] : result.items()) merged.back().before.insert(name);
        continue;
      }
      if (!member.first.IsScalar()) throw YamlProblem{line, "a key must be a string"};
      const std::string& name = member.first.Scalar();
      must_be_utf8(name, line);
      if (result.contains(name)) throw YamlProblem{line, "duplicate key " + name};
      const std::string at = pointer + "/" + escaped(name);
      lines_.try_emplace(at, line);
      result[name] = convert(member.second, at, depth + 1);
    }
    for (const Merged& one : merged) merge(one.source, one.before, pointer, depth + 1, result);
    return result;
  }

  // Merges "<<: *name" or "<<: [*a, *b]" into a map. Existing keys keep their values. An error if a key above the <<
  // has another value: kubectl uses the merged value then, other programs the existing one.
  void merge(const YAML::Node& source, const std::set<std::string>& before, const std::string& pointer, int depth,
             Json& into) {
    const int line = source.Mark().line + 1;
    if (source.IsSequence()) {
      for (const YAML::Node& item : source) {
        if (!item.IsMap()) throw YamlProblem{line, "<< takes a map, or a list of maps"};
        merge(item, before, pointer, depth + 1, into);
      }
      return;
    }
    if (!source.IsMap()) throw YamlProblem{line, "<< takes a map, or a list of maps"};
    const Json members = convert(source, pointer, depth);
    for (const auto& [name, value] : members.items()) {
      if (before.contains(name) && into[name] != value) {
        throw YamlProblem{line, "key " + name + " comes before <<, which also has it: put << first"};
      }
      if (!into.contains(name)) into[name] = value;
    }
  }

  std::map<std::string, int>& lines_;
  size_t& values_;  // number of values in the file so far
  const size_t values_max_;
};

// Only escapes in double quotes give these back.
bool has_controls(const std::string& text) {
  return std::any_of(text.begin(), text.end(),
                     [](unsigned char each) { return each < ' ' && each != '\n' && each != '\t'; });
}

// Whether a literal block (|) gives back exactly this text: a block ends with one line feed, and the first line shows
// how far it is indented.
bool is_block(const std::string& text) {
  return text.size() > 1 && text.ends_with('\n') && !text.ends_with("\n\n") && !has_controls(text) &&
         std::string_view(" \t\n").find(text.front()) == std::string_view::npos;
}

void emit_text(YAML::Emitter& out, const std::string& text) {
  const bool has_lines = text.find('\n') != std::string::npos;
  const YAML::Node plain(text);
  // The emitter quotes text with special characters by itself, but neither text that would be read as another type nor
  // the merge key.
  if (has_lines || has_controls(text) || text == "<<" || !scalar(plain).is_string()) out << YAML::DoubleQuoted;
  out << text;
}

void emit(YAML::Emitter& out, const Json& value) {
  if (value.is_object()) {
    out << YAML::BeginMap;
    for (const auto& [name, member] : value.items()) {
      out << YAML::Key;
      emit_text(out, name);
      out << YAML::Value;
      emit(out, member);
    }
    out << YAML::EndMap;
  } else if (value.is_array()) {
    out << YAML::BeginSeq;
    for (const Json& item : value) emit(out, item);
    out << YAML::EndSeq;
  } else if (value.is_string()) {
    const auto& text = value.get_ref<const std::string&>();
    if (is_block(text)) {
      out << YAML::Literal << text;
    } else {
      emit_text(out, text);
    }
  } else if (value.is_null()) {
    out << YAML::Null;
  } else {
    out << value.dump();
  }
}

}  // namespace

int YamlDocument::line_of(std::string_view pointer) const {
  for (;;) {
    if (const auto found = lines.find(std::string(pointer)); found != lines.end()) return found->second;
    const size_t cut = pointer.rfind('/');
    if (cut == std::string_view::npos) return 1;
    pointer = pointer.substr(0, cut);
  }
}

Result<std::vector<YamlDocument>> read_yaml(std::string_view file, std::string_view text, YamlLimits limits) {
  const auto refuse = [&](int line, const std::string& what) {
    return Error{Errc::malformed, std::string(file) + ":" + std::to_string(line) + ": " + what};
  };
  if (text.size() > limits.mebibytes << 20) {
    return refuse(1, "larger than " + std::to_string(limits.mebibytes) + " MiB: split the file");
  }
  std::vector<YamlDocument> result;
  try {
    size_t values = 0;
    const std::string normal = normalize_text(text);
    ProgressCheck::run(normal);
    for (const YAML::Node& node : YAML::LoadAll(normal)) {
      if (!node.IsDefined() || node.IsNull()) continue;
      YamlDocument document;
      Json value = Converter(document.lines, values, limits.values).convert(node, "", 0);
      if (!value.is_object()) return refuse(node.Mark().line + 1, "a manifest must be a map" + yaml_hint(text));
      document.object = kube::Object(std::move(value));
      result.push_back(std::move(document));
    }
  } catch (const YamlProblem& problem) {
    return refuse(problem.line, problem.what);
  } catch (const YAML::Exception& problem) {
    return refuse(problem.mark.line + 1, problem.msg + yaml_hint(text));
  }
  return result;
}

std::string to_yaml(const Json& value) {
  YAML::Emitter out;
  emit(out, value);
  return std::string(out.c_str()) + "\n";
}

}  // namespace millrace::api
