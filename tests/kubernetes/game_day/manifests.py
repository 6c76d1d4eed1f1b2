"""The clusters and their users. Intervals are short, so that an hour has many uploads, expirations and compactions."""

import os
from typing import Any

from tests.kubernetes.connect_support import Json, cluster, resource
from tests.kubernetes.kubectl import SHELL_IMAGE

from tests.kubernetes.game_day.sites import PREFIX, Site, Space
from tests.support.company import issuing_ca

SCRAM = [{"type": "scram-sha-512"}]
ZONE = "topology.kubernetes.io/zone"
TEAMS = ("shop", "bulk", "guest")
BROKERS_MIN, BROKERS_MAX = 3, 6
MIRROR = "standby"
ACLS_OF_TEAM_MAX = 200
AUTOSCALING = {"mode": "Auto", "minReplicas": BROKERS_MIN, "maxReplicas": BROKERS_MAX, "networkCapacity": "800k", "upAfterSeconds": 20, "downAfterSeconds": 20}
CONFIG = {"auto.create.topics.enable": False, "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
          "offsets.topic.segment.bytes": 1 << 20, "transaction.state.log.segment.bytes": 1 << 20,
          "log.retention.check.interval.ms": 5000, "log.segment.delete.delay.ms": 5000, "millrace.trash.retention.ms": 600_000,
          "millrace.s3.check.interval.ms": 5000, "millrace.tiering.new.topics": False, "millrace.tiering.segment.ms": 20_000,
          # Each broker process that ends suspends deletions for about six of these delays, which must fit between two rounds.
          "millrace.tiering.delete.delay.ms": 6000, "millrace.tiering.sweep.interval.ms": 120_000}
OWN_CA = os.environ.get("MILLRACE_GAME_OWN_CA") == "1"
OVERLAP = {"overlapSeconds": 60}
CERTIFICATES = {**OVERLAP, **{role: {"secretRef": {"name": "company-ca"}} for role in ("brokersCa", "clientsCa") if OWN_CA}}
TIERED = {"remote.storage.enable": True, "local.retention.ms": 10_000}
# The brokers' image may have no shell. As an init container, this sidecar stays when a fault replaces the list of containers.
TOOLS = {"name": "tools", "image": SHELL_IMAGE, "restartPolicy": "Always", "command": ["sleep", "infinity"],
         "volumeMounts": [{"name": "data", "mountPath": "/data", "readOnly": True}],
         "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}


def prefixes(**more: Any) -> list[Json]:
    return [{"namespace": PREFIX + team, "prefixes": [f"{team}.", f"dlq.{team}."], **more} for team in TEAMS]


def kafka_cluster(**more: Any) -> Json:
    """Site.signal() needs the shared process namespace."""
    listeners = [{"name": name, "port": port, "type": kind, "tls": True, "authentication": SCRAM}
                 for name, port, kind in (("tls", 9093, "internal"), ("public", 9094, "nodeport"))]
    teams = [PREFIX + team for team in TEAMS]
    return cluster(replicas=BROKERS_MIN, rack={"topologyKey": ZONE}, listeners=listeners, config=CONFIG, certificates=CERTIFICATES,
                   authorization={"enabled": True, "superUsers": ["admin"]}, topicNamespaces=teams, userNamespaces=teams,
                   namespacePrefixes=prefixes(maxAcls=ACLS_OF_TEAM_MAX),
                   template={"pod": {"spec": {"shareProcessNamespace": True, "initContainers": [TOOLS]}}}, **more)


def administrator(site: Site) -> Json:
    return resource("KafkaUser", "admin", clusterRef=site.reference, authentication=SCRAM, listener="tls")


def user(site: Site, team: Space, *more_rights: tuple[str, str]) -> Json:
    own = f"{team.title}."
    rights = [("topic", own), ("topic", f"dlq.{own}"), ("group", own), ("transactionalId", own), *more_rights]
    return resource("KafkaUser", site.title, clusterRef=site.reference, username=f"{own}app", authentication=SCRAM, listener="tls", previousPasswordSeconds=60,
                    acls=[{"resource": {"type": kind, "name": name, "patternType": "prefix"}, "operations": ["All"]} for kind, name in rights])


def topic(site: Site, name: str, partitions: int = 1, config: Json | None = None) -> Json:
    return resource("KafkaTopic", name, clusterRef=site.reference, partitions=partitions, replicas=3, config=config or {})


def mirror(site: Site, source: Site) -> Json:
    """A copy is not compacted during its first day, so it would keep each of the short segments that make the primary compact."""
    return resource("KafkaMirror", MIRROR, clusterRef=site.reference, topics={"pattern": r"(dlq\.)?shop\..*|_schemas"}, groups={"pattern": r"shop\..*"},
                    topicConfig={"segment.ms": "86400000"},
                    source={"bootstrapServers": source.secret("admin-kafka")["bootstrap.servers"], "secretRef": {"name": "source"}})


def secret(name: str, data: dict[str, str]) -> Json:
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data}


def company_ca() -> Json:
    """Each has a new root, so clients must reload their Secrets."""
    return secret("company-ca", issuing_ca("game day").secret())
