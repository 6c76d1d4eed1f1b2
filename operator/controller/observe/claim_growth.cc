
// Finds out why the growth of a volume waits.

#include <algorithm>
#include <optional>

#include "operator/controller/observe/observe.h"
#include "operator/kube/time.h"
#include "operator/plan/volumes/cluster_growth.h"

namespace millrace::controller {

namespace {

// The code with which a driver refuses to change a volume while a pod uses it.
constexpr std::string_view kInUse = "FailedPrecondition";
constexpr std::string_view kStillInUse = "currently in-use";  // the resizer's words while it waits for the pod's end

// The message of a condition. Nothing if the condition is not true.
std::optional<std::string> said(const kube::Object& claim, std::string_view type) {
  if (claim.condition_text(type, "status") != "True") return std::nullopt;
  return claim.condition_text(type, "message");
}

plan::Waits by_trouble(const std::string& trouble, plan::Waits if_in_use) {
  const bool is_in_use = trouble.find(kInUse) != std::string::npos || trouble.find(kStillInUse) != std::string::npos;
  return is_in_use ? if_in_use : plan::Waits::for_repair;
}

}  // namespace

void look_at_growth(const kube::Object& claim, plan::ClaimFacts& facts) {
  if (!plan::is_growing(facts)) return;
  // The controller's part comes first: the volume. The node's part is the file system.
  const std::string state = claim.text_at({"status", "allocatedResourceStatuses", "storage"});
  const bool is_on_node = state.starts_with("NodeResize") || said(claim, "FileSystemResizePending");
  const std::optional<std::string> error = said(claim, is_on_node ? "NodeResizeError" : "ControllerResizeError");
  const bool is_refused = state.ends_with("Infeasible") || state.ends_with("Failed");
  if (error || is_refused) {
    facts.trouble = error.value_or(state);
    facts.waits = by_trouble(facts.trouble, is_on_node ? plan::Waits::for_start : plan::Waits::for_detach);
  } else if (is_on_node) {
    facts.waits = plan::Waits::for_start;
    const std::string since = claim.condition_text("FileSystemResizePending", "lastTransitionTime");
    facts.waits_since_ms = kube::time_of(since).value_or(0);
  }
}

void explain_growth(kube::Client& kube, const std::string& name_space, std::vector<plan::ClaimFacts>& claims) {
  for (plan::ClaimFacts& claim : claims) {
    if (claim.waits != plan::Waits::no || !plan::is_growing(claim)) continue;
    claim.trouble = last_event(kube, "VolumeResizeFailed", {"PersistentVolumeClaim", name_space, claim.name},
                               kube::time_text(std::max<int64_t>(claim.grown_ms, 0)));
    if (!claim.trouble.empty()) claim.waits = by_trouble(claim.trouble, plan::Waits::for_detach);
  }
}

}  // namespace millrace::controller
