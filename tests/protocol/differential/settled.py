"""The base of episodes about share groups and streams groups.

Their coordinators work in the background, so the number of epochs and the heartbeat that brings an assignment depend on time.
After each heartbeat the members therefore continue off the record until the group is stable. Descriptions show the result.
"""

from tests.support.batches import batch
from tests.support.harness import until

from .episode import TIMEOUT_MS, succeeded
from .groups import Offsets

FUTURE_EPOCH = 1000
EPOCHS = {"MemberEpoch", "GenerationIdOrMemberEpoch", "GroupEpoch", "AssignmentEpoch"}
TASKS = ("ActiveTasks", "StandbyTasks", "WarmupTasks")
PASSING = {"Assignment", *TASKS, "Status", "HeartbeatIntervalMs", "EndpointInformationEpoch", "PartitionsByUserEndpoint"}


def without_epochs(tree):
    """Turns each epoch that the broker has chosen into 1."""
    if isinstance(tree, list):
        return [without_epochs(item) for item in tree]
    if isinstance(tree, dict):
        return {name: 1 if name in EPOCHS and 0 < value < FUTURE_EPOCH else without_epochs(value) for name, value in tree.items()}
    return tree


class SettledGroup(Offsets):
    """Subclasses have `kind`, `heartbeat()`, `leave()` and `is_settled(description)`."""

    def steps(self):
        self.name, self.members = self.prefix + "group", {}  # the fields of each member's next heartbeat
        partitions = [{"Index": index, "Records": batch([b"x"] * 5)} for index in (0, 1)]
        self.ask("Produce", 9, Acks=-1, TimeoutMs=TIMEOUT_MS, TopicData=[{"Name": name, "PartitionData": partitions} for name in self.topics])
        return {**{step: weight / 8 for step, weight in super().steps().items()},
                self.heartbeat: 6, self.leave: 4, self.describe: 5, self.list_groups: 1, self.delete_groups: 1}

    def record(self, api, version, fields, response):
        shown = {name: value for name, value in response.items() if name not in PASSING} if response else None
        super().record(api, version, without_epochs(fields), without_epochs(shown))
        return response

    def send(self, member, fields):
        epoch = self.mostly(self.members.get(member, {}).get("MemberEpoch", 0), 0, FUTURE_EPOCH)
        request = {"GroupId": self.name, "MemberId": member, "MemberEpoch": epoch, **fields}
        if succeeded(response := self.ask(f"{self.kind}GroupHeartbeat", **request)):
            self.follow(request["MemberId"], response)
            until(self.settle, lambda: f"the group at {self.bootstrap} settles after {request}: {self.description()}", 15)

    def follow(self, member, response):
        assert succeeded(response), response
        self.members.setdefault(member, {}).update({name: response[name] for name in ("MemberEpoch", *TASKS) if response.get(name) is not None})
        self.statuses = sorted(one["StatusCode"] for one in response.get("Status") or [])
        if response["MemberEpoch"] < 0:
            del self.members[member]

    def description(self):
        return self.connection.ask(f"{self.kind}GroupDescribe", 1, GroupIds=[self.name])["Groups"][0]

    def settle(self):
        for member, fields in self.members.items():
            self.follow(member, self.connection.ask(f"{self.kind}GroupHeartbeat", 1, GroupId=self.name, MemberId=member, **fields))
        return self.is_settled(self.description())

    def describe(self):
        self.ask(f"{self.kind}GroupDescribe", GroupIds=self.some(lambda: self.mostly(self.group(), "")), IncludeAuthorizedOperations=self.pick(True, False))

    def list_groups(self):
        self.ask("ListGroups", StatesFilter=self.pick([], ["Stable"], ["empty"]), TypesFilter=self.pick([], [self.kind], ["consumer"]))
