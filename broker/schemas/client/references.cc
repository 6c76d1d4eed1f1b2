#include "broker/schemas/client/references.h"

namespace millrace::schema_client {

SubjectParts parts_of(std::string_view subject) {
  if (!subject.starts_with(":.")) return {"", subject};
  const size_t end = subject.find(':', 2);
  if (end == std::string_view::npos) return {subject.substr(2), ""};
  return {subject.substr(2, end - 2), subject.substr(end + 1)};
}

std::string referenced_subject(std::string_view referrer, const std::string& subject) {
  const std::string_view context = parts_of(referrer).context;
  if (context.empty() || subject.starts_with(":.")) return subject;
  return std::string(":.").append(context).append(":").append(subject);
}

Status pin_references(const Client& client, std::string_view subject, Definition& schema) {
  for (Reference& reference : schema.references) {
    const std::string target = referenced_subject(subject, reference.subject);
    const Result<Entry> found = read_version(client, target, reference.version);
    if (!found && found.error().code == Errc::not_found) {
      std::string words = "reference " + reference.name + " needs ";
      if (reference.version != kLatest) words += "version " + std::to_string(reference.version) + " of ";
      return Error{Errc::not_found, words.append("subject ").append(target).append(", which does not exist")};
    }
    if (!found) return found.error();
    reference.version = found->version;
  }
  return ok();
}

}  // namespace millrace::schema_client
