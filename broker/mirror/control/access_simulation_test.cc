// Simulates a move with --acls of a cluster that two teams share, twice: with and without the team `a`. Nothing that
// this team does within its limits may change the access to the other team's topics.
#include <algorithm>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "broker/metadata/controller/cluster_test_support.h"
#include "broker/metadata/controller/mirror_decisions.h"
#include "broker/metadata/image/recovery.h"
#include "broker/metadata/image/trash_size.h"
#include "broker/mirror/control/control_test_support.h"

namespace millrace::mirror {
namespace {

constexpr size_t kCapacity = 300;  // of the mirror, so small that a short run can use it up
constexpr size_t kAclsOfTeamMax = 12;

template <class Acls>
bool may_read(const Acls& acls, const std::string& user, const std::string& topic) {
  bool is_allowed = false;
  for (const Acl& acl : acls) {
    if (!covers(acl, topic) || (acl.principal != user && acl.principal != "Group:staff")) continue;
    if (!acl.allows) return false;
    is_allowed = true;
  }
  return is_allowed;
}

// A source, and the controller of the cluster that copies it.
class Move {
 public:
  Move(const Context& context, SettingsStore& settings) : watch_(context, settings, "m") {
    cluster_.set_level(metadata::kMirrorsLevel);
    apply(metadata::MirrorRecord{"m", std::make_shared<const Mirror>(Mirror{.name = "m", .source_cluster = "old"})});
    copy("first");
  }

  std::set<Acl> at_source;

  void copy(const std::string& topic) {
    if (image().find_topic(topic) != nullptr) return;
    watch_.coming_copies = {{topic, Uuid()}};
    follow();
    watch_.coming_copies.clear();
    create(topic);
    put({.id = image().find_topic(topic)->id, .name = topic, .mirror = "m"});
  }
  void create(const std::string& topic) {
    if (image().find_topic(topic) == nullptr) apply(metadata::TopicRecord{cluster_.uuid(), topic});
  }
  void promote(const std::string& topic) {
    if (is_copy(topic))
      put({.id = image().find_topic(topic)->id, .name = topic, .mirror = "m", .stage = Stage::promoted});
  }
  void remove(const std::string& topic) {
    if (image().find_topic(topic) == nullptr) return;
    metadata::TrashedTopic deleted{.id = image().find_topic(topic)->id, .name = topic};
    if (is_copy(topic)) deleted.config[std::string(metadata::kDeletedCopyOf)] = "old";
    if (!is_copy(topic)) deleted_own_.insert(topic);
    trash_.emplace(topic, deleted.id);
    apply(metadata::RemoveTopicRecord{.id = deleted.id});
    apply(metadata::TrashRecord{deleted.id, deleted});
  }
  void purge(const std::string& topic) {
    while (const auto deleted = trash_.extract(topic)) apply(metadata::TrashRecord{deleted.mapped(), std::nullopt});
  }
  void delete_here(const Acl& acl) {
    if (std::ranges::count(here(), acl) == 1) apply(metadata::AclRecord{acl, false});
  }
  void follow() {
    AccessHere access = access_here(watch_, spec_, image(), *find_mirror(image(), "m"));
    access.room = access.capacity = kCapacity;
    const AclChoice choice = choose_acls(spec_, {{at_source.begin(), at_source.end()}}, access);
    ASSERT_TRUE(cluster_(metadata::ChangeMirrors{metadata::FollowAcls{"m", choice.created, choice.kept}}));
  }

  bool has(const std::string& topic) const { return image().find_topic(topic) != nullptr; }
  bool is_copy(const std::string& topic) const {
    return has(topic) && mirror_role(image(), image().find_topic(topic)->id) == metadata::MirrorRole::copy;
  }
  bool is_of_mirror(const std::string& topic) const {
    return has(topic) && find_mirrored(image(), image().find_topic(topic)->id) != nullptr;
  }
  bool is_in_trash(const std::string& topic) const { return trash_.contains(topic); }
  bool was_in_trash(const std::string& topic) const { return deleted_own_.contains(topic); }
  std::vector<Acl> here() const {
    std::vector<Acl> acls;
    if (!image().acls) return acls;
    for (const auto& each : image().acls->all) acls.push_back(each.first);
    return acls;
  }

 private:
  const metadata::ClusterImage& image() const { return cluster_.image(); }
  void apply(const metadata::MetadataRecord& record) { cluster_.state.apply(image().applied.next(), record); }
  void put(const MirroredTopic& entry) {
    apply(metadata::MirroredTopicRecord{entry.id, std::make_shared<const MirroredTopic>(entry)});
  }

  const Spec spec_ = Spec::parse({{"bootstrap.servers", "old:9092"}, {"topics.pattern", ".*"}}).value();
  metadata::TestCluster cluster_;
  Watch watch_;
  std::multimap<std::string, Uuid> trash_;
  Names deleted_own_;
};

// Draws the steps of a team or of the administrators. Each run leaves some kinds of steps out, so that others add up.
class Actor {
 public:
  using Step = std::function<void(Move&)>;

  Actor(std::string prefix, bool has_new_names, uint32_t seed)
      : prefix_(std::move(prefix)), has_new_names_(has_new_names), random_(seed) {}

  Step next() {
    constexpr uint32_t kMakingOwnTopics = 0b110;
    if (steps_++ % 40 == 0) kinds_ = (random_() & ~(pick(2) == 0 ? 0U : kMakingOwnTopics)) | 1U << pick(kKinds);
    size_t kind = pick(kKinds);
    while ((kinds_ >> kind & 1U) == 0) kind = pick(kKinds);
    if (prefix_.empty()) return toggle({.name = "*", .principal = of({"User:ops", "Group:staff", "User:b.0"})});
    const std::string topic = prefix_ + std::to_string(pick(3));
    const std::string user = "User:" + prefix_ + std::to_string(has_new_names_ && pick(4) == 0 ? ++names_ : pick(2));
    const Acl literal{.name = topic, .principal = user, .host = "*"};
    switch (kind) {
      case 0:
        return [=](Move& move) { move.copy(topic); };
      case 1:
        return [=, own = pick(2) == 0 ? topic : prefix_ + "own"](Move& move) { move.create(own); };
      case 2:
        return [=](Move& move) { move.promote(topic); };
      case 3:
        return [=, gone = pick(3) != 0 ? topic : prefix_ + "own"](Move& move) { move.remove(gone); };
      case 4:
        return [=, gone = pick(3) != 0 ? topic : prefix_ + "own"](Move& move) { move.purge(gone); };
      case 5:
        return delete_here(literal);
      case 6:
        return toggle(literal);
      case 7:
        return toggle({.is_prefix = true, .name = prefix_, .principal = user});
      default:
        return has_new_names_ ? replace_literals(user) : toggle(literal);
    }
  }

 private:
  static constexpr size_t kKinds = 10;

  size_t pick(size_t count) { return random_() % count; }
  std::string of(const std::vector<std::string>& names) { return names[pick(names.size())]; }

  Step toggle(Acl acl) {
    acl.host = "*";
    acl.allows = pick(4) != 0;
    if (acls_.erase(acl) == 0 && acls_.size() < kAclsOfTeamMax) acls_.insert(acl);
    return publish();
  }
  // A team can do that by declaring the permission in a KafkaUser, and removing it again.
  Step delete_here(Acl acl) {
    if (!acls_.empty() && pick(2) == 0) acl = *std::next(acls_.begin(), static_cast<ptrdiff_t>(pick(acls_.size())));
    // Whether the administrators' wildcard has a part to delete does depend on other teams.
    return [=](Move& move) {
      if (acl.allows && acl.principal != "User:b.0") move.delete_here(acl);
    };
  }
  Step replace_literals(const std::string& user) {
    const bool allows = pick(4) != 0, keeps_prefixes = pick(4) != 0;
    std::erase_if(acls_, [&](const Acl& acl) { return !acl.is_prefix || !keeps_prefixes; });
    if (pick(3) == 0 && acls_.size() < kAclsOfTeamMax)
      acls_.insert({.is_prefix = true, .name = prefix_, .principal = user, .host = "*", .allows = allows});
    while (acls_.size() < kAclsOfTeamMax - 2)
      acls_.insert({.name = prefix_ + std::to_string(++names_), .principal = user, .host = "*", .allows = allows});
    return publish();
  }
  Step publish() {
    return [before = std::exchange(published_, acls_), now = acls_](Move& move) {
      for (const Acl& acl : before) move.at_source.erase(acl);
      move.at_source.insert(now.begin(), now.end());
    };
  }

  const std::string prefix_;
  const bool has_new_names_;
  std::mt19937 random_;
  uint64_t kinds_ = 0, steps_ = 0;
  size_t names_ = 10;
  std::set<Acl> acls_, published_;
};

void check(const Move& with, const Move& without) {
  const std::vector<Acl> acls = with.here(), expected = without.here();
  // Only the names of topics and of the source's ACLs may take room, or a team could fill it over time.
  for (const Acl& acl : acls) {
    const bool is_at_source = std::ranges::count(with.at_source, acl.name, &Acl::name) > 0;
    ASSERT_TRUE(is_at_source || with.has(acl.name) || with.is_in_trash(acl.name) || is_pattern(acl)) << acl.to_string();
  }
  for (const std::string user : {"User:ops", "User:a.0", "User:a.1", "User:b.0", "User:b.1"}) {
    ASSERT_FALSE(with.has("private") && may_read(acls, user, "private")) << user;
    for (const std::string topic : {"first", "a.0", "a.1", "a.2", "b.0", "b.1", "b.2"}) {
      const bool reads = may_read(acls, user, topic);
      ASSERT_FALSE(with.is_copy(topic) && reads && !may_read(with.at_source, user, topic)) << user << " on " << topic;
      // A copy gets no narrowed permission while the trash has a topic with its name.
      if (!without.is_of_mirror(topic) || (!reads && without.was_in_trash(topic))) continue;
      ASSERT_EQ(reads, may_read(expected, user, topic)) << user << " on " << topic;
    }
  }
}

using AccessSimulation = ControlTest;

// The option --gtest_random_seed=N, with N above 0, tries 1,000 other seeds.
TEST_F(AccessSimulation, a_team_changes_no_access_to_the_topics_of_another_and_gets_none_that_the_source_denies) {
  const uint32_t first = 1000 * static_cast<uint32_t>(GTEST_FLAG_GET(random_seed));
  for (uint32_t seed = first + 1; seed <= first + (first == 0 ? 25 : 1000); ++seed) {
    Move with(context_, settings_), without(context_, settings_);
    Actor a("a.", true, seed * 3), b("b.", false, seed * 3 + 1), administrators("", false, seed * 3 + 2);
    for (Move* const move : {&with, &without}) {
      if (seed % 2 == 0) move->create("private");
    }
    for (int round = 0; round < 80; ++round) {
      for (uint32_t steps = 0; steps <= seed % 3; ++steps) a.next()(with);
      const Actor::Step step = (round % 4 == 0 ? administrators : b).next();
      for (Move* const move : {&with, &without}) {
        step(*move);
        move->follow();
      }
      ASSERT_NO_FATAL_FAILURE(check(with, without)) << "seed " << seed << ", round " << round;
    }
  }
}

}  // namespace
}  // namespace millrace::mirror
