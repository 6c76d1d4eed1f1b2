#include "cli/records/record_printer.h"

namespace millrace::cli {

protocol::RecordView RecordPrinter::view_of(const kafka_client::ReadRecord& record) {
  headers_.clear();
  for (const protocol::RecordHeader& header : record.headers) {
    for (const std::optional<BytesView>& part : {std::optional(header.name), header.value}) {
      protocol::append_varlong(headers_, part ? std::ssize(*part) : -1);
      if (part) headers_.insert(headers_.end(), part->begin(), part->end());
    }
  }
  return {.key = record.key,
          .value = record.value,
          .header_count = static_cast<int32_t>(record.headers.size()),
          .headers = headers_};
}

Status RecordPrinter::check_failures(browse::Decoder& decoder, const kafka_client::ReadRecord& record,
                                     bool is_filtering) {
  for (const browse::Side side : {browse::Side::key, browse::Side::value}) {
    const std::optional<Error> failure = decoder.take_failure(side);
    if (!failure) continue;
    if (failure->code == Errc::shutting_down) return *failure;
    if (decoder.format_of(side) != browse::Format::automatic || (is_filtering && browse::is_outage(*failure))) {
      return Error{Errc::malformed, "cannot decode the " + browse::name_of(side) + " at offset " +
                                        std::to_string(record.offset.value()) + " of " + record.partition.topic + "-" +
                                        std::to_string(record.partition.index.value()) + ". " + failure->context};
    }
    if (failure->code != Errc::unsupported_version)
      notes_.add("Some " + browse::name_of(side) + "s are not decoded. " + failure->context);
  }
  while (warned_ < notes_.all().size()) warn_(notes_.all()[warned_++]);
  return ok();
}

Result<bool> RecordPrinter::append(std::string& out, const kafka_client::ReadRecord& record) {
  const std::string& topic = record.partition.topic;
  browse::Decoder& decoder = decoders_.try_emplace(topic, registry_, topic, options_.key, options_.value).first->second;
  const protocol::RecordView view = view_of(record);
  for (const browse::Filter& filter : options_.filters) {
    const bool passes = filter(view, decoder, notes_);
    TRY(check_failures(decoder, record, /*is_filtering=*/true));
    if (!passes) return false;
  }
  const size_t size = out.size();
  append_record(out, record.partition.index.value(), {record.offset.value(), record.timestamp, false, view}, decoder,
                options_.rules);
  const Status checked = check_failures(decoder, record, /*is_filtering=*/false);
  if (checked) return true;
  out.resize(size);
  return checked.error();
}

}  // namespace millrace::cli
