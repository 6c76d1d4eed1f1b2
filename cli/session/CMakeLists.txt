cli_library(session BUILT_IN app
  SRCS admin_verb.cc kube_target.cc meter.cc owners.cc position.cc recovery_client.cc registry_choice.cc session.cc
    settings.cc target.cc text_input.cc
  TESTS kube_target_test.cc operator_settings_test.cc text_input_test.cc text_test.cc
  DEPS base output broker/client_settings broker/schemas/client)
