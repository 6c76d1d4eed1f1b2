#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/app/node/broker.h"
#include "broker/metadata/state/controller_state.h"
#include "broker/rpc/admin_backend.h"

namespace millrace::app {

// Describes a broker to probes and to the operator. Thread-safe; usable once the broker's quorum is open.
class BrokerStatus final : public rpc::AdminBackend {
 public:
  // What the broker's owner knows. Empty functions count as "".
  struct Sources {
    std::function<std::string()> refusal;      // why another broker refuses this one
    std::function<std::string()> keys_digest;  // see NodeSecurity
  };
  BrokerStatus(Broker& broker, Sources sources) : broker_(broker), sources_(std::move(sources)) {}

  std::string not_ready() const;       // why the broker does not serve clients; "" if it does
  std::string readiness_note() const;  // the faults of a broker that serves clients

  rpc::BrokerSelf self() const override;
  metadata::ClusterReport last_seen() const override EXCLUDES(mutex_);
  void ask(control::ControllerCall call, Duration timeout, control::ControllerDone done) override;

 private:
  Broker& broker_;
  const Sources sources_;
  // The image of the last call of last_seen(), with its index. Without a controller it stays the same.
  mutable Mutex mutex_;
  mutable metadata::ImagePointer seen_image_ GUARDED_BY(mutex_);
  mutable std::shared_ptr<const metadata::ControllerState> seen_state_ GUARDED_BY(mutex_);
};

}  // namespace millrace::app
