#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/schemas/client/subjects.h"
#include "cli/session/registry_choice.h"

// The options and the work of the verbs below `schema`.
namespace millrace::cli {

inline constexpr int kIncompatible = 3;  // an exit code of `schema check`

// A number is -1 if its option is absent.
struct SchemaFlags {
  RegistryChoice registry;
  std::string subject, prefix, type, text, file, level;
  std::vector<std::string> files, references;
  int32_t version = -1, id = -1, from = -1, to = -1;
  bool with_deleted = false, normalizes = false, is_permanent = false, is_global = false, unsets = false;
};

struct SchemaVerb {
  Session& session;
  const schema_client::Client& registry;
  const SchemaFlags& flags;
};

// Each returns the exit code. Errors: those of schema_client::Client, and misuse().
Result<int> run_schema_list(const SchemaVerb& verb);
Result<int> run_schema_get(const SchemaVerb& verb);
Result<int> run_schema_diff(const SchemaVerb& verb);
Result<int> run_schema_check(const SchemaVerb& verb);
Result<int> run_schema_register(const SchemaVerb& verb);
Result<int> run_schema_delete(const SchemaVerb& verb);
Result<int> run_schema_compatibility(const SchemaVerb& verb);

}  // namespace millrace::cli
