#pragma once

#include <functional>
#include <string>

#include "cli/browse/decoder.h"

namespace millrace::browse {

// Whether a record matches. An empty function stands for all records.
using Filter = std::function<bool(const protocol::RecordView&, Decoder&, Notes&)>;

// All kinds are case-sensitive. For each kind, `match` is:
//   text     a substring of the key, the value, or the name or value of a header
//   key      a substring of the key
//   exact    the whole key, as it is shown or as it would be produced
//   header   NAME or NAME=VALUE, in full
//   regex    an RE2 expression that occurs in the key or the value
//   field    comparisons with fields of the value, such as `a.b[0]["c.d"] >= 5`, joined by "and", "or", && or ||; a
//            missing field never matches
// Error: invalid_argument, with a sentence.
Result<Filter> make_filter(const std::string& kind, const std::string& match);

}  // namespace millrace::browse
