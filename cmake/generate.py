#!/usr/bin/python3
"""Rewrites the committed files that are derived from crds/, deploy/monitoring/ and the Helm chart.

- helm/millrace/files/ has copies of crds/ and deploy/monitoring/, because a chart can read only its own files.
- deploy/monitoring/prometheus/rules.yml has the alerts of deploy/monitoring/rules.yaml as a rules file of plain Prometheus.
- helm/millrace/README.md describes the chart's values.
- deploy/kubernetes/install.yaml is the output of the chart. Without helm, only the CRDs in it are updated.
- docs/reference/custom-resources.md is the reference of the CRDs.
"""

import argparse
import json
import re
import shutil
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import crd_reference
import yaml

TOP = Path(__file__).resolve().parents[1]
CHART = TOP / "helm/millrace"
INSTALL = TOP / "deploy/kubernetes/install.yaml"
COPIES = {TOP / "crds": CHART / "files/crds", TOP / "deploy/monitoring": CHART / "files/monitoring"}

INSTALL_HEAD = """# Generated from helm/millrace by ./dev generate. Installs the operator in namespace millrace; it manages clusters in all namespaces.
apiVersion: v1
kind: Namespace
metadata:
  name: millrace
"""

README_HEAD = """# The operator's Helm chart

<!-- Generated from values.yaml and values.schema.json by: ./dev generate -->

```sh
helm install millrace helm/millrace --namespace millrace --create-namespace
```

The chart installs the operator and the CRDs for Millrace's custom resources. The
[quick start](../../docs/start/quickstart.md#on-kubernetes) creates a cluster with it. `helm uninstall` keeps the CRDs, all
clusters and their data. The chart rejects unknown values.

| value | default | description |
|---|---|---|
"""

Key = tuple[str, ...]


def render_chart(helm: str) -> str:
    done = subprocess.run([helm, "template", "millrace", CHART, "--namespace", "millrace"], stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        raise SystemExit("generate: helm cannot render helm/millrace")
    lines = [line for line in done.stdout.splitlines()
             if not line.startswith("# Source:") and "helm.sh/chart" not in line and "managed-by: Helm" not in line]
    # Helm 4 keeps the empty lines at the end of a document, and Helm 3 does not.
    return INSTALL_HEAD + re.sub(r"\n+(?=\n---\n|\Z)", "", "\n".join(lines)) + "\n"


def replace_crds(manifests: str, crds: list[str]) -> str:
    """Gives the same result as rendering the chart, which includes the CRDs verbatim and next to each other."""
    documents = manifests.split("\n---\n")
    found = [i for i, text in enumerate(documents) if re.search(r"^kind: CustomResourceDefinition$", text, re.MULTILINE)]
    if not found:
        raise SystemExit(f"generate: {INSTALL.relative_to(TOP)} has no CRDs to replace: restore it, or install helm")
    documents[found[0]:found[-1] + 1] = [text.strip() for text in crds]
    return "\n---\n".join(documents)


def chart_values(schema: dict[str, Any], defaults: dict[str, Any], path: Key = ()) -> Iterator[tuple[Key, dict[str, Any], object]]:
    """The key, schema and default of each value that does not consist of others."""
    for name, one in schema["properties"].items():
        if "properties" in one:
            yield from chart_values(one, defaults.get(name) or {}, (*path, name))
        elif name in defaults:
            yield (*path, name), one, defaults[name]


def comments_by_key(values: str) -> dict[Key, str]:
    """The comment above each key in the text of values.yaml."""
    comments: dict[Key, str] = {}
    above: list[str] = []
    path: Key = ()
    for line in values.splitlines():
        if key := re.match(r"( *)([a-zA-Z]+):", line):
            path = (*path[:len(key[1]) // 2], key[2])
            comments[path] = " ".join(above)
        above = [*above, line.strip("# ")] if line.strip().startswith("#") else []
    return comments


def chart_readme() -> str:
    values = (CHART / "values.yaml").read_text()
    comments = comments_by_key(values)
    rows = []
    for path, one, default in chart_values(json.loads((CHART / "values.schema.json").read_text()), yaml.safe_load(values)):
        choice = f"One of {', '.join(f'`{word}`' for word in one['enum'])}." if "enum" in one else ""
        rows.append(f"| `{'.'.join(path)}` | `{json.dumps(default)}` | {' '.join(filter(None, [comments[path], choice]))} |\n")
    return README_HEAD + "".join(rows)


def plain_rules() -> str:
    """The `spec` of a PrometheusRule has the format of a rules file."""
    spec = (TOP / "deploy/monitoring/rules.yaml").read_text().partition("\nspec:\n")[2]
    return "# Generated from deploy/monitoring/rules.yaml by ./dev generate. docs/operate/monitoring.md has a runbook for each alert.\n" + textwrap.dedent(spec)


def derived_files(helm: str | None) -> Iterator[tuple[Path, str | None]]:
    """Each derived file with its content, or None if it must not exist. Write each one before taking the next: helm reads the copies."""
    for source, target in COPIES.items():
        for name in sorted({file.name for folder in (source, target) for file in folder.glob("[!.]*") if file.is_file()}):
            yield target / name, (source / name).read_text() if (source / name).exists() else None
    yield TOP / "deploy/monitoring/prometheus/rules.yml", plain_rules()
    crds = [file.read_text() for file in sorted((TOP / "crds").glob("*.yaml"))]
    yield INSTALL, render_chart(helm) if helm else replace_crds(INSTALL.read_text(), crds)
    yield CHART / "README.md", chart_readme()
    yield TOP / "docs/reference/custom-resources.md", crd_reference.page([yaml.safe_load(text) for text in crds])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a file is out of date")
    check = parser.parse_args().check
    helm = shutil.which("helm") or shutil.which("helm", path=TOP / "build/tools/bin")
    if helm is None:
        print(f"helm is missing, so only the CRDs in {INSTALL.relative_to(TOP)} are covered. If you changed the chart, run cmake/install-tools first.")
    status = 0
    for file, text in derived_files(helm):
        if text == (file.read_text() if file.exists() else None):
            continue
        name = file.relative_to(TOP)
        if check:
            print(f"{name} is out of date: run ./dev generate, which overwrites any edits to this file")
            status = 1
        elif text is None:
            file.unlink()
            print(f"removed {name}")
        else:
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
            print(f"wrote {name}")
    return status


if __name__ == "__main__":
    sys.exit(main())
