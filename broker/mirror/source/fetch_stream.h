#pragma once

#include <string>

#include "broker/base/strong_id.h"
#include "broker/kafka_client/async_connection.h"
#include "broker/protocol/messages/fetch.h"

namespace millrace::mirror {

// Reads one Fetch response while it arrives, so that its size does not affect the memory that is needed. It holds about
// kPartBytes, or one batch if that is larger. It runs one task at a time, and needs the connection for itself.
// Errors: those of AsyncConnection. The destructor closes the connection unless the response was read to its end.
class FetchStream {
 public:
  static constexpr size_t kPartBytes = 512 << 10;
  static constexpr size_t kBatchBytesMax = 100 << 20;  // Kafka's limit for a request

  struct Part {
    Bytes records;
    Offset end = kNoOffset;  // of the last batch; kNoOffset if `records` does not begin with a whole and valid one
  };

  FetchStream(kafka_client::AsyncConnection& connection, int16_t version)
      : connection_(connection), version_(version) {}
  ~FetchStream();
  FetchStream(const FetchStream&) = delete;
  FetchStream& operator=(const FetchStream&) = delete;

  // Sends a read_uncommitted request, and returns the fields of the response that precede its topics.
  io::Task<Result<protocol::FetchResponse>> open(const protocol::FetchRequest& request);

  // Skips the rest of the current partition. Returns false at the end of the response.
  io::Task<Result<bool>> next_partition();
  const std::string& topic() const { return topic_; }                                     // up to version 12
  const Uuid& topic_id() const { return topic_id_; }                                      // from version 13 on
  const protocol::FetchResponse::PartitionData& partition() const { return partition_; }  // without its records
  size_t records_left() const { return records_left_; }                                   // in bytes

  // The size of the partition's next batch, or 0 if no whole and valid one follows.
  size_t next_batch_bytes() const { return batch_bytes_at(0); }
  // Returns at least that batch. If there is none, it returns the first of the remaining bytes, and does not advance.
  io::Task<Result<Part>> next_part();

 private:
  struct Position {
    size_t topics_left = 0, partitions_left = 0;
    size_t answers_left = 0;  // for the partitions of the request
    bool is_in_topic = false, is_in_partition = false;
  };

  bool is_flexible() const { return version_ >= 12; }
  size_t left() const { return buffer_.size() + connection_.unread_bytes(); }
  size_t batch_bytes_at(size_t at) const;
  Bytes take(size_t bytes);
  io::Task<Status> fill(size_t bytes);
  size_t read_length(protocol::Reader& reader) const;
  void read_topic(protocol::Reader& reader);
  void read_partition(protocol::Reader& reader);
  void read_up_to_records(protocol::Reader& reader);
  Status consume(const protocol::Reader& reader);

  kafka_client::AsyncConnection& connection_;
  const int16_t version_;
  Bytes buffer_;  // received, and not decoded yet
  Position at_;
  size_t records_left_ = 0;
  bool has_ended_ = false;
  std::string topic_;
  Uuid topic_id_;
  protocol::FetchResponse::PartitionData partition_;
};

}  // namespace millrace::mirror
