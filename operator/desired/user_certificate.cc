#include "operator/desired/user_certificate.h"

#include <algorithm>
#include <set>
#include <vector>

namespace millrace::desired {
namespace {

constexpr size_t kSubjectsMax = 5;  // of one user
constexpr size_t kSubjectBytesMax = 100;

}  // namespace

Result<UserCertificate> user_certificate(const SecretData& present, const Authority& authority,
                                         const UserCertificateFacts& facts) {
  const std::string last_chain = present.get("user.crt");
  const std::string last = present.get("user.key") + last_chain;
  std::string pem;
  if (facts.rotates || !is_current(last, authority, facts.now_ms)) {
    TRY_ASSIGN(pem, certified("", {facts.uid}, authority, facts.days, facts.now_ms));
  }
  const Result<tls::KeyPair> keys = pair_in(pem.empty() ? last : pem);
  if (!keys) return UserCertificate();
  UserCertificate result{.key = keys->key, .chain = keys->chain, .former = {}};
  if (!pem.empty() && !facts.rotates) {
    // If a former certificate is trusted again, its authority has been restored, and applications still have it.
    const std::vector<tls::CertificateFacts> all = tls::facts_of(last_chain + present.get(kFormerCertificates));
    result.replaces_foreign = !all.empty() && std::ranges::none_of(all, [&](const tls::CertificateFacts& one) {
      return tls::check_issuer(one.pem, authority.trusted()).has_value();
    });
  }

  std::set<std::string> subjects{tls::facts_of(result.chain).at(0).subject};
  const bool is_own = subjects.begin()->find("CN=" + facts.uid) != std::string::npos;
  const std::string organization = std::string("O=") + kOrganization;
  for (const std::string& text : {last_chain, present.get(kFormerCertificates)}) {
    for (const tls::CertificateFacts& one : tls::facts_of(text)) {
      // Only subjects that the operator may have issued count.
      const bool is_issued =
          one.subject.size() <= kSubjectBytesMax && one.subject.find(organization) != std::string::npos;
      if (!is_issued || one.expires_ms <= facts.now_ms || subjects.size() >= kSubjectsMax) continue;
      if (subjects.insert(one.subject).second) result.former += one.pem;
    }
  }
  result.is_inherited = !is_own || !result.former.empty();
  return result;
}

}  // namespace millrace::desired
