"""Clusters refuse brokers that do not belong to them. Both sides log one clear line, the refused broker ends, and the
others are not disturbed."""

import os
import pathlib
import re
import signal
import subprocess
import unittest
import urllib.error
import urllib.request

from tests.support.harness import WAIT_SECONDS_MAX, CLUSTER_ID, TOP, Broker, Cluster, free_ports, until
from tests.support.history import PARTITIONS, flood
from tests.support.messages import Closed, Connection
from confluent_kafka.admin import AdminClient, NewTopic

OTHER_CLUSTER_ID = "BBBBBBBBBBBBBBBBBBBBBB"
OTHER_RELEASE = os.environ.get("MILLRACE_OTHER_RELEASE", str(TOP / "build/release/tests/other_release"))
END_SECONDS_MAX = 30
STOPS = 30
REFUSED = "millrace-broker: the cluster refuses this broker: "
REFUSES = r" warn .*(?:refused a connection|refused a broker that cannot join the cluster)"


def lines(broker, pattern=""):
    text = pathlib.Path(broker.log_path).read_text(errors="replace")
    return [line for line in text.splitlines() if re.search(pattern, line)]


class Refusal(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster()
        self.addCleanup(self.cluster.remove)
        self.cluster.start()
        self.admin = AdminClient({"bootstrap.servers": self.cluster.bootstrap})
        self.admin.create_topics([NewTopic("kept", PARTITIONS, 3)])["kept"].result(WAIT_SECONDS_MAX)
        until(lambda: all(len(partition.isrs) == 3 for partition in self.partitions()), self.cluster.logs)
        self.before = self.state()
        self.writer = flood(self.cluster.bootstrap, "kept")
        self.addCleanup(self.writer.end)
        self.writer.wait_for_more(self.cluster.logs)

    def partitions(self):
        return self.admin.list_topics("kept", timeout=WAIT_SECONDS_MAX).topics["kept"].partitions.values()

    def state(self):
        """A state that changes if a broker is disturbed: terms and leader of the quorum, registrations, leaders and
        in-sync sets."""
        quorum = [re.findall(r"^millrace_raft_(?:term|leader) .*$", broker.get("/metrics"), re.MULTILINE) for broker in self.cluster.brokers]
        registrations = [len(lines(broker, "registered broker=")) for broker in self.cluster.brokers]
        return quorum, registrations, [(partition.id, partition.leader, sorted(partition.isrs)) for partition in self.partitions()]

    def stranger(self, **properties):
        settings = {**self.cluster.brokers[1].properties, "millrace_rpc_listener": f"127.0.0.1:{free_ports(1)[0]}", **properties}
        broker = Broker(**settings)
        self.addCleanup(broker.remove)
        return broker

    def ends(self, broker, *words):
        """Checks that the broker ends by itself, and that its last line contains the reason."""
        until(lambda: broker.process.poll() is not None, lambda: f"the refused broker ends\n{broker.log()}{self.cluster.logs()}", END_SECONDS_MAX)
        self.assertEqual(broker.process.returncode, 1, broker.log())
        last = lines(broker)[-1]
        for word in words:
            self.assertIn(word, last)
        return last

    def says_once(self, brokers, *words):
        """Checks that the refusing side logs one line, however often the broker tries."""
        told = 0
        for broker in brokers:
            found = [line for line in lines(broker, REFUSES) if all(word in line for word in words)]
            self.assertLessEqual(len(found), 1, "\n".join(found))
            told += len(found)
        self.assertGreater(told, 0, self.cluster.logs())

    def nobody_was_disturbed(self):
        self.writer.wait_for_more(self.cluster.logs)
        self.writer.end()
        self.assertEqual(self.writer.history.wrong, [])
        self.assertEqual(self.state(), self.before)

    def test_of_another_cluster(self):
        strangers = [self.stranger(node_id=str(id), millrace_cluster_id=OTHER_CLUSTER_ID).launch() for id in (7, 8)]  # they alternate
        for id, stranger in zip((7, 8), strangers):
            belongs = f"broker {id} belongs to cluster {OTHER_CLUSTER_ID}"
            self.ends(stranger, REFUSED, belongs, CLUSTER_ID, "controller.quorum.voters")
            self.says_once(self.cluster.brokers, belongs)
        self.nobody_was_disturbed()

    def test_with_the_node_id_of_another_broker(self):
        stranger = self.stranger(node_id="1").launch()
        self.ends(stranger, REFUSED, "broker 1 ")
        self.says_once(self.cluster.brokers, "broker 1 is registered with data directory")
        self.nobody_was_disturbed()

    def test_with_the_data_directory_of_another_node(self):
        stranger = self.stranger(node_id="7")
        self.copy(self.cluster.brokers[1], stranger)
        stranger.launch()
        self.ends(stranger, "holds data of node 1, but this broker is node 7")
        self.nobody_was_disturbed()

    def test_with_a_copy_of_a_running_brokers_data_directory(self):
        original, copy = self.cluster.brokers[1], self.stranger(node_id="1")
        twin = f"another process of broker 1, at {original.properties['millrace_rpc_listener']}, is still connected"
        self.copy(original, copy)
        copy.launch()
        until(lambda: twin in self.waits_for(copy), lambda: f"/readyz says why it waits\n{copy.log()}")
        self.ends(copy, REFUSED, twin, "copy of the other's data directory")
        self.says_once(self.cluster.brokers, twin)
        self.nobody_was_disturbed()

    def test_of_an_old_incarnation(self):
        self.replace_a_paused_process((self.quorum_leader() + 1) % 3)

    def test_of_an_old_incarnation_that_led_the_quorum(self):
        self.replace_a_paused_process(self.quorum_leader())

    def quorum_leader(self):
        return int(re.search(r"^millrace_raft_leader (\d+)$", self.cluster.brokers[0].get("/metrics"), re.MULTILINE)[1])

    def replace_a_paused_process(self, id):
        old, new = self.cluster.brokers[id], self.stranger(node_id=str(id))
        old.process.send_signal(signal.SIGSTOP)  # like a suspended machine
        self.copy(old, new)
        new.start()
        old.process.send_signal(signal.SIGCONT)
        self.ends(old, REFUSED, f"broker {id}")
        self.says_once([broker for broker in self.cluster.brokers if broker is not old], f"a later process has registered as broker {id}")
        self.cluster.brokers[id] = new
        until(lambda: all(len(partition.isrs) == 3 for partition in self.partitions()), self.cluster.logs)
        self.writer.wait_for_more(self.cluster.logs)
        self.writer.end()
        self.assertEqual(self.writer.history.wrong, [])

    def test_of_an_incompatible_version_while_the_next_release_is_let_in(self):
        stranger = self.stranger(node_id="7")
        stranger.program, stranger.launcher = OTHER_RELEASE, ["env", "MILLRACE_PROTOCOL_VERSIONS=2 3"]
        stranger.launch()
        speaks = "broker 7 supports versions 2 to 3 of the protocol between brokers"
        self.ends(stranger, REFUSED, speaks, "version 1")
        self.says_once(self.cluster.brokers, speaks)
        self.nobody_was_disturbed()
        stranger.launcher = ["env", "MILLRACE_PROTOCOL_VERSIONS=1 2"]
        stranger.start()
        self.assertEqual(stranger.stop(), 0, stranger.log())

    def copy(self, of, to):
        # Files may disappear while cp runs. The copy then lacks them, as when somebody copies a running broker by
        # mistake.
        subprocess.run(["cp", "-a", os.path.join(of.directory, "data"), to.directory], stderr=subprocess.DEVNULL)

    def waits_for(self, broker):
        try:
            urllib.request.urlopen(f"http://{broker.host}:{broker.http_port}/readyz", timeout=1)
        except urllib.error.HTTPError as answer:
            return answer.read().decode()
        except OSError:
            pass
        return ""


class NeverServed(unittest.TestCase):
    def test_a_broker_that_stops_before_it_has_served_handles_no_waiting_request(self):
        for _ in range(STOPS):  # the stop races with the requests
            cluster = Cluster()
            self.addCleanup(cluster.remove)
            broker = cluster.brokers[0].launch()  # alone, it has no quorum
            until(lambda broker=broker: 'listener="rpc"' in broker.log(), broker.log)
            with Connection(broker.bootstrap) as client:
                client.request("ApiVersions", 0)
                self.assertEqual(broker.stop(), 0, broker.log())
                self.assertRaises(Closed, client.receive)


if __name__ == "__main__":
    unittest.main()
