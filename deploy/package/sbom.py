#!/usr/bin/env python3
"""Lists what packages contain, as CycloneDX 1.5 in PACKAGE.cdx.json.

usage: sbom.py SYMBOLS PACKAGE...

A package is a .deb or .tar.gz that was made on this machine. The list has its programs, its shared and static
libraries, and the libraries whose headers were compiled into the programs. These come from the programs' debug symbols in
SYMBOLS, which is the folder bin of their build.
"""
import datetime
import functools
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import urllib.parse
import uuid

import debian


def hashes(file):
    return [{"alg": "SHA-256", "content": hashlib.sha256(file.read_bytes()).hexdigest()}]


def build_id(program):
    notes = subprocess.run(["readelf", "-n", program], capture_output=True, text=True).stdout
    return re.search(r"Build ID: (\w+)", notes)[1]


@functools.cache
def compiled_headers(symbols):
    """The installed headers from which the compiler made code, by the line tables of the debug symbols."""
    found, directories = set(), {}
    dump = f"readelf --debug-dump=line '{symbols}' 2>/dev/null | grep -E 'Directory Table|indirect line string'"
    tables = subprocess.run(dump, shell=True, stdout=subprocess.PIPE, text=True, check=True).stdout
    for line in tables.splitlines():
        if "Directory Table" in line:
            directories = {}
        elif entry := re.match(r"  (\d+)\t\(indirect line string, offset: \w+\): (.*)", line):
            directories[entry[1]] = entry[2]
        elif entry := re.match(r"  \d+\t(\d+)\t\(indirect line string, offset: \w+\): (.*)", line):
            if directories[entry[1]].startswith("/usr/"):
                found.add(pathlib.Path(directories[entry[1]], entry[2]).resolve())
    return found


def library(package, **more):
    version = urllib.parse.quote(package.version, safe="")
    upstream = urllib.parse.quote(f"{package.source}@{package.source_version}", safe="")
    purl = f"pkg:deb/debian/{package.name}@{version}?arch={package.architecture}&upstream={upstream}"
    return {"type": "library", "bom-ref": purl, "name": package.name, "version": package.version, "purl": purl,
            "licenses": [{"expression": package.licence}], **more}


def runtime(build, parts):
    """The libraries of GCC that the build ships in lib/millrace."""
    version = (build / "runtime-version.txt").read_text()
    purl = f"pkg:generic/gcc@{version}"
    return {"type": "library", "bom-ref": purl, "name": "gcc", "version": version, "purl": purl,
            "licenses": [{"expression": debian.LICENCES["gcc-14"]}], "components": parts}


def unpack(archive, into):
    is_debian = archive.suffix == ".deb"
    subprocess.run(["dpkg-deb", "-x", archive, into] if is_debian else ["tar", "-xf", archive, "-C", into], check=True)


def bill_of(archive, symbols):
    headers, libraries, components, of_gcc = set(), {}, [], []
    with tempfile.TemporaryDirectory() as folder:
        unpack(archive, folder)
        for file in sorted(pathlib.Path(folder).rglob("*")):
            if file.is_symlink() or not file.is_file() or file.read_bytes()[:4] != b"\x7fELF":
                continue
            part = {"type": "file", "name": str(file.relative_to(folder)), "hashes": hashes(file)}
            if file.parent.name == "bin":
                components.append(part)
                debug = symbols / f"{file.name}.debug"
                if build_id(file) != build_id(debug):
                    raise SystemExit(f"{debug} has the symbols of another build than {file.name} in {archive}")
                headers |= compiled_headers(debug)
            elif file.parent.name == "millrace":
                of_gcc.append(part)
            else:
                installed = debian.library(file.name)
                if installed.read_bytes() != file.read_bytes():
                    raise SystemExit(f"{installed} is not the {file.name} in {archive}")
                libraries.setdefault(debian.packages_of([installed])[installed], []).append(part)
    components += [library(package, components=parts) for package, parts in sorted(libraries.items())]
    components += [runtime(symbols.parent, of_gcc)] if of_gcc else []
    static = debian.static_packages(symbols.parent)
    components += [library(package, description="linked into the programs") for package in sorted(static)]
    components += [library(package, description="headers, compiled into the programs")
                   for package in sorted(set(debian.packages_of(headers).values()) - static)]
    version = re.search(r"millrace[_-]([\d.]+)", archive.name)[1]
    made = datetime.datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), datetime.timezone.utc)
    digest = hashes(archive)
    return {
        "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
        "serialNumber": f"urn:uuid:{uuid.uuid5(uuid.NAMESPACE_URL, digest[0]['content'])}",
        "metadata": {
            "timestamp": made.strftime("%Y-%m-%dT%H:%M:%SZ"),
            "component": {"type": "application", "bom-ref": "millrace", "name": "millrace", "version": version,
                          "description": archive.name, "hashes": digest, "licenses": [{"expression": "Apache-2.0"}]}},
        "components": components}


symbols, *archives = map(pathlib.Path, sys.argv[1:])
for archive in archives:
    pathlib.Path(f"{archive}.cdx.json").write_text(json.dumps(bill_of(archive, symbols), indent=1) + "\n")
