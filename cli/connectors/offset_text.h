#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "operator/connect/rest/redactor.h"

// The offsets of connectors. They stay JSON text throughout, because numbers must keep their digits, and because Kafka
// Connect tells a source's partitions apart by the order of their fields. No I/O.
namespace millrace::cli {

struct ConnectorOffset {
  std::string partition;
  std::string offset = "null";  // null: there is none
};
// By a text that is the same for equal partitions.
using ConnectorOffsets = std::map<std::string, ConnectorOffset>;

// Reads {"offsets": [{"partition": …, "offset": …}]}. Error: invalid_argument, with a clause that may quote the text.
Result<ConnectorOffsets> parse_connector_offsets(std::string_view text);
std::string connector_offsets_json(const ConnectorOffsets& offsets);
// In the order for people, where partition 2 comes before partition 10.
std::vector<std::string> offset_keys_in_order(const ConnectorOffsets& offsets);
// What `all` has for the partitions of `selection`.
ConnectorOffsets offsets_at(const ConnectorOffsets& all, const ConnectorOffsets& selection);

// Keeps secrets out of offsets. A database's name is often both in a Secret and in a partition, so it replaces them
// reversibly where it can.
struct OffsetMask {
  kafka_connect::Redactor redactor;
  std::map<std::string, std::string> secrets;  // by placeholder
  bool hides_all_strings = false;

  ConnectorOffsets concealed(ConnectorOffsets offsets) const;
  // Parses concealed offsets. Error: invalid_argument, also if a part cannot be restored.
  Result<ConnectorOffsets> restored(std::string_view text) const;
  bool can_restore(const ConnectorOffsets& offsets) const;
};

}  // namespace millrace::cli
