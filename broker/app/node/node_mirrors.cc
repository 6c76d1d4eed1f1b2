#include "broker/app/node/node_mirrors.h"

#include "broker/client_settings/registry_settings.h"
#include "broker/client_settings/secret_cache.h"
#include "broker/client_settings/source_logins.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/properties/process_config.h"
#include "broker/schemas/importer/importer.h"

namespace millrace::app {
namespace {

class ThreadedImport final : public mirror::SchemaImport {
 public:
  ThreadedImport(client_settings::FetchThreads& threads, std::shared_ptr<schemas::Importer> importer)
      : threads_(threads), importer_(std::move(importer)) {}
  ~ThreadedImport() override { importer_->cancel(); }

  void begin_pass(bool is_thorough, std::function<void(Status)> done) override {
    const Status started = threads_.start([importer = importer_, is_thorough, done](const http::StopSignal& stop) {
      done(importer->run_pass(stop, is_thorough));
    });
    if (!started) done(Error{Errc::io, "no thread can be started"});
  }

 private:
  client_settings::FetchThreads& threads_;
  const std::shared_ptr<schemas::Importer> importer_;
};

}  // namespace

NodeMirrors::NodeMirrors(const NodeConfig& config, io::FileSystem& fs, Clock& clock)
    : logins_(std::make_unique<client_settings::SourceLogins>(
          client_settings::Process{.fs = &fs, .clock = &clock},
          config_string(config.values, properties::kMirrorTokenDirectory))),
      imports_(std::make_unique<client_settings::FetchThreads>()),
      fs_(fs),
      clock_(clock),
      schema_bytes_max_(static_cast<size_t>(config_int(config.values, metadata::kSchemasBytesMax))) {}

NodeMirrors::~NodeMirrors() { stop(); }

Status NodeMirrors::use_settings(const ConfigValues& settings, bool is_tenant,
                                 kafka_client::Transport& transport) const {
  return logins_->use_settings(settings, is_tenant, transport);
}

Result<std::unique_ptr<mirror::SchemaImport>> NodeMirrors::open_schema_import(
    schemas::Registry& registry, const mirror::SchemaSource& source) const {
  schemas::Importer::Options options{source.mirror, source.context, {.url = source.url}, schema_bytes_max_};
  for (const auto& [name, value] : source.settings) {
    if (!name.starts_with(client_settings::kRegistryPrefix)) continue;
    if (name.ends_with(".location"))
      return Error{Errc::invalid_config, name + ": a mirror cannot use the files of the brokers"};
    options.source.settings[name] = value;
  }
  TRY(schema_client::over_http(fs_, options.source));
  return std::unique_ptr<mirror::SchemaImport>(std::make_unique<ThreadedImport>(
      *imports_, std::make_shared<schemas::Importer>(registry, fs_, clock_, std::move(options))));
}

void NodeMirrors::stop() {
  logins_->stop();
  imports_->stop();
}

}  // namespace millrace::app
