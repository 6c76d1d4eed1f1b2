"""Makes the check of the development build, which `./dev test --all` does not otherwise use."""

from changes import Changes
from inputs import Inputs
from programs import UNIT_TEST_NICENESS
from results import Results
from runner import Runner
from schedule import Check
from tools import version_of

INPUTS = ("dev", "CMake", "cmake/", "broker/", "operator/", "cli/", "crds/", "tests/lint/development.py")
DEV = ("env", "MILLRACE_OWN_PACKAGES=1", "./dev")  # The caller has installed the packages.


def checks(changes: Changes, results: Results) -> list[Check]:
    """Returns the check, unless it has passed with these inputs. It comes first, because new users run this build."""
    files = [changes.top / name for name in changes.repository.files() if name.startswith(INPUTS)]
    inputs = Inputs(changes.top, changes.top / "build/dev")
    key = inputs.key(["development", version_of("clang++")], files)

    def run(runner: Runner) -> list[str]:
        runner.run(*DEV, "run", "--help")  # builds the programs, and starts no cluster
        runner.run(*DEV, "test", "-R", r"^manual\.commands$", niceness=UNIT_TEST_NICENESS)
        return [key] if inputs.are_current(files) else []

    return [] if results.has_passed(key) else [Check("development", "build", -1, run)]
