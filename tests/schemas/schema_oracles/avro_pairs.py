"""Makes pairs of Avro schemas: a random one, and the same one after a few random changes."""

import json
import random
from typing import Any

DEFAULTS: dict[str, list[Any]] = {
    "null": [None], "boolean": [True], "int": [0, -2**31], "long": [7, 2**63 - 1], "float": [1, 1.5, 1e10], "double": [1e-4, 1234567.125, -0.0],
    "bytes": ["\u00ff\u0001"], "string": ["", 'a"\n😀'], "array": [[]], "map": [{}], "fixed": ["ab"], "enum": ["A"],
}
PRIMITIVES = list(DEFAULTS)[:8]
LOGICAL: list[dict[str, Any]] = [
    {"type": "int", "logicalType": "date"}, {"type": "long", "logicalType": "timestamp-millis"}, {"type": "string", "logicalType": "uuid"},
    {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2},
]
SPACES = ["", "a", "a.b"]


def kind_of(schema: Any) -> str:
    return "union" if isinstance(schema, list) else str(schema["type"] if isinstance(schema, dict) else schema)


class AvroPair(random.Random):
    def texts(self) -> list[str]:
        self.names: list[str] = []
        self.slots: list[tuple[Any, Any]] = []  # the container and key of each type
        root: list[Any] = [None]
        self.fill(root, 0, 3, "", "record" if self.chance(0.8) else "")
        texts = [json.dumps(root[0])]
        for _ in range(self.choice([1, 1, 1, 2, 3])):
            self.change(*self.choice(self.slots))
        texts.insert(self.chance(0.3), json.dumps(root[0], sort_keys=self.chance(0.5)))
        return texts

    def chance(self, share: float) -> bool:
        return self.random() < share

    def decorated(self, node: dict[str, Any]) -> dict[str, Any]:
        for key, value in (("z", {"b": [2.5e-7, None], "a": 10**18}), ("doc", "é/\t"), ("connect.name", "c")):
            if self.chance(0.08):
                node[key] = value
        return node

    def fill(self, container: Any, key: Any, depth: int, space: str, kind: str = "") -> None:
        kind = kind or self.choice(["plain", "plain", "enum", "fixed", "name", *(["record", "array", "map", "union", "union"] if depth > 0 else [])])
        self.slots.append((container, key))
        if kind in ("record", "enum", "fixed"):
            container[key] = self.named(kind, depth, space)
        elif kind in ("array", "map"):
            container[key] = self.decorated({"type": kind})
            self.fill(container[key], "items" if kind == "array" else "values", depth - 1, space)
        elif kind == "union":
            container[key] = self.sample(["null", "plain", "record", "record", "enum", "array", "map", "name"], self.randint(1, 3))
            for index, branch in enumerate(container[key]):
                self.fill(container[key], index, depth - 1, space, branch)
        elif kind == "name" and self.names:
            container[key] = self.choice(self.names)
        else:
            word = "null" if kind == "null" else self.choice(PRIMITIVES[1:])
            container[key] = self.choice([word, word, self.decorated({"type": word}), dict(self.choice(LOGICAL))])

    def named(self, kind: str, depth: int, space: str) -> dict[str, Any]:
        name = f"T{len(self.names)}"
        node = self.decorated({"name": name, "type": kind})
        if self.chance(0.05):  # the same simple name in another namespace
            space, name = name.lower(), "T1"
            node["name"] = f"{space}.{name}"
        elif self.chance(0.3):
            node["namespace"] = space = self.choice(SPACES)
        self.names.append(f"{space}.{name}".lstrip("."))
        if kind == "fixed":
            node["size"] = 2
        elif kind == "enum":
            node.update({"symbols": ["A", *self.sample("BCD", 2)]}, **({"default": "A"} if self.chance(0.3) else {}))
        else:
            node["fields"] = [self.field(one, depth - 1, space) for one in self.sample("abcde", self.randint(1, 3))]
        return node

    def field(self, name: str, depth: int, space: str) -> dict[str, Any]:
        node = self.decorated({"name": name})
        self.fill(node, "type", depth, space)
        kind = kind_of(self.choice(node["type"]) if isinstance(node["type"], list) else node["type"])
        if self.chance(0.01):
            node["default"] = self.choice([None, 2**31, 1.0, "1", "NaN", {}, {"a": 1}, [1]])
        elif kind in DEFAULTS and self.chance(0.5):
            node["default"] = self.choice(DEFAULTS[kind])
        if self.chance(0.05):
            node["order"] = self.choice(["ascending", "descending", "IGNORE"])
        return node

    def change(self, container: Any, key: Any) -> None:
        if isinstance(container, list) and key >= len(container):
            return
        node = container[key]
        kind = kind_of(node)
        if kind in ("record", "enum", "fixed") and self.chance(0.3):
            self.rename(node)
        elif kind == "record":
            self.change_fields(node["fields"])
        elif kind == "enum":
            node["symbols"] = ["A", *self.sample("BCD", self.randint(0, 3))]
        elif kind == "fixed":
            node["size"] = self.randint(2, 3)
        elif kind == "union":
            self.shuffle(node)
            node[:self.randrange(2)] = self.sample(PRIMITIVES, self.randrange(2))
        elif isinstance(container, dict) and self.chance(0.4):
            container[key] = ["null", node]
        else:
            self.fill(container, key, 0, "", "plain")
            if isinstance(container, dict):
                container.pop("default", None)

    def rename(self, node: dict[str, Any]) -> None:
        if self.chance(0.7):
            node["aliases"] = [self.choice(["", "", "a."]) + node["name"], "Other"]
        if self.chance(0.3):
            node["namespace"] = self.choice(SPACES)
        else:
            node["name"] += "-" if self.chance(0.02) else "x"

    def change_fields(self, fields: list[dict[str, Any]]) -> None:
        how = self.choice(["add", "add", "drop", "rename", "alias", "shuffle"]) if fields else "add"
        if how == "add":
            fields.append(self.field(self.choice("fghijk"), 1, ""))
        elif how == "drop":
            fields.remove(self.choice(fields))
        elif how == "shuffle":
            self.shuffle(fields)
        else:
            field = self.choice(fields)
            field["aliases"] = [field["name"] if how == "rename" else self.choice("abcde")]
            field["name"] += "x"
