#include "operator/desired/renewal.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "broker/tls/authority.h"
#include "broker/tls/crypto.h"
#include "operator/kube/time.h"

namespace millrace::desired {
namespace {

constexpr Timestamp kExpiringMs = 30 * kMsPerDay;  // more than both default overlaps
constexpr Timestamp kBrokersOverlapMs = 60'000;    // for the operator's own connections
constexpr Timestamp kFollowMs = 600'000;           // running brokers load new files well within this time
constexpr size_t kCommonNameMax = 64, kNameRandomness = 8;

class SelfSigned final : public CaSource {
 public:
  std::string name() const override { return {}; }
  Result<Signer> sign(const tls::Application& application, Authority&) override {
    TRY_ASSIGN(const tls::KeyPair made, tls::issue(application, nullptr));
    return Signer::from(made);
  }
};

Error cannot_serve(std::string why) { return {Errc::invalid_config, std::move(why)}; }

class Renewer {
 public:
  // `of_brokers` is null if `authority` is that of the brokers.
  Renewer(Authority& authority, const Authority* of_brokers, const RenewalFacts& facts)
      : authority_(authority),
        of_brokers_(of_brokers),
        facts_(facts),
        role_(is_for_clients() ? facts.clients : facts.brokers),
        source_(role_.source != nullptr ? *role_.source : self_signed_),
        name_(is_for_clients() ? kOfClients : kOfBrokers),
        source_state_(source_.check()) {}

  Progress run() {
    // The overlap begins when the stage has reached everybody. The operator may have been down since it began it.
    if (facts_.have_brokers_followed && authority_.is_renewing() && !std::exchange(authority_.is_followed, true))
      authority_.stage_ms = facts_.now_ms;
    std::string step = choose_next();
    if (step.empty()) step = authority_.next.exists() ? switch_to_next() : drop_former();
    if (!step.empty()) {
      authority_.stage_ms = facts_.now_ms;
      authority_.is_followed = false;
    }
    const bool awaits_answer = !source_state_ && source_state_.error().code == Errc::would_block;
    return {.step = std::move(step), .status = status(awaits_answer), .awaits_answer = awaits_answer};
  }

 private:
  bool is_for_clients() const { return of_brokers_ != nullptr; }
  static std::string origin_of(const Signer& signer) { return signer.source.empty() ? "" : " from " + signer.source; }

  bool is_wanted(const Signer& signer) const {
    return signer.can_sign() && signer.source == source_.name() && !source_.has_moved_on_from(signer) &&
           (facts_.asked_for.empty() || facts_.asked_for == signer.renewed_for);
  }
  bool is_due(const Signer& signer) const {
    return (signer.expires_ms() - facts_.now_ms) * 3 < signer.expires_ms() - signer.begins_ms();
  }

  // Nobody has a certificate from `next`, so it can be replaced at any time.
  std::string choose_next() {
    Signer &current = authority_.current, &next = authority_.next;
    if (next.exists() && !is_wanted(next) && is_wanted(current)) {
      next = {};
      return "cancelled the rotation of the " + name_ + " CA";
    }
    if (next.exists() ? is_wanted(next) && next.expires_ms() > facts_.now_ms : is_wanted(current) && !is_due(current)) {
      authority_.request_key.clear();
      return {};
    }
    Result<Signer> made = make();
    // Only a further request shows whether the company has renewed the CA behind an issuer, but each one leaves a
    // certificate in its records. This pause leaves most of the remaining time for the rotation.
    const Timestamp pause_ms = (current.expires_ms() - facts_.now_ms) / 20;
    if (!made) {
      const Status declined = source_.decline(std::min(pause_ms, kMsPerDay));
      source_state_ = declined ? made.error() : declined.error();
      return {};
    }
    // A new generation would end with the same certificate of the company.
    if (role_.source != nullptr && is_wanted(current) && made->expires_ms() <= current.expires_ms()) {
      source_state_ = source_.decline(pause_ms);
      return {};
    }
    authority_.request_key.clear();
    const std::string origin = origin_of(*made);
    if (!current.exists() || made->whole_chain() == current.whole_chain()) {
      const bool is_first = !current.exists();
      current = *std::move(made);
      return is_first ? "created the " + name_ + " CA" + origin : "";
    }
    next = *std::move(made);
    return "created a new " + name_ + " CA" + origin +
           (has_new_root() ? ", and clients must load the new ca.crt within " + overlap_text() : "");
  }

  Result<Signer> make() {
    std::string name = role_.source == nullptr ? name_ : name_ + " of " + facts_.cluster;
    name = name.substr(0, kCommonNameMax - kNameRandomness - 1) + " " + tls::secret_text(kNameRandomness);
    tls::Application wanted = application_for(std::move(name), facts_.settings.authority_days, facts_.now_ms);
    wanted.is_authority = true;
    wanted.signs_only_leaves = role_.source != nullptr;
    TRY_ASSIGN(Signer made, source_.sign(wanted, authority_));
    made.source = source_.name();
    made.renewed_for = facts_.asked_for;
    if (role_.source != nullptr) TRY(try_out(made));
    return made;
  }

  Result<std::string> trial_certificate(const Signer& signer, const std::set<std::string>& hosts) const {
    tls::Application wanted = application_for("trial", 1, facts_.now_ms);
    wanted.hosts.assign(hosts.begin(), hosts.end());
    const tls::KeyPair issuer{signer.key, signer.chain};
    TRY_ASSIGN(const tls::KeyPair made, tls::issue(wanted, &issuer));
    return made.chain + signer.whole_chain();
  }

  Status try_out(const Signer& signer) const {
    TRY_ASSIGN(const std::string of_client, trial_certificate(signer, {}));
    if (Status valid = tls::check_chain(of_client, signer.top(), tls::Purpose::any, facts_.now_ms); !valid) {
      if (!valid.error().context.ends_with(tls::kNoFurtherAuthority)) return valid;
      return cannot_serve(valid.error().context + ": use a CA that may sign an intermediate CA" +
                          (is_for_clients() ? ", or name this one with secretRef and set signDirectly" : ""));
    }
    TRY(tls::check_chain(of_client, signer.chain, tls::Purpose::client, facts_.now_ms));
    if (is_for_clients()) {
      if (tls::check_issuer(of_client, of_brokers_->trusted())) {
        return cannot_serve("the brokers would accept its certificates as those of other brokers");
      }
      // Clients that use OpenSSL accept only a self-signed certificate as the end of a chain.
      if (const tls::CertificateFacts top = tls::facts_of(signer.top()).at(0); top.subject != top.issuer) {
        return cannot_serve("its chain lacks the certificate of " + top.issuer +
                            ", and clients need the root CA: add the missing certificates to its ca.crt");
      }
    }
    if (role_.hosts.empty()) return ok();
    const std::set<std::string> permitted =
        tls::permitted_hosts(is_for_clients() ? signer.whole_chain() : signer.chain, role_.hosts);
    for (const std::string& host : role_.hosts) {
      if (!permitted.contains(host)) return cannot_serve("its name constraints do not permit " + host);
    }
    TRY_ASSIGN(const std::string of_server, trial_certificate(signer, role_.hosts));
    return tls::check_chain(of_server, is_for_clients() ? signer.top() : signer.chain, tls::Purpose::server,
                            facts_.now_ms);
  }

  bool has_new_root() const { return is_for_clients() && authority_.next.top() != authority_.current.top(); }
  std::string overlap_text() const { return std::to_string(facts_.settings.overlap_seconds) + " s"; }
  Timestamp followed_ms() const { return facts_.now_ms - authority_.stage_ms; }

  bool is_overlap_over() const {
    Timestamp overlap_ms = Timestamp{1000} * facts_.settings.overlap_seconds;
    // Two authorities of the operator's own stay in step, which an earlier operator expects after a downgrade.
    const bool is_own = (authority_.current.source + authority_.next.source + authority_.former.source).empty();
    // The next stage ends the trust in `former`, whose certificates applications may still use.
    const bool concerns_applications = is_for_clients() && (authority_.former.exists() || has_new_root());
    if (!is_own && !concerns_applications) overlap_ms = std::min(overlap_ms, kBrokersOverlapMs);
    return facts_.have_brokers_followed && followed_ms() >= overlap_ms;
  }

  std::string switch_to_next() {
    Signer &current = authority_.current, &next = authority_.next;
    // The overlap takes at most half of the time that the old authority had left.
    const bool is_urgent = facts_.have_brokers_followed && current.expires_ms() < facts_.now_ms + followed_ms();
    // Without a valid certificate, the operator cannot even ask the brokers whether they have followed.
    const bool is_stuck = current.expires_ms() < facts_.now_ms || current.begins_ms() > facts_.now_ms ||
                          (!current.can_sign() && is_in_last_part(role_.keystore, 6, facts_.now_ms));
    const bool may_go_on = is_wanted(next) && is_overlap_over();
    if (!may_go_on && !is_urgent && !is_stuck) return {};
    if (!next.can_sign() || next.expires_ms() <= facts_.now_ms) return {};
    authority_.former = std::exchange(current, std::exchange(next, {}));
    authority_.former.key.clear();
    return "the new " + name_ + " CA" + origin_of(current) +
           " signs all certificates, and the old one is still trusted";
  }

  std::string drop_former() {
    if (!authority_.former.exists() || !authority_.current.can_sign() || !is_overlap_over()) return {};
    authority_.former = {};
    return "the old " + name_ + " CA is no longer trusted";
  }

  // Whether a broker that is down holds up the switch to `next`. It may have followed before it went down.
  bool is_held_up() const {
    return authority_.next.exists() && !facts_.have_brokers_followed && followed_ms() >= kFollowMs;
  }

  // A certificate with a short life is renewed late, so that alone is no problem.
  std::optional<tls::CertificateFacts> expiring() const {
    const Signer& newest = authority_.next.exists() && !is_held_up() ? authority_.next : authority_.current;
    if (newest.expires_ms() - facts_.now_ms >= kExpiringMs) return std::nullopt;
    const std::vector<tls::CertificateFacts> all = tls::facts_of(newest.whole_chain());
    for (auto one = all.rbegin(); one != all.rend(); ++one) {
      const Timestamp left_ms = one->expires_ms - facts_.now_ms;
      if (left_ms < kExpiringMs && left_ms * 4 < one->expires_ms - one->begins_ms) return *one;
    }
    return std::nullopt;
  }

  api::AuthorityStatus status(bool awaits_answer) const {
    api::AuthorityStatus row{.name = name_};
    if (const Signer& current = authority_.current; current.exists()) {
      row.source = current.source.empty() ? "operator" : current.source;
      row.expires = kube::time_text(current.expires_ms());
    }
    if (authority_.is_renewing()) row.rotation = authority_.next.exists() ? "TrustingNew" : "TrustingOld";
    if (awaits_answer) return row;
    const std::string field = "spec.certificates." + name_ + "Ca";
    const std::string source = role_.source == nullptr ? "the operator's own CA" : source_.name();
    if (!source_state_) {
      row.reason = source_state_.error().code == Errc::timed_out ? "IssuerNotAnswering" : "CaUnusable";
      row.message = field + " cannot use " + source + ": " + source_state_.error().context;
    }
    if (const std::optional<tls::CertificateFacts> ending = expiring()) {
      if (!row.reason) row.reason = "CaExpiring";
      row.message = (row.message ? *row.message + ". The " : "the ") + name_ + " CA depends on the certificate of " +
                    ending->subject + ", which ends at " + kube::time_text(ending->expires_ms) + ": " +
                    (is_held_up() ? "the rotation waits until all brokers run and have loaded the new CA"
                                  : "give " + source + " a CA that lasts longer, or change " + field);
    }
    return row;
  }

  Authority& authority_;
  const Authority* const of_brokers_;
  const RenewalFacts& facts_;
  const RoleFacts& role_;
  SelfSigned self_signed_;
  CaSource& source_;
  const std::string name_;
  Status source_state_;
};

}  // namespace

Renewal renew(Authorities& authorities, const RenewalFacts& facts) {
  Renewal renewal{.brokers = Renewer(authorities.of_brokers, nullptr, facts).run(),
                  .clients = Renewer(authorities.of_clients, &authorities.of_brokers, facts).run()};
  if (!renewal.clients.step.empty()) authorities.replace_lost_ones = authorities.precede_restore = false;
  return renewal;
}

}  // namespace millrace::desired
