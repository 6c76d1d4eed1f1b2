// Connection: the time before the client has logged in, and its user afterwards.

#include "broker/server/connection.h"
#include "broker/server/login_queue.h"

namespace millrace::server {

void Connection::await_login(size_t frame_bytes_max, Duration time_max) {
  decoder_.set_limit(std::min(frame_bytes_max, static_cast<size_t>(shared_.config.request_bytes_max)));
  login_deadline_ = shared_.clock.now() + time_max;
  check_login_after(time_max);
}

void Connection::queue_login_step() {
  is_in_login_queue_ = true;
  reactor_.logins().add(!std::exchange(has_begun_login_, true), [weak = weak_from_this(), since = shared_.clock.now()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self == nullptr || !self->is_open()) return;
    self->login_deadline_ += self->shared_.clock.now() - since;
    self->is_in_login_queue_ = self->waits_readable_ = false;
    self->read();
  });
}

void Connection::check_login_after(Duration time) {
  login_timer_ = reactor_.loop().run_after(time, [this] {
    login_timer_ = 0;
    const std::shared_ptr<Connection> self = shared_from_this();
    if (info_->login->is_known()) return trust_client();
    if (is_in_login_queue_) return check_login_after(Reactor::kLoginCheckInterval);
    if (const Duration left = login_deadline_ - shared_.clock.now(); left > Duration::zero()) {
      return check_login_after(left);
    }
    if (read_at_ == TimePoint()) return close(CloseReason::authentication);  // a probe of a load balancer
    const std::string why = "the client has not logged in within its time";
    info_->login->note_failure(why);
    close(CloseReason::authentication, why);
  });
}

void Connection::trust_client() {
  if (login_timer_ != 0) reactor_.loop().cancel(std::exchange(login_timer_, 0));
  decoder_.set_limit(static_cast<size_t>(shared_.config.request_bytes_max));
}

bool Connection::passes_login(protocol::ApiKey api) {
  if (const Status admitted = info_->login->admit(api); !admitted) {
    close(CloseReason::authentication, admitted.error().context);
    return false;
  }
  const Principal* const principal = info_->login->principal();
  if (principal == nullptr || !principal->has_logged_in) return true;
  if (info_->principal.has_logged_in && info_->principal.groups == principal->groups) return true;
  // Waiting requests would keep the former groups. There are none at the first login, and none once a client has read
  // the response to its reauthentication.
  if (info_->principal.has_logged_in && slots_.size() - first_slot_ > 1) {
    close(CloseReason::authentication, "the groups of user " + principal->user + " have changed while requests wait");
    return false;
  }
  auto known = std::make_shared<ConnectionInfo>(*info_);
  known->principal = *principal;
  info_ = std::move(known);
  last_client_id_ = nullptr;  // the user has other quotas
  return true;
}

void Connection::check_credentials() {
  if (!is_open()) return;
  if (const Status valid = info_->login->check_credentials(); !valid)
    close(CloseReason::authentication, valid.error().context);
}

void Connection::fail_to_read(const Error& why) {
  if (why.code != Errc::permission_denied || !info_->login) {
    return close(why.code == Errc::connection_closed ? CloseReason::peer : CloseReason::error);
  }
  info_->login->note_failure(why.context);
  if (login_timer_ == 0 || first_slot_ != slots_.size()) return close(CloseReason::authentication, why.context);
  // With TLS 1.3, a client sends requests before it learns that its certificate is refused. A closed socket would
  // answer them with a reset, and the client would fail at its next write instead of reading the alert.
  held_ = true;
  reactor_.loop().cancel(login_timer_);
  login_timer_ = reactor_.loop().run_after(info_->login->failure_delay(), [this, detail = why.context] {
    login_timer_ = 0;
    close(CloseReason::authentication, detail);
  });
}

}  // namespace millrace::server
