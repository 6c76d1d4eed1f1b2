#pragma once

#include <string>
#include <vector>

#include "broker/app/config/kafka_environment.h"
#include "broker/io/file_system.h"

namespace millrace::app {

// Replaces the variables that the start scripts of container images read with those that name properties:
//
//   Apache Kafka, Confluent   KAFKA_SSL_*_FILENAME and KAFKA_SSL_*_CREDENTIALS, which name files in /etc/kafka/secrets
//   all                       the users of PLAIN in the JAAS file of KAFKA_OPTS
//   Bitnami                   KAFKA_CFG_*, KAFKA_KRAFT_CLUSTER_ID, users, certificates, and the data directory
//
// A variable that names the property itself has priority. Returns warnings about files that cannot be read.
std::vector<std::string> translate_image_variables(io::FileSystem& fs, Variables& variables);

}  // namespace millrace::app
