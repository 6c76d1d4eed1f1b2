"""A MinIO server on loopback with one bucket, for tests of object storage."""

import os
import pathlib
import secrets
import shutil
import subprocess
import tempfile
import urllib.parse
from xml.etree import ElementTree

from tests.support.harness import STOP_SECONDS_MAX, free_ports, need, run, skip, until
from tests.support.secure import Keys

BUCKET, REGION = "millrace", "eu-test-1"

need("curl", "curl")
if not shutil.which("minio"):
    skip("minio is missing: run cmake/install-tools, and add build/tools/bin to PATH")


class Minio:
    bucket, region = BUCKET, REGION

    def __init__(self, keys: Keys | None = None, parent: str | None = None) -> None:
        """With `keys`, the server uses TLS. It keeps its files below `parent`, or in the temporary directory."""
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="millrace-minio-", dir=parent))
        self.credentials = {"AWS_ACCESS_KEY_ID": secrets.token_hex(8), "AWS_SECRET_ACCESS_KEY": secrets.token_hex(16)}
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self.endpoint = f"{'https' if keys else 'http'}://{self.address}"
        self.process: subprocess.Popen[bytes] | None = None
        if keys:
            shutil.copy(keys.certificate, self.directory / "public.crt")
            shutil.copy(keys.key, self.directory / "private.key")

    def start(self, *launcher: str) -> None:
        """`launcher` is a command that runs the server, such as nice."""
        # By default, MinIO opens a web console and asks for updates.
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), "MINIO_UPDATE": "off", "MINIO_BROWSER": "off",
                       "MINIO_CALLHOME_ENABLE": "off", "MINIO_CI_CD": "on", "MINIO_SITE_REGION": REGION,
                       "MINIO_ROOT_USER": self.credentials["AWS_ACCESS_KEY_ID"], "MINIO_ROOT_PASSWORD": self.credentials["AWS_SECRET_ACCESS_KEY"]}
        self.process = subprocess.Popen([*launcher, "minio", "server", "--quiet", "--address", self.address, "--certs-dir", str(self.directory),
                                         str(self.directory / "data")], env=environment, stdout=subprocess.DEVNULL)
        until(lambda: self._request("s3", "-X", "PUT", "-w", "%{http_code}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                                    f"{self.endpoint}/{BUCKET}").endswith(("200", "409")), "MinIO has the bucket")

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait(STOP_SECONDS_MAX)

    def remove(self) -> None:
        self.stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def temporary_credentials(self, policy: str) -> dict[str, str]:
        """Returns credentials that have only the permissions of an IAM policy."""
        form = ["-d", "Action=AssumeRole&Version=2011-06-15", "--data-urlencode", f"Policy={policy}"]
        document = ElementTree.fromstring(self._request("sts", *form, f"{self.endpoint}/"))
        names = {"AWS_ACCESS_KEY_ID": "AccessKeyId", "AWS_SECRET_ACCESS_KEY": "SecretAccessKey", "AWS_SESSION_TOKEN": "SessionToken"}
        return {variable: document.findtext(f".//{{*}}{element}", "") for variable, element in names.items()}

    def keys(self, prefix: str) -> list[str]:
        """Returns the first 1,000 keys with this prefix, in order."""
        listing = self.curl(f"{self.endpoint}/{BUCKET}?list-type=2&prefix={urllib.parse.quote(prefix, safe='')}")
        return [key.text or "" for key in ElementTree.fromstring(listing).iterfind(".//{*}Key")]

    def get(self, key: str) -> bytes:
        return self.curl(f"{self.endpoint}/{BUCKET}/{key}")

    def put(self, key: str, content: bytes) -> None:
        self.curl("-X", "PUT", "-H", "Content-Type: application/octet-stream", "--data-binary", "@-", f"{self.endpoint}/{BUCKET}/{key}", body=content)

    def delete(self, key: str) -> None:
        self.curl("-X", "DELETE", f"{self.endpoint}/{BUCKET}/{key}")

    def curl(self, *arguments: str, body: bytes | None = None) -> bytes:
        """Sends signed S3 requests, and raises an error if one fails."""
        return bytes(run(*self._signing_curl("s3"), "--fail-with-body", "--fail-early", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                         *arguments, input=body).stdout)

    def _signing_curl(self, service: str) -> list[str]:
        return ["curl", "-q", "-s", "--insecure", "--noproxy", "*", "--aws-sigv4", f"aws:amz:{REGION}:{service}",
                "--user", ":".join(self.credentials.values())]

    def _request(self, service: str, *arguments: str) -> str:
        done = run(*self._signing_curl(service), "--max-time", 10, *arguments, check=False)
        return str(done.stdout.decode())
