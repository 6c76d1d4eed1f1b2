#include <array>
#include <nlohmann/json.hpp>
#include <vector>

#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

constexpr std::string_view kSetServices =
    "set metadata of Services in spec.template.service, or in a listener's service";
constexpr std::string_view kNoRoutes = "Millrace creates no Ingress and no Route";
constexpr std::string_view kSetContainer =
    "settings of Kafka's container mostly concern Java; merge others into container kafka of spec.template.pod.spec";

constexpr std::array kSharedTemplateRules{
    Rule{"pod.metadata.labels", Fate::marks, "template.pod.metadata.labels"},
    Rule{"pod.metadata.annotations", Fate::marks, "template.pod.metadata.annotations"},
    Rule{"pod.imagePullSecrets", Fate::carried, "template.pod.spec.imagePullSecrets"},
    Rule{"pod.securityContext", Fate::carried, "template.pod.spec.securityContext"},
    Rule{"pod.terminationGracePeriodSeconds", Fate::carried, "template.pod.spec.terminationGracePeriodSeconds"},
    Rule{"pod.affinity.nodeAffinity", Fate::carried, "template.pod.spec.affinity.nodeAffinity"},
    Rule{"pod.affinity.podAffinity", Fate::selectors, "template.pod.spec.affinity.podAffinity"},
    Rule{"pod.affinity.podAntiAffinity", Fate::selectors, "template.pod.spec.affinity.podAntiAffinity"},
    Rule{"pod.tolerations", Fate::carried, "template.pod.spec.tolerations"},
    Rule{"pod.topologySpreadConstraints", Fate::selectors, "template.pod.spec.topologySpreadConstraints"},
    Rule{"pod.priorityClassName", Fate::carried, "template.pod.spec.priorityClassName"},
    Rule{"pod.schedulerName", Fate::carried, "template.pod.spec.schedulerName"},
    Rule{"pod.hostAliases", Fate::carried, "template.pod.spec.hostAliases"},
    Rule{"pod.dnsPolicy", Fate::carried, "template.pod.spec.dnsPolicy"},
    Rule{"pod.dnsConfig", Fate::carried, "template.pod.spec.dnsConfig"},
    Rule{"pod.enableServiceLinks", Fate::carried, "template.pod.spec.enableServiceLinks"},
    Rule{"pod.hostUsers", Fate::carried, "template.pod.spec.hostUsers"},
    Rule{"pod.tmpDirSizeLimit", Fate::unneeded},
    Rule{"initContainer", Fate::unneeded},
    Rule{"podSet", Fate::unneeded},
    Rule{"jmxSecret", Fate::unneeded},
    Rule{"clusterRoleBinding", Fate::unneeded},
};

constexpr std::array kBrokerTemplateRules{
    Rule{"pod.volumes", Fate::lost, "add volumes to spec.template.pod.spec, and mount them in its container kafka"},
    Rule{"pod.templatedVolumes", Fate::lost, "volumes for single brokers are not supported"},
    Rule{"kafkaContainer", Fate::lost, kSetContainer},
    Rule{"podDisruptionBudget.metadata.labels", Fate::marks, "podDisruptionBudget.labels"},
    Rule{"podDisruptionBudget.metadata.annotations", Fate::lost, "only labels can be set"},
    Rule{"podDisruptionBudget.maxUnavailable", Fate::lost, "drained nodes always take away one broker at a time"},
    Rule{"bootstrapService", Fate::lost, kSetServices},
    Rule{"brokersService", Fate::lost, kSetServices},
    Rule{"externalBootstrapService", Fate::lost, kSetServices},
    Rule{"perPodService", Fate::lost, kSetServices},
    Rule{"externalBootstrapRoute", Fate::lost, kNoRoutes},
    Rule{"perPodRoute", Fate::lost, kNoRoutes},
    Rule{"externalBootstrapIngress", Fate::lost, kNoRoutes},
    Rule{"perPodIngress", Fate::lost, kNoRoutes},
    Rule{"persistentVolumeClaim", Fate::lost, "label and annotate the claims of the brokers yourself"},
    Rule{"serviceAccount", Fate::lost, "annotate the ServiceAccount of the brokers yourself"},
    Rule{"statefulset", Fate::unneeded},
    Rule{"clusterCaCert", Fate::unneeded},
};

}  // namespace

void apply_template_rules(std::span<const Rule> own, const Json& given, std::string_view at, Json& into, Notes& notes) {
  std::vector<Rule> rules(own.begin(), own.end());
  for (const Rule& rule : kSharedTemplateRules) rules.push_back(rule);
  apply_rules(rules, given, at, into, notes);
}

void add_template(const Json& given, std::string_view at, Json& into, Notes& notes) {
  apply_template_rules(kBrokerTemplateRules, given, at, into, notes);
}

}  // namespace millrace::convert
