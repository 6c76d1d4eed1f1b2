#pragma once

#include <string>
#include <vector>

#include "cli/schemas/schema_verb.h"

// The schemas that a command line names. All errors are those of misuse().
namespace millrace::cli {

struct SchemaFile {
  std::string path;  // "" for --text
  std::string subject;
  schema_client::Definition schema;
};

Result<schema_client::Reference> parse_schema_reference(const std::string& text);  // NAME=SUBJECT[@VERSION]
Result<std::string> read_schema_text(Clock& clock, const std::string& path);
Result<std::vector<SchemaFile>> read_schema_files(Clock& clock, const SchemaFlags& flags);

}  // namespace millrace::cli
