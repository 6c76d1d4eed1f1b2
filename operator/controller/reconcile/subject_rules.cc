#include "operator/controller/reconcile/subject_rules.h"

#include "broker/base/strings.h"
#include "broker/schemas/client/references.h"

namespace millrace::controller {

std::string topic_of_subject(const std::string& subject) {
  const std::string_view name = schema_client::parts_of(subject).name;
  const bool has_suffix = name.ends_with("-key") || name.ends_with("-value");
  return std::string(has_suffix ? name.substr(0, name.rfind('-')) : name);
}

std::string why_subject_is_refused(const kube::ObjectKey& cluster, const ClusterView& view, const SubjectUse& use) {
  const auto [context, name] = schema_client::parts_of(use.subject);
  // A compatibility level under such a name would apply to the subjects of others.
  if (trim(name).empty() || name == "__GLOBAL" || name == "__EMPTY" || context == "__GLOBAL") {
    return "the registry reserves that name";
  }
  if (use.name_space == cluster.name_space) return {};
  const std::string topic = topic_of_subject(use.subject);
  if (std::string why = view.why_refused(cluster, use.name_space, topic); !why.empty()) return why;
  if (!context.empty()) {
    const std::string why = view.why_refused(cluster, use.name_space, std::string(context));
    if (!why.empty()) return why + ", which also applies to contexts";
  }
  if (use.topic_owner.empty() || use.topic_owner == use.name_space) return {};
  return "topic " + topic + " belongs to namespace " + use.topic_owner;
}

}  // namespace millrace::controller
