"""Makes pairs of similar JSON Schemas of draft 2020-12, and documents from the same few names and values.

They leave out what the rules knowingly let pass: defaults, and branches of oneOf that overlap.
"""

import json
import random
from collections.abc import Callable
from typing import Any

NAMES = ["a", "b", "ab", "x"]
SCALARS = [None, True, -1, 0, 1, 2, 3, 4, 0.5, 1.5, "", "a", "b", "ab", "xab"]
TYPES = ["null", "boolean", "number", "string", "array", "object"]
KEYWORDS = {
    "number": ["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf", "enum"],
    "string": ["minLength", "maxLength", "pattern", "const"],
    "array": ["items", "items", "prefixItems", "prefixItems", "minItems", "maxItems", "uniqueItems", "contains", "minContains", "maxContains",
              "unevaluatedItems"],
    "object": ["properties", "properties", "properties", "additionalProperties", "additionalProperties", "patternProperties", "required", "minProperties",
               "maxProperties", "propertyNames", "dependentRequired", "dependentSchemas", "unevaluatedProperties"],
}
COMBINATORS = ["allOf", "anyOf", "oneOf", "not", "if"]


class JsonPair(random.Random):
    def texts(self) -> list[str]:
        self.nodes: list[tuple[dict[str, Any], str]] = []
        root = self.schema(2, self.choice([*KEYWORDS, "object", "object"]))
        texts = [json.dumps(root)]
        while json.dumps(root) == texts[0] or self.random() < 0.4:
            node, kind = self.choice([self.nodes[0], self.choice(self.nodes)])
            keyword = self.choice([*node, *node, self.choice(KEYWORDS[kind]), "type"])
            if keyword in node and self.random() < 0.4:
                del node[keyword]
            else:
                node[keyword] = self.value(keyword, 1, kind)
        texts.insert(self.randrange(2), json.dumps(root))
        return texts

    def some(self, items: list[Any]) -> list[Any]:
        return self.sample(items, self.randint(1, 2))

    def schema(self, depth: int, kind: str) -> dict[str, Any]:
        node: dict[str, Any] = {}
        self.nodes.append((node, kind))
        keywords = self.sample([*KEYWORDS[kind], "type", "type"], self.randint(1, 2 + depth))
        if depth > 0 and self.random() < 0.3:
            keywords.append(self.choice(COMBINATORS))
        for keyword in keywords + (["then", "else"] if "if" in keywords else []):
            node[keyword] = self.value(keyword, depth, kind)
        return node

    def member(self, depth: int) -> Any:
        if depth == 0 or self.random() < 0.6:
            return self.choice([True, False, False, {"$ref": "#"}, {"type": "integer"}, {"type": "number"}, {"type": "string"}])
        return self.schema(depth - 1, self.choice(list(KEYWORDS)))

    def value(self, keyword: str, depth: int, kind: str) -> Any:
        def part() -> Any:
            return self.schema(depth - 1, kind) if depth > 0 else {}

        makers: dict[str, Callable[[], Any]] = {
            "type": lambda: self.choice([kind, kind, [kind, "null"], self.some([*TYPES, "integer"])]),
            "multipleOf": lambda: self.choice([0.5, 1, 2, 4]),
            "enum": lambda: self.some(SCALARS[3:6]),
            "const": lambda: self.choice(SCALARS),
            "pattern": lambda: self.choice(["^a", "b"]),
            "uniqueItems": lambda: self.random() < 0.8,
            "required": lambda: self.some(NAMES),
            "prefixItems": lambda: [self.member(depth) for _ in self.some(NAMES)],
            "properties": lambda: {name: self.member(depth) for name in self.some(NAMES)},
            "patternProperties": lambda: {name: self.member(depth) for name in self.some(["^a", "^x", "b", "^(?!a)"])},
            "propertyNames": lambda: self.schema(0, "string"),
            "dependentRequired": lambda: {self.choice("ab"): self.some(NAMES)},
            "dependentSchemas": lambda: {self.choice("ab"): part()},
            "oneOf": lambda: [{"type": one, "allOf": [part()]} for one in [kind, *self.some(TYPES[:2])]],
            **dict.fromkeys(["allOf", "anyOf"], lambda: [part() for _ in range(self.randint(1, 3))]),
            **dict.fromkeys(["not", "if", "then", "else"], part),
        }
        if keyword in makers:
            return makers[keyword]()
        return self.randint(0, 3) if keyword.startswith(("min", "max", "exclusive")) else self.member(depth)

    def document(self, depth: int = 2) -> Any:
        """Call texts() first. Most documents are of the kind that the schemas constrain."""
        kind = self.nodes[0][1] if depth == 2 and self.random() < 0.8 else self.choice(TYPES)
        if depth > 0 and kind == "array":
            return [self.document(depth - 1) for _ in range(self.randint(0, 3))]
        if depth > 0 and kind == "object":
            return {name: self.document(depth - 1) for name in self.sample(NAMES, self.choice([0, 1, 1, 1, 2, 3]))}
        return self.choice(SCALARS)
