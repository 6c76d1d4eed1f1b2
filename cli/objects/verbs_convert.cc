// The verb convert.

#include <array>
#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/io/posix/input_stream.h"
#include "cli/base/line_reader.h"
#include "cli/convert/convert.h"
#include "cli/objects/manifests.h"
#include "cli/objects/verbs.h"
#include "cli/output/outcomes.h"
#include "cli/output/text.h"
#include "operator/api/yaml_json.h"

namespace millrace::cli {

namespace {

constexpr const char* kStandardInput = "-";

// Enough for `kubectl get -o yaml` of 10,000 topics.
constexpr api::YamlLimits kLimits{.mebibytes = 16, .values = 500'000};

// Reads no more than one piece beyond the size that a manifest may have.
Result<std::string> read_standard_input(app::Signals& signals) {
  const auto input = io::posix::InputStream::standard_input();
  std::vector<std::byte> piece(256 << 10);
  std::string text;
  while (text.size() <= kLimits.mebibytes << 20) {
    if (signals.wait(std::chrono::milliseconds(0))) return Error{Errc::shutting_down, "interrupted"};
    TRY_ASSIGN(const std::optional<size_t> got, input->read(piece, kInputPatience));
    if (!got) continue;
    if (*got == 0) break;
    text.append(reinterpret_cast<const char*>(piece.data()), *got);
  }
  return text;
}

kube::Object in_namespace(const kube::Object& object, const ObjectCommand& line) {
  if (!line.is_name_space_given || !object.has({"metadata", "name"})) return object;
  kube::Json copy = object.json();
  copy["metadata"]["namespace"] = line.name_space;
  return kube::Object(std::move(copy));
}

Status add_documents(const std::string& name, const std::string& text, const ObjectCommand& line,
                     std::vector<convert::Source>& into) {
  if (text.size() <= kLimits.mebibytes << 20) {
    TRY_ASSIGN(const std::optional<kube::Object> plain, convert::read_plain_file(name, text));
    if (plain) {
      into.push_back({.object = in_namespace(*plain, line), .file = name, .is_plain = true});
      return ok();
    }
  }
  TRY_ASSIGN(const std::vector<api::YamlDocument> documents, api::read_documents(name, text, kLimits));
  for (const api::YamlDocument& one : documents) {
    into.push_back({in_namespace(one.object, line), name, one.line_of("/kind")});
    if (line.is_name_space_given) into.back().former_namespace = one.object.name_space();
  }
  return ok();
}

// A directory may have JSON and properties files for other purposes.
bool is_plain_file(const std::string& file, const std::string& text) {
  const Result<std::optional<kube::Object>> plain = convert::read_plain_file(file, text);
  return plain ? plain->has_value() : text.find("connector.class") != std::string::npos;
}

Result<std::vector<convert::Source>> read_sources(World& world, const ObjectCommand& line, app::Signals& signals) {
  std::vector<convert::Source> result;
  for (const std::string& path : line.paths) {
    if (path == kStandardInput) {
      TRY_ASSIGN(const std::string text, read_standard_input(signals));
      TRY(add_documents("standard input", text, line, result));
      continue;
    }
    TRY_ASSIGN(const std::vector<std::string> files, manifest_files(world.fs, path, {".json", ".properties"}));
    for (const std::string& file : files) {
      const Result<std::string> text = io::read_small_file(world.fs, file);
      const bool is_expected = file == path || file.ends_with(".yaml") || file.ends_with(".yml");
      if (!is_expected && !(text && is_plain_file(file, *text))) continue;
      TRY(text);
      TRY(add_documents(file, *text, line, result));
    }
  }
  return result;
}

void print(World& world, const ObjectCommand& line, const std::vector<api::Manifest>& manifests) {
  if (line.output == Output::json) {
    kube::Json items = kube::Json::array();
    for (const api::Manifest& one : manifests) items.push_back(one.object.json());
    return print_json(world.out, {{"apiVersion", "v1"}, {"kind", "List"}, {"items", std::move(items)}});
  }
  const char* separator = "";
  for (const api::Manifest& one : manifests) {
    world.out << separator << api::to_yaml(one.object.json());
    separator = "---\n";
  }
  world.out << std::flush;
}

}  // namespace

int convert(World& world, const ObjectCommand& line, app::Signals& signals) {
  const Result<std::vector<convert::Source>> sources = read_sources(world, line, signals);
  if (!sources) {
    fail(world, sources.error().context);
    return sources.error().code == Errc::shutting_down ? kFailed : kUsage;
  }
  const Result<convert::Converted> converted = convert::convert(*sources, {line.target_cluster, line.target_connect});
  if (!converted) {
    fail(world, converted.error().context);
    return kUsage;
  }
  print(world, line, converted->manifests);
  if (!converted->notes.empty()) world.err << "Not carried over:\n";
  for (const std::string& note : converted->notes) world.err << "  " << printable(note) << "\n";
  return kDone;
}

}  // namespace millrace::cli
