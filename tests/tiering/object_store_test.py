"""Brokers and a local cluster with a real S3 server.

To test another store, set MILLRACE_TEST_S3_ENDPOINT, MILLRACE_TEST_S3_BUCKET, AWS_REGION and the AWS variables for
credentials, and run only the class Contract.
"""

import http.server
import json
import os
import pathlib
import re
import shutil
import tempfile
import threading
import time
import unittest
import urllib.parse

from tests.support.harness import BINARIES, TOP, Broker, run, until
from tests.support.minio import BUCKET, REGION, Minio
from tests.support.secure import Keys, replace

MILLRACE = BINARIES / "millrace"
PREFIX = "kafka/orders"
STORE = Minio()


def setUpModule():
    unittest.addModuleCleanup(STORE.remove)
    STORE.start()


def with_variables(variables):
    return ["env", "-u", "AWS_SESSION_TOKEN", *(f"{name}={value}" for name, value in variables.items())]


def documented_policy(without=None):
    """The manual's IAM policy, optionally without one action."""
    blocks = re.findall(r"```json\n(.*?)```", (TOP / "docs/guides/object-storage.md").read_text(), re.DOTALL)
    policy = json.loads(next(block for block in blocks if '"Statement"' in block).replace("my-bucket", BUCKET))
    for statement in policy["Statement"]:
        statement["Action"] = [action for action in statement["Action"] if action != without]
    policy["Statement"] = [statement for statement in policy["Statement"] if statement["Action"]]
    return json.dumps(policy)


class StoreTest(unittest.TestCase):
    def broker(self, variables=STORE.credentials, **s3):
        s3 = {"endpoint": STORE.endpoint, "bucket": BUCKET, "region": REGION, "prefix": PREFIX, "check_interval_ms": 200, **s3}
        broker = Broker(remote_log_storage_system_enable="true", **{f"millrace_s3_{name}": value for name, value in s3.items()})
        broker.launcher = with_variables(variables)
        self.addCleanup(broker.remove)
        return broker.start()

    def directory(self):
        path = pathlib.Path(tempfile.mkdtemp(prefix="millrace-test-"))
        self.addCleanup(shutil.rmtree, path, ignore_errors=True)
        return path

    def passes(self, broker):
        until(lambda: "\nmillrace_object_store_up 1" in broker.get("/metrics"), broker.log)

    def fails(self, broker, cause):
        until(lambda: cause in broker.log(), lambda: f"{cause}\n{broker.log()}")
        self.assertIn("\nmillrace_object_store_up 0", broker.get("/metrics"))
        self.assertTrue(broker.is_ready())


class Contract(unittest.TestCase):
    def test_large_objects_ranges_and_long_listings(self):
        own = {"MILLRACE_TEST_S3_ENDPOINT": STORE.endpoint, "MILLRACE_TEST_S3_BUCKET": BUCKET, "AWS_REGION": REGION, **STORE.credentials}
        launcher = [] if os.environ.get("MILLRACE_TEST_S3_ENDPOINT") else with_variables(own)
        done = run(*launcher, BINARIES.parent / "tests/broker_objects_s3_test", "--gtest_also_run_disabled_tests", "--gtest_filter=*a_real_store*",
                   timeout=280)
        self.assertIn(b"[  PASSED  ] 1 test", done.stdout)


class Check(StoreTest):
    def test_each_wrong_setting_is_named(self):
        self.fails(self.broker(bucket="missing"), "bucket missing does not exist")
        self.fails(self.broker(region="other"), f"the bucket is in region {REGION}, not other")
        self.fails(self.broker({**STORE.credentials, "AWS_ACCESS_KEY_ID": "other"}), "does not know the access key")
        wrong_secret = self.broker({**STORE.credentials, "AWS_SECRET_ACCESS_KEY": "hunter2"})
        self.fails(wrong_secret, "the secret key does not belong to the access key")
        self.assertNotIn("hunter2", wrong_secret.log())
        self.fails(self.broker(endpoint=f"http://127.0.0.1:{wrong_secret.http_port}"), "does not respond like an S3 server")
        self.fails(self.broker(endpoint=f"https://{STORE.address}"), "check whether that port uses TLS")

    def test_the_documented_policy_suffices_and_each_missing_permission_is_named(self):
        self.passes(self.broker(STORE.temporary_credentials(documented_policy())))
        for action, verb in (("PutObject", "write"), ("GetObject", "read"), ("ListBucket", "list"), ("DeleteObject", "delete")):
            broker = self.broker(STORE.temporary_credentials(documented_policy(without=f"s3:{action}")))
            self.fails(broker, f"cannot {verb} objects: the credentials lack the permission for s3://{BUCKET}/{PREFIX}/")

    def test_a_private_ca_must_be_named_and_may_arrive_later(self):
        authority = Keys("/CN=authority")
        store = Minio(Keys("/CN=store", authority, hosts="IP:127.0.0.1"))
        self.addCleanup(store.remove)
        store.start()
        self.fails(self.broker(store.credentials, endpoint=store.endpoint), "is not trusted: unable to")
        self.fails(self.broker(store.credentials, endpoint=store.endpoint.replace("127.0.0.1", "localhost"), ca_location=authority.certificate),
                   "is not trusted: hostname mismatch")
        file = self.directory() / "ca.crt"
        broker = self.broker(store.credentials, endpoint=store.endpoint, ca_location=file)
        self.fails(broker, f"the CA file {file} is missing")
        replace(file, authority.certificate.read_text())
        self.passes(broker)


class Renewal(StoreTest):
    def test_files_are_read_again(self):
        directory = self.directory()
        broker = self.broker(credentials="files", credentials_location=directory)
        self.fails(broker, "AWS_ACCESS_KEY_ID cannot be read")
        for name in STORE.credentials:
            replace(directory / name, "revoked\n")
        self.fails(broker, "does not know the access key")
        for name, value in STORE.credentials.items():
            replace(directory / name, value + "\r\n")
        self.passes(broker)

    def test_temporary_credentials_are_renewed_with_the_current_token_and_no_request_fails(self):
        tokens = []

        class Service(http.server.BaseHTTPRequestHandler):
            def credentials(self, token):
                tokens.append(token)
                return *STORE.temporary_credentials(documented_policy()).values(), time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 8))

            def answer(self, body):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(body.encode())

            def do_GET(self):
                values = self.credentials(self.headers["Authorization"])
                self.answer(json.dumps(dict(zip(("AccessKeyId", "SecretAccessKey", "Token", "Expiration"), values, strict=True))))

            def do_POST(self):
                values = self.credentials(urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())["WebIdentityToken"][0])
                names = ("AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration")
                body = "".join(f"<{name}>{value}</{name}>" for name, value in zip(names, values, strict=True))
                for name in ("Credentials", "AssumeRoleWithWebIdentityResult", "AssumeRoleWithWebIdentityResponse"):
                    body = f"<{name}>{body}</{name}>"
                self.answer(body)

            def log_message(self, *_):
                pass

        service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service)
        threading.Thread(target=service.serve_forever, daemon=True).start()
        self.addCleanup(service.server_close)
        self.addCleanup(service.shutdown)
        url, file = f"http://127.0.0.1:{service.server_port}", self.directory() / "token"
        variables = {"AWS_ROLE_ARN": "role", "AWS_WEB_IDENTITY_TOKEN_FILE": file, "AWS_CONTAINER_CREDENTIALS_FULL_URI": url,
                     "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": file}
        for source, more in (("web-identity", {"sts_endpoint": url}), ("pod-identity", {})):
            replace(file, "first")
            broker = self.broker(variables, credentials=source, **more)
            self.passes(broker)
            replace(file, source)
            until(lambda token=source: tokens.count(token) >= 2, broker.log)
            self.assertEqual(re.findall(r"^millrace_object_store_failed_requests_total\S* (\d+)", broker.get("/metrics"), re.MULTILINE), ["0"] * 4)
            self.assertEqual(broker.stop(), 0)


class LocalCluster(StoreTest):
    def test_the_status_follows_an_outage_and_clients_do_not_notice_it(self):
        store = Minio()
        self.addCleanup(store.remove)
        store.start()
        directory = self.directory()
        spec = {"replicas": 3, "config": {"millrace.s3.check.interval.ms": 500},
                "objectStorage": {"bucket": BUCKET, "endpoint": store.endpoint, "region": REGION, "credentials": {"type": "environment"}}}
        (directory / "cluster.yaml").write_text(json.dumps({"apiVersion": "millrace.dev/v1alpha1", "kind": "KafkaCluster",
                                                           "metadata": {"name": "orders"}, "spec": spec}))
        local = ["--data-dir", directory / "local"]
        self.addCleanup(run, MILLRACE, "local", "down", *local)
        run(*with_variables(store.credentials), MILLRACE, "local", "up", "--detach", "-f", directory / "cluster.yaml", *local)

        def conditions():
            cluster = json.loads(run(MILLRACE, "get", "clusters", "-o", "json", *local).stdout)["items"][0]
            return {one["type"]: one for one in cluster["status"]["conditions"]}

        def becomes(status):
            until(lambda: conditions().get("ObjectStorageReady", {}).get("status") == status, conditions)

        becomes("True")
        store.stop()
        becomes("False")
        self.assertIn(f"cannot write objects: {store.endpoint} does not accept connections", until(
            lambda: (text := conditions().get("Warning", {}).get("message")) and "cannot write" in text and text, conditions))
        self.assertEqual(conditions()["Ready"]["status"], "True")
        run(MILLRACE, "bench", "events", "--create", "--rate", 100, "--duration", "1s", *local)
        store.start()
        becomes("True")


if __name__ == "__main__":
    unittest.main()
