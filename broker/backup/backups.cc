#include "broker/backup/backups.h"

#include "broker/backup/admin.h"
#include "broker/backup/agent.h"
#include "broker/backup/downloader.h"
#include "broker/backup/earlier_backup_watch.h"
#include "broker/backup/hold.h"
#include "broker/backup/restorer.h"

namespace millrace::backup {

struct Backups::State {
  // Clients can use only some of the places, so that they cannot hold up the rounds.
  static constexpr size_t kCallsMax = 64, kCallsWithClientsMax = 16;

  explicit State(Context given) : context(std::move(given)) {}

  template <class T>
  void call(size_t calls_max, std::function<Task<Result<T>>()> start, std::function<void(Result<T>)> done) {
    uint64_t number = 0;
    Errc refusal = Errc::overloaded;
    {
      const MutexLock lock(mutex);
      if (is_stopped) refusal = Errc::shutting_down;
      if (!is_stopped && refusals.size() < calls_max)
        refusals[number = ++last_call] = [done] { done(Errc::shutting_down); };
    }
    if (number == 0) return done(refusal);
    context.uploads->post([this, number, start = std::move(start), done = std::move(done)] {
      tasks.add(answer<T>(number, start, done));
    });
  }

  template <class T>
  Task<Done> answer(uint64_t number, std::function<Task<Result<T>>()> start, std::function<void(Result<T>)> done) {
    Result<T> result = co_await start();
    if (take_call(number)) done(std::move(result));
    co_return {};
  }

  bool take_call(uint64_t number) {
    const MutexLock lock(mutex);
    return refusals.erase(number) != 0;
  }

  Task<Result<Bytes>> take_step(Step step, Bytes body) {
    if (step < Step::prepare || step > Step::activity) co_return Errc::unsupported_version;
    if (step == Step::activity) co_return encode_value(agent.activity());
    if (step == Step::download) {
      CO_TRY_ASSIGN(const Uuid id, decode_value<Uuid>(body.view()));
      co_return encode_value(downloader.poll(id));
    }
    if (step == Step::holds) {
      CO_TRY_ASSIGN(const Uuid id, decode_value<Uuid>(body.view()));
      const metadata::ImagePointer image = context.images->load();
      DownloadProgress progress;
      if (const metadata::Restore* const restore = find_restore(*image, id))
        progress.done = co_await find_overdue(context, *restore);
      co_return encode_value(progress);
    }
    CO_TRY_ASSIGN(RoundRequest request, decode_value<RoundRequest>(body.view()));
    CO_TRY_ASSIGN(const RoundResponse response, co_await agent.serve(step, std::move(request)));
    co_return encode_value(response);
  }

  Task<Done> drive(Uuid id) {
    while (context.is_controller()) {
      std::optional<Restorer> restorer;
      if (const metadata::ImagePointer image = context.images->load();
          const metadata::Restore* restore = find_restore(*image, id))
        restorer.emplace(context, *restore);
      if (!restorer) break;
      co_await restorer->run();
    }
    driven.erase(id);
    co_return {};
  }

  void maintain() {
    agent.drop_abandoned();
    admin.drop_abandoned();
    downloader.drop_finished();
    const metadata::ImagePointer image = context.images->load();
    for (const auto& each : recovery_of(*image).restores) {
      if (context.is_controller() && driven.insert(each.first).second) tasks.add(drive(each.first));
    }
    context.uploads->run_after(std::chrono::milliseconds(500), [this] { maintain(); });
  }

  const Context context;
  Mutex mutex;  // a leaf lock
  bool is_stopped GUARDED_BY(mutex) = false;
  uint64_t last_call GUARDED_BY(mutex) = 0;
  std::map<uint64_t, std::function<void()>> refusals GUARDED_BY(mutex);  // for the unanswered calls

  // Used on the loop of uploads.
  Agent agent{context};
  Downloader downloader{context};
  Scheduler scheduler{context};
  Admin admin{context, scheduler};
  std::set<Uuid> driven;  // restores
  io::TaskSet tasks;
};

Backups::Backups(Context context) : state_(std::make_unique<State>(std::move(context))) {}

Backups::~Backups() { stop(); }

void Backups::start() {
  state_->context.uploads->post([state = state_.get()] {
    state->tasks.add(state->scheduler.run());
    state->tasks.add(watch_earlier_backup(state->context));
    state->maintain();
  });
}

void Backups::stop() {
  std::map<uint64_t, std::function<void()>> refusals;
  {
    const MutexLock lock(state_->mutex);
    state_->is_stopped = true;
    refusals.swap(state_->refusals);
  }
  for (const auto& each : refusals) each.second();
}

void Backups::take_step(int8_t step, Bytes body, std::function<void(Result<Bytes>)> done) {
  state_->call<Bytes>(
      State::kCallsMax,
      [this, step, body = std::move(body)] { return state_->take_step(static_cast<Step>(step), body); },
      std::move(done));
}

void Backups::manage(Admin::Request request, std::function<void(Result<Admin::Response>)> done) {
  state_->call<Admin::Response>(
      State::kCallsWithClientsMax, [this, request = std::move(request)] { return state_->admin.serve(request); },
      std::move(done));
}

}  // namespace millrace::backup
