#pragma once

#include <string>

#include "operator/controller/observe/cluster_views.h"

// Which namespaces may use a subject of the schema registry. The rules are those for the subject's topic.
namespace millrace::controller {

// The subject's name without its context, and without -key or -value. The topic need not exist.
std::string topic_of_subject(const std::string& subject);

struct SubjectUse {
  std::string name_space;
  std::string subject;
  std::string topic_owner{};  // "": none
};
// Why the namespace may not use the subject, for a message; "" if it may.
std::string why_subject_is_refused(const kube::ObjectKey& cluster, const ClusterView& view, const SubjectUse& use);

}  // namespace millrace::controller
