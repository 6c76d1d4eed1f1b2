"""Runs the cases of alerts.yml with promtool, and checks that each alert has a case and a runbook."""

import re
import unittest

import yaml

from tests.support.harness import TOP, run
from tests.monitoring.prometheus import PLAIN, need_tool

PROMTOOL = need_tool("promtool")
CASES = TOP / "tests/monitoring/alerts.yml"
GROUPS = yaml.safe_load((TOP / "deploy/monitoring/rules.yaml").read_text())["spec"]["groups"]
ALERTS = {rule["alert"] for group in GROUPS for rule in group["rules"]}


class Alerts(unittest.TestCase):
    def test_the_cases_pass(self):
        run(PROMTOOL, "test", "rules", CASES)

    def test_plain_prometheus_has_the_same_rules_and_accepts_the_static_configuration(self):
        self.assertEqual(yaml.safe_load((PLAIN / "rules.yml").read_text()), {"groups": GROUPS})
        run(PROMTOOL, "check", "config", PLAIN / "static.yml")

    def test_each_alert_has_a_case_in_which_it_fires_and_one_in_which_it_does_not(self):
        checks = [check for case in yaml.safe_load(CASES.read_text())["tests"] for check in case["alert_rule_test"]]
        self.assertEqual({check["alertname"] for check in checks if check.get("exp_alerts")}, ALERTS)
        self.assertEqual({check["alertname"] for check in checks if not check.get("exp_alerts")}, ALERTS)

    def test_each_alert_has_a_runbook(self):
        self.assertEqual(set(re.findall(r"^### (Millrace\w+)$", (TOP / "docs/operate/monitoring.md").read_text(), re.MULTILINE)), ALERTS)


if __name__ == "__main__":
    unittest.main()
