#include "cli/browse/browse.h"

#include "cli/browse/key_partitions.h"
#include "cli/browse/lanes.h"
#include "cli/browse/scan.h"

namespace millrace::browse {
namespace {

constexpr size_t kSingleLineBytesMax = size_t{24} << 20;
constexpr Duration kIdleTailWait = std::chrono::milliseconds(300);

nlohmann::json answer_of(const std::string& topic, const Page& page, const Cursor& cursor, const Notes& notes) {
  nlohmann::json rows = nlohmann::json::array();
  for (const Row& row : page.rows) rows.push_back(json_of(topic, row));
  const int64_t left = cursor.order == Order::tail ? 0 : cursor.offsets_left();
  return {{"records", std::move(rows)},
          {"cursor", cursor.lanes.empty() ? nlohmann::json() : nlohmann::json(cursor.to_string())},
          {"scannedRecords", page.scanned_records},
          {"scannedBytes", page.scanned_bytes},
          {"progress",
           left == 0 ? 1.0 : 1.0 - static_cast<double>(left) / static_cast<double>(std::max(left, cursor.span))},
          {"notes", notes.all()}};
}

// Calls `use` with the one record that the query names.
Status with_record(kafka_client::Cluster& cluster, const Query& query, const std::function<void(const Record&)>& use) {
  if (query.partitions.size() != 1 || query.offset == kAbsent) {
    return Error{Errc::invalid_argument, "Name one partition and an offset."};
  }
  const int32_t partition = *query.partitions.begin();
  const std::string place = "offset " + std::to_string(query.offset) + " of partition " + std::to_string(partition);
  const Error missing{Errc::not_found, "There is no record at " + place + "."};
  TRY_ASSIGN(TopicSource source, TopicSource::open(cluster, query.topic));
  TRY(source.check_exists(partition));
  source.learn_bounds({partition});
  if (source.has_failed(partition)) return source.failure();
  if (query.offset < source.bounds(partition).begin || query.offset >= source.bounds(partition).end) return missing;
  for (int32_t attempt = 0; attempt < kSilencesMax; ++attempt) {
    TRY_ASSIGN(const auto answers, source.fetch({{.partition = partition, .offset = query.offset, .bytes_max = 1}}));
    if (source.has_failed(partition)) return source.failure();
    if (answers.empty()) continue;
    const std::vector<Batch> batches = batches_of(answers.at(partition), query.offset);
    if (batches.empty()) continue;
    if (batches.front().begin > query.offset) return missing;
    BatchReader reader;
    if (const Status opened = reader.open(batches.front()); !opened) {
      return Error{Errc::invalid_argument,
                   sentence("The record at " + place + " cannot be shown", opened.error().context)};
    }
    const bool is_missing = reader.read(/*is_backward=*/false, [&](const Record& record) {
      if (record.offset == query.offset) use(record);
      return record.offset != query.offset;
    });
    return is_missing ? missing : ok();
  }
  return Error{Errc::timed_out, "The leader sends no record for " + place + "."};
}

}  // namespace

Result<nlohmann::json> read_records(kafka_client::Cluster& cluster, Registry* registry, const nlohmann::json& query) {
  TRY_ASSIGN(Query parsed, Query::parse(query));
  TRY_ASSIGN(TopicSource source, TopicSource::open(cluster, parsed.topic));
  KeyPartitions of_key;
  if (!parsed.exact_key.empty()) {
    of_key = key_partitions(source, registry, parsed.topic, parsed.key_format, parsed.exact_key);
    parsed.partitions = of_key.partitions;
  }
  TRY_ASSIGN(Cursor cursor, cursor_for(parsed, source));
  Notes notes;
  place_lanes(cursor, source, notes);
  if (cursor.order == Order::tail && parsed.cursor) {
    if (cursor.offsets_left() == 0 && cluster.transport().waiter->wait(kIdleTailWait, [] { return false; })) {
      place_lanes(cursor, source, notes);
    }
    catch_up(cursor, parsed, notes);
  }
  TRY_ASSIGN(const Page page, scan(source, registry, parsed, cursor, notes));
  if (source.failure_count() == cursor.lanes.size() && page.scanned_bytes == 0) return source.failure();
  if (source.failure_count() > 0) notes.add(source.failure().context);
  if (cursor.order == Order::tail) {
    const bool is_late = std::ranges::any_of(
        cursor.lanes, [&](const Lane& lane) { return lane.low < lane.high && !source.has_failed(lane.partition); });
    cursor.late_calls = is_late ? std::min(cursor.late_calls + 1, kLateCallsMax) : 0;
  } else {
    std::erase_if(cursor.lanes, [](const Lane& lane) { return lane.is_placed && lane.low == lane.high; });
  }
  nlohmann::json answer = answer_of(parsed.topic, page, cursor, notes);
  if (source.failure_count() > 0) answer["problem"] = source.failure().context;  // This note is transient.
  if (!of_key.note.empty()) answer["keySearch"] = {{"narrowed", !of_key.partitions.empty()}, {"note", of_key.note}};
  return answer;
}

Result<nlohmann::json> read_record(kafka_client::Cluster& cluster, Registry* registry, const nlohmann::json& query) {
  TRY_ASSIGN(const Query parsed, Query::parse(query));
  Decoder decoder(registry, parsed.topic, parsed.key_format, parsed.value_format);
  Row row;
  TRY(with_record(cluster, parsed, [&](const Record& record) {
    const int32_t partition = *parsed.partitions.begin();
    row = parsed.detail == Detail::line
              ? make_line_row(partition, record, decoder, kSingleLineBytesMax)
              : make_row(partition, record, decoder, parsed.detail == Detail::complete ? kComplete : kInFull);
  }));
  if (parsed.detail == Detail::line && row.line.empty())
    return Error{Errc::invalid_argument,
                 "The record has more than 24 MiB as JSON. Read it with millrace records consume."};
  return json_of(parsed.topic, row);
}

Result<std::string> read_raw(kafka_client::Cluster& cluster, const nlohmann::json& query) {
  TRY_ASSIGN(const Query parsed, Query::parse(query));
  Result<std::string> raw =
      Error{Errc::not_found, parsed.part == Side::key ? "The record has no key." : "The record has no value."};
  TRY(with_record(cluster, parsed, [&](const Record& record) {
    if (const auto& bytes = bytes_of(record.view, parsed.part)) raw = std::string(as_text(*bytes));
  }));
  return raw;
}

Result<nlohmann::json> describe_encoding(Registry& registry, const nlohmann::json& query) {
  constexpr size_t kExampleBytesMax = size_t{16} << 10, kTypesMax = 100;
  TRY_ASSIGN(const Query parsed, Query::parse(query));
  const std::string subject = subject_of(parsed.topic, parsed.part);
  const Result<Registry::Version> latest = registry.version_of(subject, Registry::kLatest);
  if (!latest && is_absence(latest.error())) return nlohmann::json();
  TRY(latest);
  TRY_ASSIGN(const std::shared_ptr<const Schema> schema, registry.find({latest->id}, subject));
  std::vector<std::string> names = schema->types();
  names.resize(std::clamp<size_t>(names.size(), 1, kTypesMax));
  nlohmann::json types = nlohmann::json::array();
  for (const std::string& name : names) {
    std::string example;
    JsonWriter out(example, kExampleBytesMax);
    schema->write_example(name, out);
    types.push_back({{"name", name}, {"example", is_json(example) ? example : ""}});
  }
  return nlohmann::json{
      {"subject", subject}, {"version", latest->number}, {"format", schema->format()}, {"types", std::move(types)}};
}

}  // namespace millrace::browse
