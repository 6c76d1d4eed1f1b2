#pragma once

#include <string>

#include "broker/tls/issuing.h"
#include "operator/desired/authorities.h"

namespace millrace::desired {

// Where the generations of an authority come from. An object serves for one reconciliation. The context of an error is
// the cause in words for the user.
class CaSource {
 public:
  virtual ~CaSource() = default;

  // Such as "Secret company-ca". The operator's own authorities have "".
  virtual std::string name() const = 0;
  // Whether the source is known to be unusable, even if no new generation is needed.
  virtual Status check() const { return ok(); }
  // For a signer from a source of this name: whether the source has changed its authority since.
  virtual bool has_moved_on_from(const Signer&) const { return false; }
  // Returns a new generation for `authority`, of which it may change only request_key. The caller checks the result.
  // Errors: would_block while an answer is expected soon; timed_out if it is overdue; any other for a refusal.
  virtual Result<Signer> sign(const tls::Application& application, Authority& authority) = 0;
  // Tells the source that the caller will not store the result of sign(). A source that keeps its answer returns it
  // again until it is `pause_ms` old, and then gets a new one.
  virtual Status decline(Timestamp /*pause_ms*/) { return ok(); }
};

// A Secret with the key and the certificates of a company's authority. No input or output, but keys are random.
class SecretCa final : public CaSource {
 public:
  // `secret` is empty if it is missing. With `signs_directly`, that authority itself becomes the signer.
  SecretCa(std::string secret_name, const SecretData& secret, bool signs_directly, Timestamp now_ms);

  std::string name() const override { return "Secret " + secret_name_; }
  Status check() const override;
  bool has_moved_on_from(const Signer& signer) const override;
  Result<Signer> sign(const tls::Application& application, Authority& authority) override;

 private:
  const std::string secret_name_;
  const bool signs_directly_;
  const Result<tls::KeyPair> pair_;
};

}  // namespace millrace::desired
