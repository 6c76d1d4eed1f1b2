find_package(nlohmann_json REQUIRED)
broker_library(security COLD
  SRCS
    audit.cc audit_topic.cc failed_logins.cc file_watch.cc http_logins.cc jaas.cc jwt.cc key_source.cc letter_case.cc
    oauth.cc plain.cc principal_rules.cc scram.cc security_config.cc settings.cc signing_keys.cc web_page.cc
  HOT
    access.cc acl_index.cc guard.cc security.cc session.cc
  TESTS
    acl_index_test.cc audit_test.cc audit_topic_test.cc jaas_test.cc principal_rules_test.cc scram_test.cc
    settings_test.cc web_page_test.cc
  APART
    security_config.cc
  DEPS http metadata server
  TEST_DEPS io/sim
  LIBS nlohmann_json::nlohmann_json millrace_re2)

# With libFuzzer it takes its sources one by one, because the library needs the whole server.
file(GLOB seeds ${CMAKE_SOURCE_DIR}/tests/data/login_fuzz/*)
if(MILLRACE_FUZZ)
  millrace_fuzzer(login_fuzz SRCS login_fuzz.cc jaas.cc jwt.cc letter_case.cc plain.cc principal_rules.cc scram.cc
    LIBS broker_tls nlohmann_json::nlohmann_json millrace_re2 SEEDS ${seeds})
else()
  millrace_fuzzer(login_fuzz SRCS login_fuzz.cc LIBS broker_security SEEDS ${seeds})
endif()
