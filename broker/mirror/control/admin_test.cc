// The requests that change a mirror.
#include "broker/mirror/control/admin.h"

#include <memory>
#include <string>
#include <variant>

#include <gtest/gtest.h>

#include "broker/metadata/image/features.h"
#include "broker/mirror/control/control_test_support.h"

namespace millrace::mirror {
namespace {

using MirrorRequests = ControlTest;

TEST_F(MirrorRequests, a_kafkamirror_resumes_only_a_mirror_that_it_still_owns) {
  context_.change_metadata = [this](const metadata::ChangeMirrors& command, const auto& done) {
    const Mirror next = std::get<metadata::SetMirror>(command.change).next.value();
    record(metadata::MirrorRecord{next.name, std::make_shared<const Mirror>(next)});
    done(ok());
  };
  Admin admin(context_, settings_);
  const auto resume = [&](const std::string& owner, const std::string& sender) -> std::string {
    // It has no source, so its driver changes nothing.
    const Mirror paused{.name = "m", .owner = owner, .is_paused = true};
    record(metadata::MirrorRecord{"m", std::make_shared<const Mirror>(paused)});
    Request request;
    request.action = static_cast<int8_t>(protocol::MirrorAction::resume);
    request.name = "m";
    request.owner = sender;
    const Result<Response> response = run(admin.serve(request, ""));
    EXPECT_EQ(find_mirror(*context_.image(), "m")->is_paused, !response);
    if (response) return "resumed";
    return response.error().code == Errc::conflict ? "conflict" : response.error().to_string();
  };
  EXPECT_EQ(resume("", "shop/old"), "conflict");
  EXPECT_EQ(resume("bank/old", "shop/old"), "conflict");
  EXPECT_EQ(resume("shop/old", "shop/old"), "resumed");
  EXPECT_EQ(resume("shop/old", ""), "resumed") << "the command names no owner";
}

TEST_F(MirrorRequests, a_value_that_the_protocol_may_have_cut_is_refused) {
  record(metadata::FeatureRecord{std::string(metadata::kVersionFeature), metadata::kMirrorsLevel});
  Admin admin(context_, settings_);
  for (const bool is_setting : {false, true}) {
    Request request;
    request.action = static_cast<int8_t>(protocol::MirrorAction::put);
    request.name = "m";
    (is_setting ? request.settings : request.properties).push_back({"topics.names", std::string(INT16_MAX, 'x')});
    EXPECT_EQ(run(admin.serve(request, "")).error().context, "topics.names must be shorter than 32,767 bytes");
  }
}

}  // namespace
}  // namespace millrace::mirror
