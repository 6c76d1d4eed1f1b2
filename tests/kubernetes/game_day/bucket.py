"""MinIO behind a proxy that the pods can reach, and that can fail."""

import collections
import datetime
import shutil
import urllib.parse
from typing import NamedTuple
from xml.etree import ElementTree

from tests.kubernetes.kubectl import address_for_pods

from tests.support.minio import BUCKET, REGION, Minio
from tests.support.store_proxy import StoreProxy

MEMORY, ROOM_BYTES = "/dev/shm", 4 << 30


class Object(NamedTuple):
    key: str
    size: int
    written: float


class Bucket(Minio):
    def __init__(self) -> None:
        # MinIO flushes each object, so it can stall on a disk that it shares with builds.
        super().__init__(parent=MEMORY if shutil.disk_usage(MEMORY).free > ROOM_BYTES else None)
        self.proxy = StoreProxy(self.address, listen_on=address_for_pods())
        self.proxy.exchanges = collections.deque(maxlen=0)
        self.spec = {"bucket": BUCKET, "prefix": "game", "region": REGION, "endpoint": self.proxy.endpoint,
                     "credentials": {"type": "secret", "secretRef": {"name": "bucket-keys"}}}

    def remove(self) -> None:
        self.proxy.close()
        super().remove()

    def objects(self) -> list[Object]:
        found: list[Object] = []
        while True:
            after = urllib.parse.quote(found[-1].key if found else "a", safe="")
            page = ElementTree.fromstring(self.curl(f"{self.endpoint}/{BUCKET}?list-type=2&start-after={after}"))
            for one in page.iterfind("{*}Contents"):
                key, size, written = (one.findtext("{*}" + name, "") for name in ("Key", "Size", "LastModified"))
                found.append(Object(key, int(size), datetime.datetime.fromisoformat(written).timestamp()))
            if page.findtext("{*}IsTruncated") != "true":
                return found
