#include "broker/metadata/records/access_records.h"

#include "broker/metadata/records/record_fields.h"

namespace millrace::metadata {
namespace {

template <class Items, class Write>
void write_each(FieldWriter& out, const Items& items, Write write_one) {
  out.number(static_cast<uint32_t>(items.size()));
  for (const auto& item : items) write_one(item);
}

template <class Read>
void read_each(FieldReader& in, Read read_one) {
  for (uint32_t left = in.count(1); left > 0 && in.ok(); --left) read_one();
}

void write_acl(FieldWriter& out, const Acl& acl) {
  const AclFields fields = acl.fields();
  out.number(fields.resource_type);
  out.text(acl.name);
  out.number(fields.pattern_type);
  out.text(acl.principal);
  out.text(acl.host);
  out.number(fields.operation);
  out.number(fields.permission);
}

Acl read_acl(FieldReader& in) {
  // A list in braces is evaluated in its order.
  Result<Acl> acl = Acl::from(AclFields{in.number<int8_t>(), in.text(), in.number<int8_t>(), in.text(), in.text(),
                                        in.number<int8_t>(), in.number<int8_t>()});
  if (!acl) in.fail();
  return std::move(acl).value_or({});
}

ScramMechanism read_mechanism(FieldReader& in) {
  const auto mechanism = static_cast<ScramMechanism>(in.number<int8_t>());
  if (mechanism != ScramMechanism::sha256 && mechanism != ScramMechanism::sha512) in.fail();
  return mechanism;
}

void write_scram(FieldWriter& out, const ScramCredentials& credentials) {
  write_each(out, credentials, [&](const auto& each) {
    const ScramCredential& one = each.second;
    out.number(static_cast<int8_t>(each.first));
    out.text(one.salt);
    out.number(one.iterations);
    for (const ScramKeys* keys : {&one.keys, &one.former_keys}) {
      out.text(keys->stored);
      out.text(keys->server);
    }
    out.number(one.former_until_ms);
  });
}

ScramCredentials read_scram(FieldReader& in) {
  ScramCredentials credentials;
  read_each(in, [&] {
    ScramCredential& one = credentials[read_mechanism(in)];
    one = {in.text(), in.number<int32_t>(), {in.text(), in.text()}, {in.text(), in.text()}, in.number<int64_t>()};
  });
  return credentials;
}

}  // namespace

void write(FieldWriter& out, const AclRecord& record) {
  write_acl(out, record.acl);
  out.flag(record.exists);
}

void read(FieldReader& in, AclRecord& record) { record = {read_acl(in), in.flag()}; }

void write(FieldWriter& out, const UserRecord& record) {
  const OwnedParts& owned = record.user.owned;
  out.text(record.name);
  write_scram(out, record.user.scram);
  out.text(record.user.owner);
  write_each(out, owned.mechanisms, [&](ScramMechanism one) { out.number(static_cast<int8_t>(one)); });
  write_each(out, owned.aliases, [&](const std::string& one) { out.text(one); });
  write_each(out, owned.acls, [&](const Acl& one) { write_acl(out, one); });
  write_each(out, owned.quotas, [&](QuotaKey one) { out.number(static_cast<uint8_t>(one)); });
}

void read(FieldReader& in, UserRecord& record) {
  OwnedParts& owned = record.user.owned;
  record.name = in.text();
  record.user.scram = read_scram(in);
  record.user.owner = in.text();
  read_each(in, [&] { owned.mechanisms.insert(read_mechanism(in)); });
  read_each(in, [&] { owned.aliases.insert(in.text()); });
  read_each(in, [&] { owned.acls.insert(read_acl(in)); });
  read_each(in, [&] {
    const auto key = in.number<uint8_t>();
    if (key >= kQuotaKeyCount) return in.fail();
    owned.quotas.insert(static_cast<QuotaKey>(key));
  });
}

void write(FieldWriter& out, const DelegationTokenRecord& record) {
  out.text(record.id);
  out.flag(record.token.has_value());
  if (!record.token) return;
  const DelegationToken& token = *record.token;
  out.text(token.owner);
  out.text(token.requester);
  write_each(out, token.renewers, [&](const std::string& one) { out.text(one); });
  for (const Timestamp time : {token.issued_ms, token.expires_ms, token.max_ms}) out.number(time);
  out.text(token.hmac_digest);
  write_scram(out, token.scram);
}

void read(FieldReader& in, DelegationTokenRecord& record) {
  record.id = in.text();
  if (!in.flag()) return;
  DelegationToken& token = record.token.emplace();
  token.owner = in.text();
  token.requester = in.text();
  read_each(in, [&] { token.renewers.push_back(in.text()); });
  for (Timestamp* time : {&token.issued_ms, &token.expires_ms, &token.max_ms}) *time = in.number<int64_t>();
  token.hmac_digest = in.text();
  token.scram = read_scram(in);
}

void write(FieldWriter& out, const LoginSecretRecord& record) { out.text(record.secret); }

void read(FieldReader& in, LoginSecretRecord& record) { record.secret = in.text(); }

}  // namespace millrace::metadata
