cli_library(console BUILT_IN app
  SRCS accounts.cc actions.cc broker_page.cc broker_samples.cc connector_pages.cc console.cc kafka_pages.cc
    manifest_edits.cc operator_pages.cc paging.cc schema_pages.cc verbs_console.cc
  TESTS console_test.cc
  DEPS access browse cluster console/server groups mirrors objects records schemas topics)
