#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/base/config_table.h"
#include "broker/base/result.h"

namespace millrace::mirror {

struct SchemaSource {
  std::string mirror, url, context;
  ConfigValues settings;  // all client settings of the mirror
};

// Copies a schema registry through its API. No method blocks. Its destruction ends a running pass.
class SchemaImport {
 public:
  virtual ~SchemaImport() = default;
  // One pass at a time; see schemas::Importer. `done` is called on any thread.
  virtual void begin_pass(bool is_thorough, std::function<void(Status)> done) = 0;
};

// Sends no request. Error: invalid_config, with a complete message.
using OpenSchemaImport = std::function<Result<std::unique_ptr<SchemaImport>>(const SchemaSource&)>;

}  // namespace millrace::mirror
