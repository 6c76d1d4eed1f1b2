"""Renders the CustomResourceDefinitions as the Markdown page docs/reference/custom-resources.md."""

import json
import re
import textwrap
from collections.abc import Iterator
from typing import Any

Schema = dict[str, Any]

HEAD = """# Custom resource reference

<!-- Generated from crds/ by: ./dev generate -->

This page lists every field of Millrace's custom resources. `kubectl explain` shows the same descriptions, for example
with `kubectl explain kafkacluster.spec.storage`. Fields are optional unless they are marked as required, and `[]` in a
heading stands for each item of a list.

| Kind | API version | Short name | Fields | Guide |
|---|---|---|---|---|"""

GUIDES = {
    "KafkaCluster": "[Clusters](../guides/clusters.md)",
    "KafkaTopic": "[Topics](../guides/topics.md)",
    "KafkaUser": "[Security](../guides/security.md#users)",
    "KafkaGroup": "[Groups](../guides/groups.md#groups-as-resources)",
    "KafkaMirror": "[Moving in](../guides/moving-in.md)",
    "KafkaSchema": "[Managing schemas](../guides/schema-resources.md)",
    "KafkaConnect": "[Connectors](../guides/connectors.md)",
    "KafkaConnector": "[Connectors](../guides/connectors.md)",
}
STANDARD_FIELDS = ("apiVersion", "kind", "metadata")


def link(text: str, heading: str) -> str:
    return f"[{text}](#{re.sub(r'[^a-z0-9]', '', heading.lower())})"


def code(value: object) -> str:
    return f"`{value if isinstance(value, str) and value else json.dumps(value)}`"


def wrap(text: str, first: str = "", rest: str = "") -> str:
    return textwrap.fill(text, 120, initial_indent=first, subsequent_indent=rest, break_long_words=False, break_on_hyphens=False)


def description(path: str, schema: Schema, indent: str = "") -> str:
    """A description is a paragraph, which lines that begin with "- " may follow as a list."""
    if "description" not in schema:
        raise SystemExit(f"crds/: {path} has no description: add one")
    paragraph, *items = schema["description"].split("\n- ")
    blocks = [wrap(paragraph, indent, indent), "\n".join(wrap(item, indent + "- ", indent + "  ") for item in items)]
    return "\n\n".join(filter(None, blocks))


def has_section(schema: Schema) -> bool:
    """Whether the field is an object, or a list of objects, whose fields are ours. Kubernetes documents its own."""
    element = schema.get("items", schema)
    return "properties" in element and not element.get("x-kubernetes-preserve-unknown-fields")


def type_name(schema: Schema, plural: str = "") -> str:
    if schema.get("x-kubernetes-int-or-string"):
        return f"integer{plural} or string{plural}"
    if "items" in schema:
        return f"list{plural} of {type_name(schema['items'], 's')}"
    if "additionalProperties" in schema:
        return f"map{plural} of {type_name(schema['additionalProperties'], 's')}"
    return f"{'timestamp' if schema.get('format') == 'date-time' else schema.get('type', 'value')}{plural}"


def bounds(low: int | None, high: int | None, unit: str = "") -> Iterator[str]:
    if low is not None or high is not None:
        span = f"at most {high}" if low is None else f"at least {low}" if high is None else f"{low} to {high}"
        yield f"{span} {unit}{'' if (high or low) == 1 else 's'}" if unit else span


def limits(schema: Schema) -> Iterator[str]:
    if "enum" in schema:
        yield "one of " + ", ".join(map(code, schema["enum"]))
        return
    yield from bounds(schema.get("minimum"), schema.get("maximum"))
    yield from bounds(schema.get("minLength"), schema.get("maxLength"), "character")
    yield from bounds(schema.get("minItems"), schema.get("maxItems"), "item")
    if "pattern" in schema:
        yield "pattern " + code(schema["pattern"])
    if schema.get("x-kubernetes-list-type") == "set":
        yield "no duplicates"
    for key in schema.get("x-kubernetes-list-map-keys", []):
        yield f"unique by {code(key)}"
    if each := ", ".join(limits(schema["items"])) if "items" in schema else "":
        yield f"each item: {each}"


def rules(schema: Schema) -> list[str]:
    """The messages of the CEL rules of a field and of its items."""
    found = [*schema.get("x-kubernetes-validations", []), *schema.get("items", {}).get("x-kubernetes-validations", [])]
    return [rule["message"].replace("*", r"\*") for rule in found]


def field(path: str, schema: Schema, is_required: bool) -> str:
    facts = [link(type_name(schema), path) if has_section(schema) else type_name(schema)]
    if is_required:
        facts.append("required")
    if "default" in schema and not path.endswith(".status"):
        facts.append(f"default {code(schema['default'])}")
    blocks = [f"- **`{path.rpartition('.')[2]}`** ({', '.join(facts)})"]
    text = description(path, schema, "  ")
    # The field's own section has the whole description.
    blocks.append(wrap(re.split(r"(?<=\.)\s", schema["description"])[0], "  ", "  ") if has_section(schema) else text)
    if found := [*limits(schema), *([] if has_section(schema) else rules(schema))]:
        blocks.append(wrap(f"*Limits:* {'; '.join(found)}", "  ", "  "))
    return "\n\n".join(blocks)


def sections(path: str, schema: Schema) -> Iterator[str]:
    """The blocks of an object's section, followed by those of the objects in it."""
    element = schema.get("items", schema)
    fields = {name: one for name, one in element["properties"].items() if "." in path or name not in STANDARD_FIELDS}
    path += "[]" if "items" in schema else ""
    yield f"{'#' * min(2 + path.count('.'), 4)} {path}"
    yield description(path, schema)
    for name, one in fields.items():
        yield field(f"{path}.{name}", one, name in element.get("required", []))
    if messages := rules(schema):
        yield "Validation also enforces these rules:"
        yield "\n".join(wrap(message, "- ", "  ") for message in messages)
    for name, one in fields.items():
        if has_section(one):
            yield from sections(f"{path}.{name}", one)


def page(crds: list[Schema]) -> str:
    rows: list[str] = []
    blocks: list[str] = []
    for crd in crds:
        names, (version,) = crd["spec"]["names"], crd["spec"]["versions"]
        kind = names["kind"]
        parts = ", ".join(link(part, f"{kind}.{part}") for part in ("spec", "status"))
        short_names = ", ".join(map(code, names["shortNames"]))
        rows.append(f"| {link(kind, kind)} | `{crd['spec']['group']}/{version['name']}` | {short_names} | {parts} | {GUIDES.get(kind, '')} |")
        blocks += sections(kind, version["schema"]["openAPIV3Schema"])
    return "\n\n".join(["\n".join([HEAD, *rows]), *blocks]) + "\n"
