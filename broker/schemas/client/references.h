#pragma once

#include <string>
#include <string_view>

#include "broker/schemas/client/subjects.h"

// The contexts of subjects, and what a reference refers to.
namespace millrace::schema_client {

// The parts of ":.CONTEXT:NAME". The default context is "".
struct SubjectParts {
  std::string_view context;
  std::string_view name;
};
SubjectParts parts_of(std::string_view subject);

// The subject of a reference, which is in the context of the referrer unless it names one.
std::string referenced_subject(std::string_view referrer, const std::string& subject);

// Replaces kLatest by the present versions. The error not_found names a reference that does not exist.
Status pin_references(const Client& client, std::string_view subject, Definition& schema);

}  // namespace millrace::schema_client
