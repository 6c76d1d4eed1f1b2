"""Runs the suites that are too slow for ./dev test. Each file NAME_test.py in a folder tests/*/suites is one."""

import argparse
import ast
import os
import pathlib
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent))
from harness import SKIPPED  # noqa: E402

FOLDERS = [HERE.parents[1] / name for name in ("conformance", "mirror", "schemas")]
SUITES = {file.name.removesuffix("_test.py"): file for folder in FOLDERS for file in sorted(folder.glob("suites/*_test.py"))}
ENVIRONMENT = {**os.environ, "PYTHONPATH": os.pathsep.join(map(str, FOLDERS))}


def main():
    listing = "\n".join(f"  {name}\n      {ast.get_docstring(ast.parse(file.read_text())).splitlines()[0]}" for name, file in SUITES.items())
    parser = argparse.ArgumentParser(prog="./dev suites", epilog=f"suites:\n{listing}", formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="default: all suites")
    parser.add_argument("-k", metavar="TEXT", default="test", help="run only the tests whose names contain this text")
    arguments = parser.parse_args()
    if unknown := [name for name in arguments.names if name not in SUITES]:
        parser.error(f"no suite {', '.join(unknown)}: choose from {', '.join(SUITES)}")
    results = []
    for name in arguments.names or SUITES:
        begin = time.monotonic()
        code = subprocess.run([sys.executable, "-B", SUITES[name], "-v", "-k", arguments.k], env=ENVIRONMENT).returncode
        results.append((name, {0: "passed", SKIPPED: "skipped"}.get(code, "FAILED"), time.monotonic() - begin))
    for name, state, seconds in results:
        print(f"{name:24} {state:8} {seconds:5.0f} s")
    return any(state == "FAILED" for _, state, _ in results)


if __name__ == "__main__":
    sys.exit(main())
