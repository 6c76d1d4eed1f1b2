#include "broker/schemas/formats/avro/avro.h"
#include "broker/schemas/formats/avro/types.h"
#include "broker/schemas/formats/common/checker.h"
#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {
namespace {

// The rules of "Schema Resolution" in Avro's specification, with the verdicts of Java's SchemaCompatibility.
class AvroChecker final : public Checker {
 public:
  using Checker::Checker;

 private:
  using Kind = AvroType::Kind;

  static bool can_read(Kind reader, Kind writer) {
    const auto is_text = [](Kind kind) { return kind == Kind::bytes || kind == Kind::string; };
    return reader == writer || (writer >= Kind::int32 && writer < reader && reader <= Kind::float64) ||
           (is_text(reader) && is_text(writer));
  }

  static bool mean_the_same(const AvroType& a, const AvroType& b) {
    return a.logical_type == b.logical_type &&
           (a.logical_type != "decimal" || (a.scale == b.scale && a.precision >= b.precision));
  }

  static std::string described(const AvroType& type) {
    return std::string(avro_keyword(type.kind)) + (type.is_named() ? " " + excerpt(type.name) : "");
  }

  static std::string meaning(const AvroType& type) {
    if (type.logical_type != "decimal") return type.logical_type.empty() ? "absent" : type.logical_type;
    return "decimal(" + std::to_string(type.precision) + ", " + std::to_string(type.scale) + ")";
  }

  void examine(const Pair& pair) override {
    const auto& reader = *static_cast<const AvroType*>(pair.reader);
    const auto& writer = *static_cast<const AvroType*>(pair.writer);
    if (writer.kind == Kind::choice) {
      for (size_t i = 0; i < writer.children.size() && spend(1); ++i) check_branch(reader, *writer.children[i], i);
      return;
    }
    if (reader.kind == Kind::choice) return check_branch(reader, writer, 0);
    if (!can_read(reader.kind, writer.kind)) {
      if (refuse())
        report("", contrast("the type", described(reader), described(writer)),
               "Keep the old type, and add a field with a default for the new one.");
      return;
    }
    if (!names_match(reader, writer) && refuse()) {
      report("", contrast("the type's name", reader.name, writer.name),
             by_direction("Keep the name, or add " + in_quotes(writer.name) + " to the type's aliases.",
                          "Keep the name."));
    }
    if (reader.size != writer.size && refuse())
      report("", contrast("the size", std::to_string(reader.size), std::to_string(writer.size)), "Keep the size.");
    if (spend(steps_for(reader.logical_type)) && !mean_the_same(reader, writer) && warn())
      report("", contrast("the logical type", meaning(reader), meaning(writer)),
             "Values are not converted, so use a new field if their meaning changes.");
    if (reader.kind == Kind::record) check_fields(reader, writer);
    if (reader.kind == Kind::enumeration) check_symbols(reader, writer);
    if (!reader.children.empty()) require_type(*reader.children[0], *writer.children[0], "[]");
  }

  void require_type(const AvroType& reader, const AvroType& writer, std::string_view step) {
    if (&reader == &writer) return;
    if (reader.is_primitive() && reader.kind == writer.kind && spend(steps_for(reader.logical_type)) &&
        mean_the_same(reader, writer))
      return;
    require({&reader, &writer}, step);
  }

  bool names_match(const AvroType& reader, const AvroType& writer) {
    spend((reader.name.size() + writer.name.size()) / 32 + reader.aliases.size());
    if (avro_simple_name(reader.name) == avro_simple_name(writer.name)) return true;
    for (const std::string& alias : reader.aliases) {
      if (alias == writer.name) return true;
    }
    return false;
  }

  // `writer` is not a union. The search begins at its own position, where its counterpart usually is.
  void check_branch(const AvroType& reader, const AvroType& writer, size_t position) {
    const bool is_union = reader.kind == Kind::choice;
    const size_t count = is_union ? reader.children.size() : 1;
    const AvroType* best = nullptr;
    for (size_t i = 0; i < count && spend(1); ++i) {
      const AvroType& branch = is_union ? *reader.children[(position + i) % count] : reader;
      if (!can_read(branch.kind, writer.kind) || !names_match(branch, writer)) continue;
      best = &branch;
      if (branch.is_primitive() ? branch.kind == writer.kind : holds({&branch, &writer})) break;
    }
    if (best != nullptr) {
      const bool is_nullable =
          count == 2 && (reader.children[0]->kind == Kind::null || reader.children[1]->kind == Kind::null);
      return require_type(*best, writer, count == 1 || is_nullable ? "" : avro_simple_name(best->name));
    }
    if (!refuse()) return;
    report("", the_writer() + " allows " + described(writer) + " here, which " + the_reader() + " cannot read.",
           by_direction("Keep that type as a branch of a union.", "Leave that type out, or add a field for it."));
  }

  // Looks for names in ascending order, so that all searches together pass over the writer's members once.
  bool advance_to(const std::string& name, const AvroType& type, size_t& rank) {
    for (; rank < type.by_name.size(); ++rank) {
      const int order = type.member_name(type.by_name[rank]).compare(name);
      if (order >= 0) return order == 0;
      spend(steps_for(name));
    }
    return false;
  }

  void check_symbols(const AvroType& reader, const AvroType& writer) {
    if (reader.default_symbol && spend(steps_for(*reader.default_symbol)) && reader.index_of(*reader.default_symbol))
      return;
    size_t rank = 0;
    for (const uint32_t index : writer.by_name) {
      const std::string& symbol = writer.symbols[index];
      if (!spend(steps_for(symbol))) return;
      if (advance_to(symbol, reader, rank)) {
        ++rank;
      } else if (refuse()) {
        report("", the_reader() + " lacks the symbol " + in_quotes(symbol) + ", and its enum has no default.",
               by_direction("Keep the symbol, or give the enum a default.",
                            "Leave the symbol out until the versions in use give the enum a default."));
      }
    }
  }

  void check_fields(const AvroType& reader, const AvroType& writer) {
    size_t rank = 0;
    for (const uint32_t index : reader.by_name) {
      const AvroField& field = reader.fields[index];
      if (!spend(steps_for(field.name))) return;
      const AvroField* written =
          advance_to(field.name, writer, rank) ? &writer.fields[writer.by_name[rank++]] : nullptr;
      if (!field.aliases.empty()) written = with_aliases(field, writer, written);
      if (written != nullptr) {
        require_type(*field.type, *written->type, field.name);
      } else if (field.default_json.empty() && refuse()) {
        report(field.name,
               "the field " + in_quotes(field.name) + " has no default in " + the_reader() + ", and " + the_writer() +
                   " lacks it.",
               by_direction("Give the field a default, or an alias if it was renamed.",
                            "Keep the field until the versions in use give it a default."));
      }
    }
  }

  const AvroField* with_aliases(const AvroField& field, const AvroType& writer, const AvroField* written) {
    for (const std::string& alias : field.aliases) {
      spend(4 * steps_for(alias));
      const std::optional<uint32_t> index = writer.index_of(alias);
      if (!index || alias == field.name) continue;
      if (written == nullptr) {
        written = &writer.fields[*index];
      } else if (refuse()) {
        report(field.name,
               "the field matches both " + in_quotes(written->name) + " and " + in_quotes(alias) + " of " +
                   the_writer() + ".",
               by_direction("Remove the alias.", "Keep only one of these fields."));
      }
    }
    return written;
  }
};

}  // namespace

Result<std::vector<Finding>> compare_avro(const Schema& reader, const Schema& writer, const Comparison& how,
                                          int64_t& steps_left) {
  const AvroType& root = avro_root(reader);
  return AvroChecker(how, steps_left).run({&root, &avro_root(writer)}, avro_simple_name(root.label()));
}

}  // namespace millrace::schemas
