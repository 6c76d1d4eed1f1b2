#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

// Kubernetes' NetworkPolicyPeer. Absent members differ from empty ones, and are left out when the peer is written.
namespace millrace::api {

struct LabelRequirement {
  std::string key;
  std::string operation;  // "operator"
  std::optional<std::vector<std::string>> values;
};

struct LabelSelector {
  std::optional<std::map<std::string, std::string>> match_labels;
  std::optional<std::vector<LabelRequirement>> match_expressions;
};

struct IpBlock {
  std::string cidr;
  std::optional<std::vector<std::string>> except;
};

struct NetworkPeer {
  std::optional<LabelSelector> pod_selector;
  std::optional<LabelSelector> namespace_selector;
  std::optional<IpBlock> ip_block;
};

}  // namespace millrace::api
