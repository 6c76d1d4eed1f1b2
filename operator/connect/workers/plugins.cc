#include "operator/connect/workers/plugins.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "broker/base/strings.h"
#include "operator/desired/pod_parts.h"

namespace millrace::kafka_connect {

namespace {

// A plugin's image may have nothing but jars. So the worker's image lends it bash and cp, with their libraries and
// their dynamic loader. The loaders of glibc and musl both run a program that is given as an argument.
constexpr const char* kLendTools = R"sh(for name in bash cp; do
  program=$(type -P $name)
  cp -fL "$program" "$1/$name"
  for word in $(ldd "$program"); do
    case $word in
      /*/ld-*|/*/ld64.*) cp -fL "$word" "$1/loader" ;;
      /*) cp -fL "$word" "$1/" ;;
    esac
  done
done)sh";

// The skipped directories are those in which the container runtime mounts something.
constexpr const char* kCopyPlugin = R"sh(shopt -s nullglob
files=()
for file in "$2"/*; do
  case $file in /dev|/etc|/proc|/run|/sys|/var) ;; *) files+=("$file") ;; esac
done
if [ ${#files[@]} = 0 ]; then echo "the image has no files in $2/"; exit 1; fi
exec "$1/loader" --library-path "$1" "$1/cp" -RLf "${files[@]}" "$3/")sh";

constexpr const char *kToolsMount = "/.tools", *kCopyMount = "/.plugin";

// It has the worker's resources, which adds nothing to those of the pod, and satisfies the same quotas.
kube::Json copying_container(const kube::Json& pod, const std::string& name, const std::string& image) {
  kube::Json made{{"name", name}, {"image", image}, {"workingDir", "/"}};
  for (const char* const field : {"resources", "securityContext", "terminationMessagePolicy"}) {
    made[field] = pod["spec"]["containers"][0][field];
  }
  made["volumeMounts"].push_back({{"name", "copy-tools"}, {"mountPath", kToolsMount}});
  return made;
}

void add_plugin(const api::ConnectPlugin& plugin, bool is_copied, kube::Json& pod) {
  const std::string name = "plugin-" + plugin.name, target = std::string(kPluginsDirectory) + "/" + plugin.name;
  const std::string path(trim(plugin.path, "/"));
  if (!is_copied) {
    kube::Json volume{{"name", name}, {"image", {{"reference", plugin.image}}}};
    if (!plugin.pull_policy.empty()) volume["image"]["pullPolicy"] = plugin.pull_policy;
    desired::mount(std::move(volume), target.c_str(), pod);
    if (!path.empty()) pod["spec"]["containers"][0]["volumeMounts"].back()["subPath"] = path;
    return;
  }
  desired::mount({{"name", name}, {"emptyDir", kube::Json::object()}}, target.c_str(), pod);
  const std::string tools = kToolsMount;
  kube::Json copier = copying_container(pod, name, plugin.image);
  copier["command"] = {tools + "/loader",
                       "--library-path",
                       tools,
                       tools + "/bash",
                       "-ec",
                       kCopyPlugin,
                       name,
                       tools,
                       path.empty() ? path : "/" + path,
                       kCopyMount};
  copier["volumeMounts"].push_back({{"name", name}, {"mountPath", kCopyMount}});
  if (!plugin.pull_policy.empty()) copier["imagePullPolicy"] = plugin.pull_policy;
  pod["spec"]["initContainers"].push_back(std::move(copier));
}

}  // namespace

void add_plugins(const Blueprint& blueprint, kube::Json& pod) {
  if (blueprint.copies_plugins && !blueprint.connect.plugins.empty()) {
    kube::Json lender = copying_container(pod, "copy-tools", blueprint.connect.image);
    lender["command"] = {"bash", "-ec", kLendTools, "copy-tools", kToolsMount};
    pod["spec"]["initContainers"].push_back(std::move(lender));
    pod["spec"]["volumes"].push_back({{"name", "copy-tools"}, {"emptyDir", kube::Json::object()}});
  }
  for (const api::ConnectPlugin& plugin : blueprint.connect.plugins) add_plugin(plugin, blueprint.copies_plugins, pod);
}

bool has_plugin_volumes(const kube::Json& pod) {
  const kube::Json& volumes = kube::value_at(pod, {"spec", "volumes"});
  return std::any_of(volumes.begin(), volumes.end(), [](const kube::Json& one) {
    return one.contains("image") && one.value("name", "").starts_with("plugin-");
  });
}

bool blames_image_volumes(std::string_view refusal) {
  const std::string text = to_lower(refusal);
  // Pod Security admission names the volumes that it refuses.
  if (const size_t at = text.find("restricted volume types ("); at != std::string::npos)
    return text.find("\"plugin-", at) < text.find(')', at);
  // A runtime that does not know image volumes sees a mount without a path on the host.
  for (const char* const sign :
       {"mkdir \"\"", "hostpath is empty", "imagevolume", "image volume", "must specify a volume type",
        "unknown volume type", "no volume plugin matched", "].image: field not declared", "not found: \"plugin-"}) {
    if (text.find(sign) != std::string::npos) return true;
  }
  return false;
}

}  // namespace millrace::kafka_connect
