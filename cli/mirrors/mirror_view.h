#pragma once

#include <cstdint>
#include <iosfwd>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "broker/protocol/messages/manage_mirrors.h"
#include "cli/output/table.h"

// The state of mirrors as text and as JSON. Pure.
namespace millrace::cli {

using MirrorStatus = protocol::ManageMirrorsResponse::MirrorStatus;

// "0.3s", "45s", "12m5s", "3h20m" or "2d4h"; "" for an unknown time, which is negative.
std::string time_span_text(int64_t ms);
// "1 topic", "2 topics"
std::string count_text(int64_t count, const std::string& noun);
// "a,b,c,d,e and 7 more"
std::string first_names(const std::vector<std::string>& names);
// Prints nothing if there are no lines.
void print_section(std::ostream& out, const char* title, const std::vector<std::string>& lines);

// Has the fields of the response in camel case. `properties` is an object.
nlohmann::json mirror_json(const MirrorStatus& mirror);
Table mirror_table(const std::vector<MirrorStatus>& mirrors);
// Everything that is known of a mirror. Control characters are escaped.
void print_mirror(std::ostream& out, const MirrorStatus& mirror);

}  // namespace millrace::cli
