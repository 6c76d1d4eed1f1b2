"""Episodes of client telemetry. Apache Kafka serves its requests without a plug-in too, but does not announce them."""

import base64
import uuid

from tests.support.admin_wire import DELETE, SET
from tests.support.messages import Connection

from .episode import Episode, succeeded

CLIENT_METRICS = 16  # a type of resource
METRICS_BYTES_MAX = 1 << 20


class Telemetry(Episode):
    """No push interval ends during an episode. Each instance has its own subscription, or none."""

    resource = None

    def play(self):
        exchanges = super().play()
        with Connection(self.bootstrap) as self.connection:
            self.unsubscribe()
        return exchanges

    def configure(self, configs):
        changes = [{"Name": name, "ConfigOperation": SET if value else DELETE, "Value": value} for name, value in configs.items()]
        return succeeded(self.change("IncrementalAlterConfigs", Resources=[{**self.resource, "Configs": changes}]))

    def unsubscribe(self):
        if self.resource:
            self.configure(dict.fromkeys(("match", "metrics", "interval.ms")))

    def steps(self):
        self.new_instance()
        return {self.new_instance: 2, self.get: 1, self.push: 4, self.describe: 1}

    def record(self, api, version, fields, response):
        """A broker chooses the id of a subscription, so the transcript only says whether a push has the right one."""
        if api == "PushTelemetry":
            fields = {**fields, "SubscriptionId": int(fields["SubscriptionId"] == self.subscription), "Metrics": b"%d bytes" % len(fields["Metrics"])}
        super().record(api, version, fields, response and {name: value for name, value in response.items() if name != "SubscriptionId"})
        return response

    def new_instance(self):
        self.unsubscribe()
        self.instance, self.subscription = uuid.UUID(bytes=b"M" + self.random.randbytes(15)), 0
        self.resource = {"ResourceType": CLIENT_METRICS, "ResourceName": self.prefix + self.instance.hex}
        configs = {"match": "client_instance_id=" + base64.urlsafe_b64encode(self.instance.bytes).decode().rstrip("="),
                   "metrics": self.pick("*", "org.apache.kafka.producer.", "a.,b."), "interval.ms": self.pick("200000", "600000")}
        fault = self.pick({"interval.ms": "99"}, {"interval.ms": "3600001"}, {"interval.ms": "text"}, {"match": "unknown=a"}, {"match": "client_id=("},
                          {"unknown": "a"})
        if not self.configure({**configs, **self.pick({}, {}, fault)}) and self.mostly(True, False):
            self.configure(configs)
        self.get()

    def get(self):
        if succeeded(response := self.ask("GetTelemetrySubscriptions", 0, ClientInstanceId=self.instance)):
            self.subscription = response["SubscriptionId"]

    def push(self):
        fields = {"ClientInstanceId": self.instance, "SubscriptionId": self.subscription, "Terminating": self.pick(False, False, True), "Metrics": b""}
        fault = self.pick({"ClientInstanceId": uuid.UUID(int=0)}, {"SubscriptionId": self.subscription ^ 1}, {"CompressionType": 9},
                          {"Metrics": bytes(METRICS_BYTES_MAX + 1)})
        self.ask("PushTelemetry", 0, **{**fields, **self.pick({}, {}, fault)})

    def describe(self):
        self.ask("DescribeConfigs", Resources=[{**self.resource, "ConfigurationKeys": None}])
        self.ask("ListConfigResources", ResourceTypes=[CLIENT_METRICS])
