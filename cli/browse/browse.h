#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "broker/base/result.h"
#include "broker/kafka_client/cluster.h"
#include "cli/browse/registry.h"

// Reads records for the console. Nothing is kept between calls, no group is joined and no topic is created.
//
// A query is an object of untrusted strings, in which "" means absent. The registry may be null. Calls block, and each
// needs a Cluster of its own. The context of an error is a complete sentence:
//   invalid_argument    the query is wrong, its cursor has expired, or the record cannot be shown
//   not_found           the topic, the partition or the record does not exist
//   permission_denied   the user may not read the topic
//   any other           the cluster is unavailable
//
//   row  = {topic, partition, offset, timestamp, aborted, key: part|null, value: part|null,
//           headers: [{name, value: part|null}], omittedHeaders?}
//   part = {format: json|text|hex|avro|protobuf|json-schema|short|int|long|float|double,
//           text, bytes, truncated, schemaId?, type?, problem?}
// A schemaId is a number, or the text of a GUID.
namespace millrace::browse {

// Returns one page: {records: [row], cursor, scannedRecords, scannedBytes, progress, notes: [sentence]}. A page may be
// short or empty; only a null cursor means the end. Texts have at most 2 KiB. The query has these members:
//   topic
//   order                    newest (the default), oldest or tail
//   partition                such as "0,2"; by default all
//   offset or time           the start, inclusive; the time is in milliseconds
//   cursor                   of the previous page; it replaces the start
//   limit                    1 to 100; by default 50
//   filter, match            see make_filter()
//   keyFormat, valueFormat   auto (the default), or another of kFormatNames
//   scope                    all, so that the filter `exact` reads all partitions. Otherwise the first page may have
//                            keySearch: {narrowed, note}; see key_partitions()
//   detail                   line: rows have no parts, but their record_line() as `line` if it has at most 32 KiB
Result<nlohmann::json> read_records(kafka_client::Cluster& cluster, Registry* registry, const nlohmann::json& query);

// Returns the row of {topic, partition, offset, keyFormat?, valueFormat?}, with texts of at most 256 KiB.
// With the `detail` complete they are not cut, and with the `detail` line the row has its line.
Result<nlohmann::json> read_record(kafka_client::Cluster& cluster, Registry* registry, const nlohmann::json& query);

// Returns the bytes of {topic, partition, offset, part: key|value}. A part that is null is not_found.
Result<std::string> read_raw(kafka_client::Cluster& cluster, const nlohmann::json& query);

// Describes the schema with which {topic, part: key|value} would be encoded: null if there is none, and otherwise
// {subject, version, format, types: [{name, example}]}. If there is no choice, the only name may be "".
Result<nlohmann::json> describe_encoding(Registry& registry, const nlohmann::json& query);

}  // namespace millrace::browse
