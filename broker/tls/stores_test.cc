#include "broker/tls/stores.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/tls/keys_test_support.h"
#include "broker/tls/pem.h"

namespace millrace::tls {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::string with_line_ends(const std::string& text, std::string_view end) {
  std::string changed;
  for (const char each : text) each == '\n' ? changed.append(end) : changed.append(1, each);
  return changed;
}

struct StoresTest : testing::Test {
  const KeyPair root = test_authority("root");
  const KeyPair server = test_keys("server", root, {"broker.example", "10.0.0.1"});
};

TEST_F(StoresTest, a_keystore_is_the_same_however_people_have_saved_it) {
  const std::string clean = server.key + server.chain;
  for (const std::string& saved : {clean, "\xEF\xBB\xBF" + with_line_ends(clean, "\r\n"), with_line_ends(clean, " "),
                                   with_line_ends(clean, "\\n"), "Bag Attributes\n" + server.chain + server.key}) {
    EXPECT_EQ(read_keystore(saved).value(), server) << saved;
  }
}

TEST_F(StoresTest, a_chain_is_put_in_order_and_loses_unrelated_certificates) {
  const KeyPair middle = test_authority("middle", &root), leaf = test_keys("leaf", middle);
  EXPECT_EQ(read_keystore(middle.chain + server.chain + leaf.key + leaf.chain).value().chain,
            leaf.chain + middle.chain);
}

TEST_F(StoresTest, a_key_without_its_certificate_is_refused) {
  EXPECT_FALSE(read_keystore(server.key + root.chain));
  EXPECT_FALSE(read_keystore(server.chain));
  EXPECT_FALSE(read_keystore(server.key + server.chain.substr(0, 200)));
}

TEST_F(StoresTest, of_several_keys_that_of_the_server_counts) {
  EXPECT_EQ(read_keystore(root.key + root.chain + server.key + server.chain).value().key, server.key);
  EXPECT_EQ(read_keystore(server.key + server.chain + root.key + root.chain).value().key, server.key);
}

TEST_F(StoresTest, a_key_that_takes_long_to_decode_is_refused) {
  const auto der = [](char tag, const std::string& content) {
    return std::string{tag, '\x82', static_cast<char>(content.size() >> 8), static_cast<char>(content.size())} +
           content;
  };
  const std::string large = der('\x02', std::string(1000, '\x55')), small = "\x02\x01\x03";
  const std::string algorithm =
      der('\x30', "\x06\x07\x2a\x86\x48\xce\x38\x04\x01" + der('\x30', large + small + small));
  const PemBlock dsa{"PRIVATE KEY", der('\x30', std::string("\x02\x01\x00", 3) + algorithm + der('\x04', large))};
  const Result<KeyPair> read = read_keystore(server.key + server.chain + dsa.text());
  ASSERT_FALSE(read);
  EXPECT_THAT(read.error().context, HasSubstr("at most 4,096 bits"));
}

TEST_F(StoresTest, the_error_for_jks_says_how_to_convert_it) {
  EXPECT_THAT(read_keystore(std::string("\xFE\xED\xFE\xED\0\0\0\2", 8)).error().context, HasSubstr("keytool"));
}

TEST_F(StoresTest, a_truststore_keeps_no_key) {
  EXPECT_EQ(read_truststore(root.key + root.chain).value(), root.chain);
  EXPECT_FALSE(read_truststore(root.key));
}

TEST_F(StoresTest, a_certificate_tells_its_names) {
  const CertificateFacts facts = facts_of(server.chain).at(0);
  EXPECT_THAT(facts.subject, HasSubstr("CN=server"));
  EXPECT_THAT(facts.issuer, HasSubstr("CN=root"));
  EXPECT_THAT(facts.hosts, ElementsAre("broker.example", "10.0.0.1"));
}

TEST_F(StoresTest, a_chain_is_valid_only_between_its_dates_and_below_its_authority) {
  EXPECT_TRUE(check_dates(server.chain, kValidFromMs + 1000));
  EXPECT_FALSE(check_dates(server.chain, kValidUntilMs + 1000));
  EXPECT_FALSE(check_dates(server.chain, kValidFromMs - 1000));
  EXPECT_TRUE(check_issuer(server.chain, root.chain));
  EXPECT_FALSE(check_issuer(server.chain, test_authority("root").chain));
}

}  // namespace
}  // namespace millrace::tls
