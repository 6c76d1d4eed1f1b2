"""Chromium uses the console's pages for connectors."""

import unittest

from tests.connect.views_test_support import CAUSE, POSTGRES, FixedStatuses

# isort: split
from tests.console.browser import Browser
from tests.console.console_test_support import SHOWN_MARKUP


class Pages(FixedStatuses):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.page = Browser()
        cls.addClassCleanup(cls.page.close)

    def log_in(self, user):
        self.page.visit(self.console_of(user).link)
        self.addCleanup(self.page.leave)
        self.page.fill({"User name": user, "Password": "secret"})
        self.page.press("Log in")
        self.page.press("Connectors")
        return self.page

    def test_connectors_topics_and_workers_link_to_each_other(self):
        page = self.log_in("admin")
        page.shows(f"archive default Tasks failed {CAUSE} Sink 1/2 12,345 3 deleted, orders etl", "new team Not reconciled")
        page.photograph("connectors")
        page.fill({"Search": "SALAR"})
        page.lacks("archive")
        page.press("orders", "shop")
        page.operate(".tabs a", "Connectors", "", lambda tab: tab.click())
        page.press("archive")
        page.shows(f"1 Failed etl-connect-0 {CAUSE} 0 Running", "Write on topic dead-letters", "Automatic restarts 3", "connect-archive")
        page.photograph("connector")
        page.press("Pause")
        page.shows("state: paused", "kubectl millrace connector pause archive -n default")
        page.photograph("connector-pause")
        page.press("Close")
        page.press("etl")
        page.shows("etl-connect-0 Ready node-0 4", "etl-connect-1 Not ready", "out of memory")
        page.photograph("connect-workers")
        page.press("Plugins")
        page.shows(f"{POSTGRES} Source 3.7.1.Final")
        page.operate(".tabs a", "Connectors", "", lambda tab: tab.click())
        page.shows(f"Without a KafkaConnector Connector {SHOWN_MARKUP}")

    def test_markup_stays_text_and_omissions_are_named(self):
        self.api.status_in = lambda namespace: 200 if namespace == "default" else 403
        page = self.log_in("viewer")
        page.shows("1 hidden connector", "in namespace team")
        page.press("odd")
        page.shows(f"Failed etl-connect-0 {SHOWN_MARKUP}", "Resume", "9,223,372,036,854,775,807")
        self.assertEqual((page.text().count(SHOWN_MARKUP), page.evaluate("document.querySelector('main img')")), (5, None))
        page.photograph("connector-markup")
        page.open("connectors", namespace="default", name="absent")
        page.shows("There is no such connector")


if __name__ == "__main__":
    unittest.main()
