#include "cli/records/produce.h"

#include <array>

#include "broker/io/posix/input_stream.h"
#include "cli/base/line_reader.h"
#include "cli/session/meter.h"

namespace millrace::cli {

namespace {

class Production {
 public:
  Production(Session& session, const ProduceRequest& request)
      : session_(session),
        request_(request),
        meter_(session.world(), is_terminal(2) && (!request.file.empty() || !is_terminal(0))) {}

  ProduceOutcome run() {
    Status done = open();
    if (done) {
      done = copy();
      // What was read before a mistake or Ctrl-C is still written.
      if (!done && done.error().code == Errc::shutting_down) session_.finish();
      const Status flushed = producer_->flush();
      if (!flushed) done = flushed.error().code == Errc::shutting_down ? interrupted() : flushed;
    }
    const bool is_quiet = done || done.error().code == Errc::shutting_down;
    return {.records = producer_ ? producer_->acknowledged() : 0,
            .error = is_quiet ? std::nullopt : std::optional(done.error())};
  }

 private:
  // After a second Ctrl-C, while records were on their way.
  Error interrupted() const {
    return {Errc::timed_out, "interrupted; the brokers did not acknowledge the last " +
                                 std::to_string(producer_->unacknowledged()) + " records"};
  }

  Status open() {
    if (request_.file.empty()) {
      input_ = io::posix::InputStream::standard_input();
    } else {
      TRY_ASSIGN(input_, io::posix::InputStream::open(request_.file));
    }
    TRY_ASSIGN(producer_, kafka_client::Producer::open(session_.cluster(), request_.producer, session_.world().random));
    return ok();
  }

  Status copy() {
    std::vector<std::byte> piece(256 << 10);
    for (bool is_idle = false;;) {
      meter_.show(producer_->acknowledged());
      if (session_.is_interrupted()) return Error{Errc::shutting_down, ""};
      // Without input, first sends what there is, then waits.
      TRY_ASSIGN(const std::optional<size_t> got,
                 input_->read(piece, is_idle ? Duration(kInputPatience) : Duration::zero()));
      if (!got) {
        if (!is_idle) TRY(producer_->flush());
        is_idle = true;
        continue;
      }
      is_idle = false;
      if (*got == 0) break;
      lines_.add(BytesView(piece).first(*got));
      TRY(request_.is_one ? check_size() : add_lines());
    }
    lines_.end();
    if (!request_.is_one) return add_lines();
    TRY_ASSIGN(kafka_client::NewRecord record, request_.parse(lines_.take_rest()));
    record.number = 1;
    return producer_->add(record);
  }

  Status add_lines() {
    for (;;) {
      TRY_ASSIGN(const std::optional<std::string_view> line, lines_.next());
      if (!line) return ok();
      Result<kafka_client::NewRecord> record = request_.parse(*line);
      if (!record && record.error().code == Errc::shutting_down) return record.error();
      if (!record && request_.skips_blank && line->find_first_not_of(" \t\r") == std::string_view::npos) continue;
      if (!record) {
        return Error{Errc::invalid_argument, "line " + std::to_string(lines_.number()) + ": " + record.error().context};
      }
      record->number = lines_.number();
      TRY(producer_->add(*record));
    }
  }

  Status check_size() {
    if (lines_.size() <= LineReader::kLineBytesMax) return ok();
    return Error{Errc::message_too_large, "the input is larger than " +
                                              std::to_string(LineReader::kLineBytesMax >> 20) +
                                              " MiB, too large for one record"};
  }

  Session& session_;
  const ProduceRequest& request_;
  Meter meter_;
  std::unique_ptr<io::posix::InputStream> input_;
  std::unique_ptr<kafka_client::Producer> producer_;
  LineReader lines_;
};

}  // namespace

std::optional<protocol::Codec> codec_named(std::string_view name) {
  using protocol::Codec;
  for (const Codec codec : {Codec::none, Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd}) {
    if (protocol::name(codec) == name) return codec;
  }
  return std::nullopt;
}

ProduceOutcome produce(Session& session, const ProduceRequest& request) { return Production(session, request).run(); }

}  // namespace millrace::cli
