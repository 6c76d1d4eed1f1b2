#include <algorithm>

#include "broker/metadata/controller/access_decisions.h"

namespace millrace::metadata {

bool DelegationToken::may_be_managed_by(std::string_view user) const {
  return user == owner || user == requester || std::find(renewers.begin(), renewers.end(), user) != renewers.end();
}

// Also removes the tokens that have expired. Until then, their owners learn why they no longer work.
Decision<AccessReply> decide_access(const ClusterImage& image, const CreateToken& command, Timestamp now) {
  const DelegationToken& wanted = command.token;
  constexpr size_t kNameBytesMax = 2048;  // together, because every user may create tokens
  size_t name_bytes = wanted.owner.size();
  for (const std::string& name : wanted.renewers) name_bytes += name.size();
  if (wanted.renewers.size() > kRenewersMax || name_bytes > kNameBytesMax) {
    return only_item(Error{Errc::invalid_argument, "too many renewers, or too long a name"});
  }
  if (command.needs_stored_requester && (!image.users || image.users->by_name.find(wanted.requester) == nullptr)) {
    return only_item(Error{Errc::permission_denied, "the user has been deleted"});
  }
  if (is_taken_over(image.users.get(), wanted.requester, command.tenant))
    return only_item(Error{Errc::permission_denied, "another namespace has taken the user over"});
  Decision<AccessReply> decision = only_item(ok());
  size_t all = 0, of_requester = 0;
  if (image.users) {
    for (const auto& [id, token] : image.users->tokens) {
      if (token.expires_ms < now) {
        add(decision.records, DelegationTokenRecord{id, std::nullopt});
        continue;
      }
      ++all;
      if (token.requester == wanted.requester) ++of_requester;
    }
  }
  if (all >= kTokensMax || of_requester >= kTokensPerUserMax) {
    return only_item(Error{Errc::policy_violation, "too many delegation tokens"});
  }
  add(decision.records, DelegationTokenRecord{command.id, wanted});
  return decision;
}

Decision<AccessReply> decide_access(const ClusterImage& image, const ChangeToken& command, Timestamp now) {
  if (!image.users) return only_item(Errc::not_found);
  const auto& tokens = image.users->tokens;
  const auto found = std::find_if(tokens.begin(), tokens.end(),
                                  [&](const auto& one) { return one.second.hmac_digest == command.hmac_digest; });
  if (found == tokens.end()) return only_item(Errc::not_found);
  DelegationToken token = found->second;
  const bool is_too_late = token.expires_ms < now && command.period_ms >= 0;
  if (is_too_late && command.renews) return only_item(Errc::timed_out);
  if (!token.may_be_managed_by(command.caller)) return only_item(Errc::permission_denied);
  if (is_too_late) return only_item(Errc::timed_out);
  Decision<AccessReply> decision = only_item(ok());
  const Timestamp latest = command.may_extend ? token.max_ms : token.expires_ms;
  token.expires_ms = now + std::clamp<int64_t>(command.period_ms, 0, std::max<int64_t>(latest - now, 0));
  decision.reply.expires_ms = token.expires_ms;
  add(decision.records,
      DelegationTokenRecord{found->first, command.period_ms < 0 ? std::nullopt : std::optional(std::move(token))});
  return decision;
}

}  // namespace millrace::metadata
