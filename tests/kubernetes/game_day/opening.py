"""Starts the old release, upgrades it under load as docs/operate/upgrade.md says, and turns on the features that it lacked."""

import json
import os
import unittest

from tests.kubernetes.audit_log import AuditLog
from tests.kubernetes.connect_support import Json
from tests.kubernetes.kubectl import IMAGE, TOP, address_for_pods, condition, get, helm, install_operator, production_values, share_operator

from tests.kubernetes.game_day import manifests, old_release
from tests.kubernetes.game_day.acts.act import ROLLOUT, writes_continue
from tests.kubernetes.game_day.apps.application import Application
from tests.kubernetes.game_day.day import Day
from tests.kubernetes.game_day.sites import CLUSTER, Site, name_of, wait

NEWER_FIELDS = {"rollout": {"canarySeconds": 1}, "schemaRegistry": {}}
BACKUP_RETENTION_MS = 180_000  # The KafkaCluster's field counts in hours.
SPREAD = "--set-json=topologySpreadConstraints=" + json.dumps(
    [{"maxSkew": 1, "topologyKey": manifests.ZONE, "whenUnsatisfiable": "DoNotSchedule", "matchLabelKeys": ["pod-template-hash"]}])


def has_old_image() -> bool:
    return all(old_release.IMAGE in json.dumps(node["status"].get("images")) for node in get("nodes"))


def install(is_short: bool) -> None:
    if is_short:
        share_operator()
        return
    unittest.addModuleCleanup(install_operator)
    helm(old_release.chart(), old_release.IMAGE, "--set", "replicas=2", SPREAD)


def use_production_values(day: Day) -> None:
    """The namespaces must exist by now."""
    unittest.addModuleCleanup(install_operator)
    helm(TOP / "helm/millrace", IMAGE, *production_values(*(space.name for space in day.spaces)), "--set", "rbac.features.connect=true", SPREAD,
         "--set-json", "networkPolicy.metricsPeers=" + json.dumps([{"ipBlock": {"cidr": f"{address_for_pods()}/32"}}]))
    wait(lambda: not any("deletionTimestamp" in pod["metadata"] for pod in get("pods", namespace="millrace")), "the earlier operator has stopped")
    if path := os.environ.get("MILLRACE_TEST_AUDIT_LOG"):
        day.audit_log = AuditLog(path)


def create(day: Day, site: Site, cluster: Json) -> None:
    site.apply(manifests.secret("bucket-keys", day.bucket.credentials), manifests.company_ca(), cluster, manifests.administrator(site))
    site.await_whole()
    for team in day.teams:
        team.apply(manifests.user(site, team))
    for team in day.teams:
        team.settle("kafkauser", site.title)
    site.settle("kafkauser", "admin")
    zones = {name_of(node): node["metadata"]["labels"][manifests.ZONE] for node in get("nodes")}
    racks = {broker["pod"]: broker["rack"] for broker in site.cluster()["status"]["brokers"]}
    assert racks == {name_of(pod): zones[pod["spec"]["nodeName"]] for pod in site.all("pods")} and len(set(racks.values())) == 3, racks


def launch(day: Day, *apps: Application) -> None:
    for team in day.teams:
        if things := [thing for app in apps if app.team is team for thing in app.resources(day.east)]:
            team.apply(*things)
        for thing in things:
            team.settle(thing["kind"].lower(), name_of(thing))
    day.apps += apps
    day.with_each(list(apps), lambda app: app.start(day.east))


def upgrade(day: Day) -> None:
    east, before = day.east, day.east.pods(CLUSTER)
    if day.is_short:
        east.change(image=None)
    else:
        if day.is_production:
            use_production_values(day)
        else:
            helm(TOP / "helm/millrace", IMAGE, "--reset-then-reuse-values")
        wait(lambda: condition(east.cluster(), "UpdateAvailable").get("status") == "True", "the cluster reports the update")
        day.signals.missing_kinds.clear()
        east.change(rollout=NEWER_FIELDS["rollout"])
        east.await_whole()
        assert east.pods(CLUSTER) == before, "the upgrade of the operator has restarted brokers"
        east.request("restart", "kafkacluster", CLUSTER)
    wait(lambda: {pod["spec"]["containers"][0]["image"] for pod in east.all("pods")} == {IMAGE} and east.is_whole(), "all brokers have the new image")
    [feature] = [one for one in east.millrace("cluster", "features") if one["name"] == "millrace.version"]
    assert feature["level"] < feature["max"], feature
    east.millrace("cluster", "set-feature", "millrace.version", feature["max"])
    east.change(**NEWER_FIELDS, namespacePrefixes=manifests.prefixes(maxAcls=manifests.ACLS_OF_TEAM_MAX))
    east.await_whole()


def change_to_own_ca(site: Site) -> None:
    def states() -> list[tuple[str, str | None]]:
        return [(one["source"], one.get("rotation")) for one in site.cluster()["status"]["certificateAuthorities"]]

    site.change(certificates=manifests.CERTIFICATES)
    wait(lambda: states() == [("Secret company-ca", None)] * 2, lambda: f"the company's CA has replaced those of the operator: {states()}")


def add_standby(day: Day) -> None:
    pairs, copies = ((day.west, day.east), (day.east, day.west)), {}

    def replicate_secrets() -> None:
        for site, source in pairs:
            if (login := source.secret("admin-kafka")) != copies.get(site):
                site.apply(manifests.secret("source", login))
                copies[site] = login

    create(day, day.west, manifests.kafka_cluster(schemaRegistry={}))
    replicate_secrets()
    day.keep_doing(replicate_secrets)
    for site, source in pairs:
        site.apply(manifests.mirror(site, source))
    day.west.wait_for("kafkamirror", manifests.MIRROR, "Copying")


def open_day(day: Day, is_old: bool) -> None:
    if day.is_production and day.is_short:
        use_production_values(day)
    cluster = manifests.kafka_cluster(objectStorage=day.bucket.spec, autoscaling=manifests.AUTOSCALING)
    if not is_old:
        day.timeline.say(f"There is no upgrade, because the nodes lack {old_release.IMAGE}, which game_day/old_release.py builds.")
        cluster["spec"].update(NEWER_FIELDS)
    elif day.is_short:
        cluster["spec"]["image"] = old_release.IMAGE
    else:
        del cluster["spec"]["rollout"]
        cluster["spec"].update(certificates=manifests.OVERLAP, namespacePrefixes=manifests.prefixes())
    with day.episode("start the primary", ".*"):
        create(day, day.east, cluster)
        day.east.millrace("config", "set", "--all-brokers", f"millrace.backup.retention.ms={BACKUP_RETENTION_MS}")
        launch(day, day.ledger, day.billing, day.jobs, day.guest, day.load)
        if is_old:
            day.await_progress()
            wait(lambda: any(one.key.endswith(".manifest") and "/backups/" not in one.key for one in day.bucket.objects()), "records are tiered")
    if is_old:
        signals = ROLLOUT, "east (.* UpdateAvailable|MillraceSchemaRegistryUnavailable)", "operator .*"
        with day.episode(f"upgrade from {old_release.IMAGE}", *signals), writes_continue(day):
            upgrade(day)
    if manifests.OWN_CA and is_old and not day.is_short:
        with day.episode("change to the company's CA"):
            change_to_own_ca(day.east)
            day.await_progress()
    with day.episode("add schemas, a connector and the standby", "(west|shop|operator) .*", ".* (Ready|BackupReady|MillraceResourceNotReady)"):
        launch(day, day.schemas, day.connector)
        add_standby(day)
        day.await_recovery()
