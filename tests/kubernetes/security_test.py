"""A secure cluster: the steps of docs/guides/security.md, new keys and passwords under traffic, and a running cluster that becomes secure."""

import base64
import json
import os
import re
import socket
import ssl
import subprocess
import time
import unittest

from tests.kubernetes.kubectl import TOP, apply, condition, get, kubectl, run, share_operator, until

from tests.support import history
from confluent_kafka import Producer
from tests.support.harness import BINARIES
from tests.support.messages import Closed
from tests.support.secure import Client, Keys, Refused, error_codes, new_file

READY_SECONDS_MAX = 180
FOLLOW_SECONDS_MAX = 150  # if a kubelet misses a change of a Secret, it looks again after 90 s at most
ALL_WAYS = [{"type": "scram-sha-512"}, {"type": "tls"}, {"type": "service-account"}]
PLAIN = {"name": "plain", "port": 9092, "type": "nodeport"}
PUBLIC = {"name": "public", "port": 9094, "type": "nodeport", "tls": True, "authentication": ALL_WAYS}


def resource(kind, name, **spec):
    apply({"apiVersion": "millrace.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})


def user(name, cluster, authentication, topic="*", **spec):
    resource("KafkaUser", name, clusterRef={"name": cluster}, authentication=authentication, **spec,
             acls=[{"resource": {"type": "topic", "name": topic}, "operations": ["Write", "Create"]}])
    settle("kafkauser", name)
    return secret(f"{name}-kafka")


def secret(name):
    return {key: base64.b64decode(value).decode() for key, value in (get("secret", name) or {}).get("data", {}).items()}


def explain():
    statuses = [f"{one['metadata']['name']}: {one['status'].get('rollout', {}).get('blockedBy', '')} {one['status'].get('conditions')}"
                for one in get("kafkaclusters") + get("kafkausers")]
    logs = [kubectl("logs", pod["metadata"]["name"], "--tail=8", check=False) for pod in get("pods")]
    return "\n".join([*statuses, kubectl("get", "pods"), kubectl("-n", "millrace", "logs", "deploy/millrace", "--tail=10", check=False), *logs])


def settle(kind, name, seconds_max=READY_SECONDS_MAX):
    def is_settled():
        now = get(kind, name)
        ready = condition(now, "Ready")
        return ready.get("status") == "True" and ready.get("observedGeneration") == now["metadata"]["generation"]
    until(is_settled, explain, seconds_max)


def bootstrap(cluster, listener):
    return next(one["bootstrapServers"] for one in get("kafkacluster", cluster)["status"]["listeners"] if one["name"] == listener)


class Pem:
    """Files with the content of a user's Secret."""

    def __init__(self, data):
        self.certificate, self.store = new_file(data["ca.crt"]), new_file(data.get("user.key", "") + data.get("user.crt", ""))


def connect(data, with_certificate=False):
    def attempt():  # the certificate gets the address of a node shortly after a pod has come there
        try:
            return Client(data["bootstrap.servers"].split(",")[0], Pem(data), Pem(data) if with_certificate else None)
        except (ssl.SSLCertVerificationError, ConnectionError):
            return None
    return until(attempt, explain, FOLLOW_SECONDS_MAX)


def may_create(client, topic):
    with client:
        topics = [{"Name": topic, "NumPartitions": 1, "ReplicationFactor": 1}]
        return error_codes(client.ask("CreateTopics", 4, Topics=topics, timeoutMs=9000, validateOnly=True)) == {0}


def is_refused(login):
    try:
        may_create(login(), "own")
    except (Refused, Closed):
        return True
    return False


def remove(cluster):
    kubectl("delete", "kafkacluster", cluster, "--ignore-not-found", "--timeout=120s")
    kubectl("delete", "kafkausers,kafkatopics", "--all", "--timeout=120s")
    kubectl("delete", "pvc", "-l", f"millrace.dev/cluster={cluster}", "--wait=false")
    kubectl("delete", "secret", f"{cluster}-kafka-ca", "--ignore-not-found")


def setUpModule():
    share_operator()


class Manual(unittest.TestCase):
    def test_the_steps_for_a_secure_cluster_work_word_for_word(self):
        self.addCleanup(remove, "orders")
        section = (TOP / "docs/guides/security.md").read_text().split("## A secure cluster in five minutes")[1].split("\n## ")[0]
        directory = new_file().parent
        for commands in re.findall(r"```sh\n(.*?)```", section, re.S):
            run("bash", "-euo", "pipefail", "-c", f"cd {directory}\n{commands}")
        self.assertIn("security.protocol=SASL_SSL", (directory / "client.properties").read_text())
        self.work_from_a_laptop()

    def work_from_a_laptop(self):
        """The cluster has only an internal listener. The command reaches it only with permission to forward ports."""
        config = json.loads(kubectl("config", "view", "--minify", "--flatten", "-o", "json"))
        config["users"][0]["user"]["as"] = "laptop"
        environment = {**os.environ, "KUBECONFIG": str(new_file(json.dumps(config))), "PATH": f"{BINARIES}:{os.environ['PATH']}"}

        def grant(name, *rule):
            self.addCleanup(kubectl, "delete", "role,rolebinding", name, "--ignore-not-found")
            kubectl("create", "role", name, *rule)
            kubectl("create", "rolebinding", name, "--role", name, "--user", "laptop")

        def expect(command, *wanted, text=""):
            """Repeats the command, because new permissions, passwords and ACLs take a moment to arrive everywhere."""
            said = []

            def attempt():
                done = subprocess.run(command.split(), input=text, env=environment, capture_output=True, text=True, timeout=FOLLOW_SECONDS_MAX)
                said.append(done.stdout + done.stderr)
                return all(one in said[-1] for one in wanted)
            until(attempt, lambda: f"{command}: {said[-1][-2000:]}", FOLLOW_SECONDS_MAX)

        billing = f"millrace --context {config['current-context']} -n default --as-user billing"
        grant("laptop-read", "--verb=get,list", "--resource=pods,kafkaclusters.millrace.dev,kafkausers.millrace.dev")
        expect("kubectl millrace topic list -n default --cluster orders", "requires a login", "KafkaUsers: billing")
        expect(f"{billing} topic list", "you need permission to get the Secret billing-kafka")
        grant("laptop-secret", "--verb=get", "--resource=secrets", "--resource-name=billing-kafka")
        expect(f"{billing} topic list", "needs permission to get and create pods/portforward")
        grant("laptop-forward", "--verb=get,create", "--resource=pods/portforward")
        expect(f"{billing} topic create payments --partitions 3 --if-not-exists -o json", '"result"')
        values = [str(partition) * 200_000 for partition in range(3)]
        records = "".join(json.dumps({"partition": partition, "value": value}) + "\n" for partition, value in enumerate(values))
        expect(f"{billing} records produce payments -i json", "3 records written", text=records)
        expect("kubectl millrace records consume payments -n default --as-user billing", *values)


class Secure(unittest.TestCase):
    NAME = "secure"

    @classmethod
    def change(cls):
        resource("KafkaCluster", cls.NAME, replicas=3, storage={"type": "persistent-claim", "size": "1Gi"}, certificates={"overlapSeconds": 5},
                 listeners=[PUBLIC, {**PUBLIC, "name": "given", "port": 9095, "certificate": {"secretRef": {"name": "given"}}}],
                 authorization={"enabled": True})

    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(remove, cls.NAME)
        cls.change()
        settle("kafkacluster", cls.NAME)

    def pods(self):
        return {pod["metadata"]["uid"] for pod in get("pods") if pod["metadata"]["labels"].get("millrace.dev/cluster") == self.NAME}

    def test_each_way_to_log_in_leads_to_the_rights_of_the_user_until_its_deletion(self):
        kubectl("create", "serviceaccount", "anna")
        self.addCleanup(kubectl, "delete", "serviceaccount", "anna")
        data = user("anna", self.NAME, [*ALL_WAYS[:2], {"type": "service-account", "name": "anna"}], topic="own")

        def token(account, audience=f"{self.NAME}.default.millrace.dev"):
            return kubectl("create", "token", account, "--audience", audience).strip()

        logins = [lambda: connect(data).scram("anna", data["password"]), lambda: connect(data, with_certificate=True),
                  lambda: connect(data).bearer(token("anna"))]
        self.assertEqual([(may_create(login(), "own"), may_create(login(), "foreign")) for login in logins], [(True, False)] * 3)
        for foreign in (token("default"), token("anna", "other")):
            with connect(data) as client:
                self.assertRaises(Refused, client.bearer, foreign)
        kubectl("delete", "kafkauser", "anna", "--timeout=60s")
        until(lambda: all(map(is_refused, logins)), explain)
        until(lambda: not secret("anna-kafka"), "the Secret is gone")

    def test_a_listener_follows_a_given_secret_and_keeps_it_after_its_deletion(self):
        host, port = bootstrap(self.NAME, "given").split(",")[0].split(":")

        def served():
            with socket.create_connection((host, int(port)), 5) as plain, ssl._create_unverified_context().wrap_socket(plain) as encrypted:
                return ssl.DER_cert_to_PEM_cert(encrypted.getpeercert(True))

        def warning():
            kubectl("annotate", "kafkacluster", self.NAME, f"look={time.time()}", "--overwrite")  # saves waiting for the next look
            messages = condition(get("kafkacluster", self.NAME), "Warning").get("message", "").split("; ")
            return "; ".join(one for one in messages if not one.startswith("the cluster is unfit for production"))

        self.assertIn("cannot use Secret given", warning())
        keys = Keys("/CN=given", Keys("/CN=authority"), hosts="DNS:another.example")
        kubectl("create", "secret", "tls", "given", "--key", keys.key, "--cert", keys.certificate)
        self.addCleanup(kubectl, "delete", "secret", "given", "--ignore-not-found")
        until(lambda: "does not name" in warning(), explain, FOLLOW_SECONDS_MAX)
        nodes = [f"IP:{one['address']}" for node in get("nodes") for one in node["status"]["addresses"] if one["type"].endswith("IP")]
        keys = Keys("/CN=given", Keys("/CN=authority"), hosts=",".join(nodes))
        kubectl("delete", "secret", "given")
        kubectl("create", "secret", "tls", "given", "--key", keys.key, "--cert", keys.certificate)
        until(lambda: not warning() and served() == keys.certificate.read_text(), explain, FOLLOW_SECONDS_MAX)
        kubectl("delete", "secret", "given")
        until(warning, explain)
        self.assertEqual(served(), keys.certificate.read_text())

    def test_new_authorities_and_a_new_password_restart_no_broker_and_fail_no_write(self):
        resource("KafkaTopic", "steady", clusterRef={"name": self.NAME}, partitions=3)
        settle("kafkatopic", "steady")
        before, pods = user("bert", self.NAME, ALL_WAYS[:2]), self.pods()
        outcomes = []
        producer = Producer({"bootstrap.servers": before["bootstrap.servers"], "security.protocol": "SASL_SSL", "ssl.ca.pem": before["ca.crt"],
                             "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "bert", "sasl.password": before["password"], **history.RECONNECT})

        def write():
            for partition in range(3):
                producer.produce("steady", b"x", partition=partition, on_delivery=lambda error, _: outcomes.append(error))
            self.assertEqual(producer.flush(FOLLOW_SECONDS_MAX), 0)

        def is_renewed():
            write()
            now = secret("bert-kafka")
            return now["ca.crt"].count("BEGIN") == 1 and all(now[key] != before[key] for key in ("ca.crt", "user.crt", "password")) and now

        write()
        kubectl("annotate", "kafkacluster", self.NAME, "millrace.dev/renew-ca=1")
        kubectl("annotate", "kafkauser", "bert", "millrace.dev/rotate=1")
        after = until(is_renewed, explain, 3 * FOLLOW_SECONDS_MAX)
        self.assertEqual(set(outcomes), {None})
        self.assertTrue(may_create(connect(after, with_certificate=True), "new"))
        for password in (before["password"], after["password"]):
            self.assertTrue(may_create(connect(after).scram("bert", password), "new"))
        self.assertEqual(self.pods(), pods)
        # The brokers find each other with the new certificates.
        kubectl("delete", "pod", f"{self.NAME}-kafka-1")
        until(lambda: condition(get("pod", f"{self.NAME}-kafka-1"), "Ready").get("status") == "True", explain, READY_SECONDS_MAX)


class Growing(unittest.TestCase):
    NAME = "older"

    def change(self, **spec):
        resource("KafkaCluster", self.NAME, replicas=3, storage={"type": "persistent-claim", "size": "1Gi"}, rollout={"canarySeconds": 1}, **spec)
        settle("kafkacluster", self.NAME, 3 * READY_SECONDS_MAX)

    def test_a_running_cluster_gets_tls_logins_and_acls_and_no_client_sees_an_error(self):
        self.addCleanup(remove, self.NAME)
        self.change(listeners=[PLAIN])
        with history.traffic("older", 3, lambda: bootstrap(self.NAME, "plain"), explain):
            self.change(listeners=[PLAIN, PUBLIC], authorization={"enabled": True, "superUsers": ["ANONYMOUS"]})
        stages = {pod["metadata"]["annotations"].get("millrace.dev/broker-tls") for pod in get("pods") if pod["metadata"]["name"].startswith(self.NAME)}
        self.assertEqual(stages, {"require"})
        data = user("carl", self.NAME, ALL_WAYS[:1])
        self.assertTrue(may_create(connect(data).scram("carl", data["password"]), "new"))


if __name__ == "__main__":
    unittest.main()
