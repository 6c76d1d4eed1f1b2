#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/browse/batches.h"
#include "cli/browse/formats.h"
#include "cli/browse/notes.h"
#include "cli/browse/registry.h"

namespace millrace::browse {

inline constexpr size_t kSearchedBytesMax = size_t{4} << 20, kWholeBytesMax = size_t{16} << 20;  // of decoded text

inline const std::optional<BytesView>& bytes_of(const protocol::RecordView& record, Side side) {
  return side == Side::key ? record.key : record.value;
}

// A key, a value or the value of a header, for people.
struct Part {
  std::string_view format;
  std::string text{};  // valid UTF-8
  size_t bytes = 0;    // in the record
  bool is_truncated = false;
  std::optional<SchemaId> schema{};
  std::string type{};     // see Schema::type_of()
  std::string problem{};  // a sentence, or ""
};

// Shows bytes without a schema, in a text of at most `bytes_max`.
Part plain_part(std::string_view bytes, Format format, size_t bytes_max);

// Converts the text of a key, as a user enters it, to the key's bytes. It uses no schema.
std::string plain_key(const std::string& text, Format format);

// A number, or data with a schema. It is valid until the next call of its decoder.
struct Decoded {
  std::string_view format;
  std::string_view json;
  bool is_cut = false;
  std::optional<Framed> frame{};  // A number has neither a frame nor a schema.
  std::shared_ptr<const Schema> schema{};

  std::string type() const { return frame ? schema->type_of(frame->payload) : ""; }
};

// Decodes the keys and values of one topic, for one thread. The context of an error is a sentence.
class Decoder {
 public:
  // The registry may be null.
  Decoder(Registry* registry, const std::string& topic, Format key, Format value)
      : registry_(registry),
        topic_(topic),
        sides_{{{key, subject_of(topic, Side::key)}, {value, subject_of(topic, Side::value)}}} {}

  const std::string& topic() const { return topic_; }
  bool has_met_schema() const { return has_met_schema_; }
  Format format_of(Side side) const { return sides_[static_cast<size_t>(side)].format; }

  // For programs: complete JSON on one line. Returns nothing for null, for plain bytes, and after a failure.
  std::optional<Decoded> whole(const protocol::RecordView& record, Side side);
  // For people: it also guesses integers, and JSON whose schema is unknown. Returns nothing for null and plain bytes.
  Result<std::optional<Decoded>> interpret(const protocol::RecordView& record, Side side, size_t bytes_max);
  // These three return nothing for null.
  std::optional<Part> show(const protocol::RecordView& record, Side side, size_t bytes_max);
  // What filters see: the result of interpret(), and otherwise the bytes in the place of the JSON.
  std::optional<Decoded> examine(const protocol::RecordView& record, Side side, Notes& notes);
  std::optional<std::string_view> searchable(const protocol::RecordView& record, Side side, Notes& notes) {
    const std::optional<Decoded> seen = examine(record, side, notes);
    return seen ? std::optional(seen->json) : std::nullopt;
  }

  // Returns and forgets why whole() or a filter has last fallen back to the bytes.
  std::optional<Error> take_failure(Side side) { return std::exchange(state_of(side).failure, std::nullopt); }

 private:
  struct State {
    Format format;
    std::string subject;
    SchemaId last_id{};
    std::shared_ptr<const Schema> last_schema{};
    std::optional<Error> failure{};
  };

  State& state_of(Side side) { return sides_[static_cast<size_t>(side)]; }
  std::optional<Framed> find_frame(const protocol::RecordView& record, Side side) const;
  Result<std::optional<Decoded>> decode(const protocol::RecordView& record, Side side, size_t bytes_max);
  Result<std::optional<Decoded>> with_schema(std::shared_ptr<const Schema> schema, const Framed& framed,
                                             size_t bytes_max);
  Result<std::optional<Decoded>> as_number(std::string_view bytes, Format format);

  Registry* const registry_;
  const std::string topic_;
  std::array<State, 2> sides_;
  std::string json_;
  bool has_met_schema_ = false;
};

}  // namespace millrace::browse
