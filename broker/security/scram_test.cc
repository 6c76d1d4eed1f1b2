#include "broker/security/scram.h"

#include <gtest/gtest.h>

#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"

namespace millrace::security {
namespace {

// The example of RFC 7677, section 3.
struct ScramTest : testing::Test {
  static constexpr metadata::ScramMechanism kMechanism = metadata::ScramMechanism::sha256;
  const std::string client_nonce = "rOprNGfwEbeRWgbNEkqO", server_nonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const std::string first = "n,,n=user,r=" + client_nonce;
  const std::string last =
      "c=biws,r=" + client_nonce + server_nonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";

  static metadata::ScramCredential credential(std::string_view password) {
    const std::string salt = *tls::from_base64("W22ZaJ0SNY7soEsUEjb6gQ==");
    return scram_credential(kMechanism, salt, 4096, tls::salted_password(tls::Hash::sha256, password, salt, 4096));
  }
  std::unique_ptr<Exchange> exchange(const metadata::ScramCredential& stored, Timestamp now_ms = 0) const {
    auto users = std::make_shared<metadata::Users>();
    users->secret = "secret";
    users->by_name.put("user", metadata::User{.scram = {{kMechanism, stored}}});
    return scram_exchange(
        {.mechanism = kMechanism, .users = users, .token_secret = "", .now_ms = now_ms, .nonce = server_nonce});
  }
  Step log_in(const std::unique_ptr<Exchange>& with, const std::string& hello, const std::string& proof) const {
    const Step step = with->step(hello, false);
    return step.kind == Step::Kind::more ? with->step(proof, false) : step;
  }
};

TEST_F(ScramTest, the_messages_are_those_of_the_standard) {
  const auto login = exchange(credential("pencil"));
  EXPECT_EQ(login->step(first, false).token, "r=" + client_nonce + server_nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  const Step end = login->step(last, false);
  EXPECT_EQ(end.kind, Step::Kind::done);
  EXPECT_EQ(end.token, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  EXPECT_EQ(end.principal.user, "user");
}

TEST_F(ScramTest, an_unknown_user_fails_like_a_wrong_password) {
  const std::string stranger = "n,,n=other,r=" + client_nonce;
  const Step challenge = exchange(credential("pen"))->step(stranger, false);
  EXPECT_EQ(challenge.kind, Step::Kind::more);
  EXPECT_EQ(challenge.token, exchange(credential("pen"))->step(stranger, false).token);
  EXPECT_NE(challenge.token, exchange(credential("pen"))->step(stranger + ",tokenauth=true", false).token);
  const Step unknown = log_in(exchange(credential("pen")), stranger, last);
  const Step wrong = log_in(exchange(credential("pen")), first, last);
  EXPECT_EQ(unknown.kind, Step::Kind::failed);
  EXPECT_EQ(wrong.kind, Step::Kind::failed);
  EXPECT_EQ(unknown.token, wrong.token);
}

TEST_F(ScramTest, a_recorded_proof_is_useless_for_another_nonce_or_identity) {
  EXPECT_EQ(log_in(exchange(credential("pencil")), "n,,n=user,r=other", last).kind, Step::Kind::failed);
  EXPECT_EQ(log_in(exchange(credential("pencil")), "n,a=admin,n=user,r=" + client_nonce, last).kind,
            Step::Kind::failed);
}

TEST_F(ScramTest, a_replaced_password_works_until_its_time_is_over) {
  metadata::ScramCredential stored = credential("new");
  stored.former_keys = credential("pencil").keys;
  stored.former_until_ms = 1000;
  EXPECT_EQ(log_in(exchange(stored, 999), first, last).kind, Step::Kind::done);
  EXPECT_EQ(log_in(exchange(stored, 1001), first, last).kind, Step::Kind::failed);
}

}  // namespace
}  // namespace millrace::security
