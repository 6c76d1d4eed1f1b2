#include "broker/control/balancer_runner.h"

#include <algorithm>
#include <utility>

#include "broker/control/logger.h"
#include "broker/metadata/placement/balancer.h"

namespace millrace::control {

void BalancerRunner::run(std::weak_ptr<metadata::LocalController> controller) {
  loop_.post([this, controller = std::move(controller)] { assess(controller); });
}

void BalancerRunner::assess(const std::weak_ptr<metadata::LocalController>& controller) {
  const std::shared_ptr<metadata::LocalController> active = controller.lock();
  if (active == nullptr) return;
  active->survey(metadata::SurveyFor::balancer, [this, controller](Result<metadata::BalancerSurvey> survey) {
    loop_.post([this, controller, survey = std::move(survey)]() mutable {
      const TimePoint began = clock_.now();
      const std::shared_ptr<metadata::LocalController> still = controller.lock();
      if (still == nullptr) return;
      // The survey itself ran on the controller's thread, and its cost grows with the partitions.
      constexpr Duration kPauseForEachPartition = std::chrono::microseconds(200);
      const Duration after_survey =
          kPauseForEachPartition * (survey ? std::ssize(survey->survey.cluster.partitions) : 0);
      if (survey) {
        still->take_assessment(metadata::assess(*std::move(survey)), [](const Result<std::string>& plan) {
          if (plan && !plan->empty()) kLog.info("moving partitions to balance the brokers", {{"plan", *plan}});
        });
      }
      const Duration pause =
          std::clamp<Duration>(kPauseFactor * (clock_.now() - began) + after_survey, kPauseMin, kPauseMax);
      loop_.run_after(pause, [this, controller] { assess(controller); });
    });
  });
}

void BalancerRunner::preview(metadata::LocalController& controller, metadata::PreviewBalance request,
                             ControllerDone done) {
  if (previews_.fetch_add(1) >= kPreviewsMax) {
    --previews_;
    return done(Error{Errc::overloaded, "the controller is making other plans"});
  }
  controller.survey(
      metadata::SurveyFor::preview, [this, request, done = std::move(done)](Result<metadata::BalancerSurvey> survey) {
        loop_.post([this, request, done, survey = std::move(survey)]() mutable {
          Result<metadata::BalancePreview> result = survey ? metadata::preview(*std::move(survey), request)
                                                           : Result<metadata::BalancePreview>(survey.error());
          --previews_;
          if (!result) return done(std::move(result).error());
          done(ControllerAnswer(*std::move(result)));
        });
      });
}

}  // namespace millrace::control
