#include "broker/base/logger.h"

#include <chrono>
#include <cstdio>
#include <cstdlib>

#include <spdlog/fmt/fmt.h>
#include <unistd.h>

#include "broker/base/log_writer.h"
#include "broker/base/mutex.h"
#include "broker/base/printable.h"

namespace millrace {
namespace {

constexpr std::string_view kLevelNames[] = {"debug", "info", "warn", "error"};

std::atomic<LogFormat> g_format{LogFormat::text};
std::atomic<LogWriter*> g_standard_error{nullptr};  // set when the first line is logged
Mutex g_sink_mutex;                                 // locked last; only the sink is called under it
std::function<void(std::string_view)> g_sink GUARDED_BY(g_sink_mutex);

void append_json_text(std::string& out, std::string_view text) {
  constexpr std::string_view kEscaped = "\"\\\n\r\t", kLetters = "\"\\nrt";
  out += '"';
  while (!text.empty()) {
    const size_t size = character_bytes(text);
    const std::string_view character = text.substr(0, size == 0 ? 1 : size);
    if (const size_t known = kEscaped.find(character.front()); known != std::string_view::npos) {
      out += {'\\', kLetters[known]};
    } else if (size == 0) {
      out += "\\ufffd";
    } else if (is_control(character)) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned char>(character.back()));
    } else {
      out += character;
    }
    text.remove_prefix(character.size());
  }
  out += '"';
}

void append_value(std::string& out, const LogField::Value& value) {
  std::visit(
      [&](const auto& v) {
        if constexpr (std::is_same_v<std::decay_t<decltype(v)>, std::string_view>) {
          append_json_text(out, v);
        } else {
          out += fmt::format("{}", v);
        }
      },
      value);
}

std::string utc_now() {
  const auto now = std::chrono::system_clock::now();
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
  const time_t seconds = static_cast<time_t>(ms / 1000);
  tm parts{};
  gmtime_r(&seconds, &parts);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", parts.tm_year + 1900, parts.tm_mon + 1,
                     parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec, ms % 1000);
}

std::string format_line(LogLevel level, std::string_view component, std::string_view message,
                        std::initializer_list<LogField> fields) {
  const std::string_view level_name = kLevelNames[static_cast<size_t>(level)];
  std::string line;
  if (g_format.load(std::memory_order_relaxed) == LogFormat::json) {
    line = fmt::format(R"({{"time":"{}","level":"{}","component":"{}","message":)", utc_now(), level_name, component);
    append_json_text(line, message);
    for (const LogField& field : fields) {
      line += ',';
      append_json_text(line, field.name);
      line += ':';
      append_value(line, field.value);
    }
    line += '}';
  } else {
    line = fmt::format("{} {:<5} {}: {}", utc_now(), level_name, component, printable(message));
    for (const LogField& field : fields) {
      line += ' ';
      line += field.name;
      line += '=';
      append_value(line, field.value);
    }
  }
  return line;
}

}  // namespace

LogWriter& LogWriter::standard_error() {
  // Never destroyed, because threads may log until the process ends.
  static LogWriter* const writer = [] {
    auto* made = new LogWriter(STDERR_FILENO, [](uint64_t dropped) {
      return format_line(LogLevel::warn, "log", "dropped log lines, because nothing read standard error",
                         {{"lines", dropped}});
    });
    g_standard_error = made;
    std::atexit([] { standard_error().flush(); });
    return made;
  }();
  return *writer;
}

// Starts no thread, because the process may be ending in any state.
void LogWriter::say_last(std::string_view line) {
  if (LogWriter* const writer = g_standard_error) return writer->write_last(line);
  std::fprintf(stderr, "%.*s\n", static_cast<int>(line.size()), line.data());
}

std::atomic<LogLevel> Logger::level_{LogLevel::info};

void Logger::configure(LogLevel level, LogFormat format) {
  level_.store(level, std::memory_order_relaxed);
  g_format.store(format, std::memory_order_relaxed);
}

void Logger::redirect(std::function<void(std::string_view)> sink) {
  MutexLock lock(g_sink_mutex);
  g_sink = std::move(sink);
}

void Logger::emit(LogLevel level, std::string_view message, std::initializer_list<LogField> fields) const {
  const std::string line = format_line(level, component_, message, fields);
  {
    MutexLock lock(g_sink_mutex);
    if (g_sink) return g_sink(line);
  }
  LogWriter::standard_error().write(line);
}

void Logger::flush(std::chrono::milliseconds patience) { LogWriter::standard_error().flush(patience); }
void Logger::say_last(std::string_view line) { LogWriter::say_last(printable_lines(line)); }
uint64_t Logger::dropped_lines() { return LogWriter::standard_error().dropped_lines(); }

}  // namespace millrace
