"""The schema registry uses the TLS, the logins, the ACLs and the audit log of the Kafka listeners."""

import unittest

from tests.schemas.support import Rest, basic, record

from tests.security import security_test
from tests.support.harness import free_ports, until
from tests.support.secure import acl
from tests.security.security_test import ANNA, AUTHORITY, ISSUERS


class Access(security_test.SecureTest):
    def open(self, changes=None):
        self.port, = free_ports(1)
        self.start({"millrace.schemas.listener": f"127.0.0.1:{self.port}", **(changes or {})})
        self.addCleanup(lambda: self.assertEqual(self.broker.stop(), 0, self.broker.log()))

    def client(self, authorization=None, keys=None):
        return Rest(self.port, authorization, AUTHORITY, keys)

    def test_passwords_and_tokens_work_until_they_are_revoked(self):
        self.open()
        self.admin.set_password("s,a=m", "a:b")
        sam = self.client(basic("s,a=m", "a:b"))
        until(lambda: sam.code("GET", "/") == 200, "the user is known")
        for user, client in {"s,a=m": sam, "paul": self.client(basic("paul", "paul pass")), "olga": self.client("Bearer " + ISSUERS[1].token())}.items():
            self.assertEqual(client.offer("t-value", '"int"')[1], {"error_code": 40301, "message": f"User:{user} needs WRITE on topic t"})
        for wrong in (None, basic("paul", "x"), basic("nobody", ""), "Basic ???", "Bearer " + ISSUERS[1].token(aud="other")):
            self.assertEqual(self.client(wrong).code("GET", "/subjects"), 401, wrong)
        self.audit(event="login_failed", user="paul", detail="wrong password")
        self.admin.set_password("s,a=m", "new")
        until(lambda: sam.code("GET", "/") == 401, "the old password is refused")

    def test_a_client_certificate_names_the_user(self):
        self.open({"millrace.schemas.security.listener": "mutual"})
        self.admin.allow(acl("anna", "WRITE", "TOPIC", "t"))
        until(lambda: self.client(keys=ANNA).offer("t-key", '"int"')[0] == 200, "the ACL applies")
        self.assertRaises(OSError, self.client(basic("admin", "admin pass")).get, "/")

    def test_a_tenant_reaches_only_its_prefix_and_what_its_schemas_reference(self):
        self.open()
        admin, paul = self.client(basic("admin", "admin pass")), self.client(basic("paul", "paul pass"))
        self.admin.allow(acl("paul", "ALL", "TOPIC", "shop.", prefixed=True), acl("paul", "READ", "TOPIC", "news"))
        secret, money = admin.offer("bank.t-value", record("Secret"))[1], admin.register("money", record("Money"))
        admin.register("news-value", '["Money"]', references=[{"name": "Money", "subject": "money", "version": 1}])
        own = paul.register("shop.t-value", record("Own"))
        self.assertEqual(paul.get("/subjects"), ["news-value", "shop.t-value"])
        self.assertEqual([one["subject"] for one in paul.get("/schemas")], ["news-value", "shop.t-value"])
        self.assertEqual([paul.code("GET", one) for one in (f"/schemas/ids/{money}", "/subjects/money/versions/1", "/config")], [200] * 3)
        stolen = {"schema": '["Secret"]', "references": [{"name": "Secret", "subject": "bank.t-value", "version": 1}]}
        for method, target, body in [("GET", f"/schemas/ids/{secret['id']}?subject=shop.t-value", {}), ("GET", f"/schemas/guids/{secret['guid']}", {}),
                                     ("GET", "/subjects/bank.t-value/versions/1", {}), ("GET", "/subjects/absent/versions/1", {}),
                                     ("POST", "/subjects/shop.u/versions", stolen), ("POST", "/subjects/news-value/versions", {"schema": '"int"'}),
                                     ("POST", "/compatibility/subjects/bank.t-value/versions", {"schema": '"int"'}), ("DELETE", "/subjects/news-value", {}),
                                     ("PUT", "/config/shop.u", {"alias": "bank.t-value"}), ("PUT", "/config", {"compatibility": "NONE"}),
                                     ("PUT", "/config/:.shop.:", {"compatibility": "NONE"}), ("PUT", "/mode/shop.u", {"mode": "IMPORT"})]:
            self.assertEqual(paul.code(method, target, **body), 40301, target)
        self.assertEqual(paul.offer(":.new:shop.t-value", '"int"')[0], 40301)
        admin.ok("PUT", "/config/:.new:", compatibility="FULL")
        self.assertEqual(paul.register(":.new:shop.t-value", '"int"'), 1)
        admin.register("bank.p", "message M {} // confidential", schemaType="PROTOBUF")
        self.assertEqual(paul.offer("shop.p", "message M {}", schemaType="PROTOBUF")[1]["schema"], "message M {}")
        paul.ok("PUT", "/config/shop.t-value", compatibility="FULL")
        paul.purge("shop.t-value")
        for detail in (f"register version 1 of subject 'shop.t-value' with ID {own}", "FULL", "permanently delete"):
            self.audit(event="administration", user="paul", resource="shop.t", detail=detail)
        self.audit(event="denied", user="paul", resource="bank.t")

    def test_the_operators_requests_for_a_tenant_follow_no_alias_and_share_no_comments(self):
        self.open()
        admin = self.client(basic("admin", "admin pass"))
        admin.register("bank.p", "message M {} // confidential", schemaType="PROTOBUF")
        admin.ok("PUT", "/config/shop.door", alias="bank.p")
        self.assertEqual([admin.code("GET", f"/subjects/shop.door/versions/1{query}") for query in ("", "?forTenant=true")], [200, 40401])
        self.assertEqual(admin.code("DELETE", "/subjects/shop.door?forTenant=true"), 40401)
        self.assertEqual(admin.code("POST", "/subjects/shop.door/versions?forTenant=true", schema="message M {}", schemaType="PROTOBUF"), 40301)
        admin.ok("POST", "/subjects/shop.p/versions?forTenant=true", schema="message M {}", schemaType="PROTOBUF")
        self.assertEqual(admin.get("/subjects/shop.p/versions/1")["schema"], "message M {}")
        self.assertEqual(admin.get("/subjects/bank.p/versions"), [1])

    def test_a_tenant_can_fill_only_its_share(self):
        self.open({"millrace.schemas.max.bytes": 100_000})
        admin, paul = self.client(basic("admin", "admin pass")), self.client(basic("paul", "paul pass"))
        self.admin.allow(acl("paul", "ALL", "TOPIC", "shop.", prefixed=True))
        answers = [paul.offer(f"shop.{number}", record("R", doc=str(number) * 9000)) for number in range(3)]
        self.assertEqual([code for code, _ in answers], [200, 200, 42205])
        self.assertIn("User paul has reached a quarter", answers[2][1]["message"])
        admin.register("bank", record("R", doc="b" * 30_000))
        for number in range(2):
            paul.purge(f"shop.{number}")
        paul.register("shop.2", record("R", doc="2" * 9000))


if __name__ == "__main__":
    unittest.main()
