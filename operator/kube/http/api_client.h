#pragma once

#include <array>
#include <memory>

#include "broker/base/metrics.h"
#include "operator/kube/client.h"
#include "operator/kube/http/credentials.h"
#include "operator/kube/http/http.h"

namespace millrace::kube::http {

// Counters of requests. app/ defines the names of the metrics.
struct ApiMetrics {
  Counter reads;
  Counter writes;
  Counter failures;  // no response, or status 5xx or 429
  Counter watches_resumed;
  Counter watches_lost;
};

struct ApiClientOptions {
  Access access;
  io::FileSystem* fs = nullptr;
  const Clock* clock = nullptr;
  PluginRunner run_plugin;
};

// A kube::Client for a real API server. If another manager has set the same field, apply() overrides it. Errors in
// addition to those of kube::Client:
//   permission_denied   the server rejects the credentials, or a permission is missing; context has its message
//   overloaded          the server asks the client to try again later
class ApiClient final : public kube::Client {
 public:
  static constexpr int kPageObjects = 100;  // parsed JSON takes ten times as much memory as its text

  explicit ApiClient(ApiClientOptions options);

  Result<kube::Object> get(const kube::ObjectKey& key) override;
  Result<std::vector<kube::Object>> list(std::string_view kind, std::string_view name_space,
                                         const kube::Labels& selector) override;
  Result<std::vector<kube::Object>> events_about(const kube::ObjectKey& key) override;
  Result<kube::Object> create(const kube::Object& object) override;
  Result<kube::Object> update(const kube::Object& object) override;
  Result<kube::Object> update_status(const kube::Object& object) override;
  Status scale(const kube::Object& object, int32_t replicas) override;
  Result<kube::Object> apply(const kube::Object& object, std::string_view manager) override;
  Status remove_with(const kube::ObjectKey& key, const kube::Removal& how) override;
  Status evict(const kube::ObjectKey& pod, std::string_view uid) override;
  // Lists the existing objects before it returns. It therefore fails if the kind is unknown, or if permission to list
  // it is missing.
  Result<std::unique_ptr<kube::Watch>> watch(const kube::WatchScope& scope,
                                             std::function<void(const kube::WatchEvent&)> handler) override;
  Status for_each(std::string_view kind, std::string_view name_space, const Visitor& visit) override;

  // Whether the server has an API group, such as "apps". Every user may ask, unless an administrator has changed that.
  Result<bool> has_group(std::string_view group);

  // Reads a page from an HTTP port of a pod, through the API server. Needs permission to get pods/proxy.
  Result<std::string> read_from_pod(const kube::ObjectKey& pod, uint16_t port, const std::string& path);
  // Opens a WebSocket to a port of a pod, for PortForwarder. Needs permission to get and create pods/portforward.
  Result<std::unique_ptr<RawConnection>> forward_port(const kube::ObjectKey& pod, uint16_t port, int cancel);

  const ApiMetrics& metrics() const { return metrics_; }

 private:
  struct Listed {
    std::vector<kube::Object> objects;
    std::string resource_version;  // of the list
  };

  Result<kube::Object> exchange(const HttpRequest& request, const std::string& about);
  // `query` selects objects, such as "labelSelector=a%3Db".
  Result<Listed> list_all(const kube::Kind& kind, std::string_view name_space, const std::string& query);
  Result<Listed> list_pages(const kube::Kind& kind, const std::string& target, int page_objects,
                            const Visitor& instead_of_keeping = {});

  Credentials credentials_;
  Http lease_http_;  // gives up soon, so that one request that hangs does not cost the operator its lease
  Http http_;
  ApiMetrics metrics_;
};

}  // namespace millrace::kube::http
