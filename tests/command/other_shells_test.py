"""The completion scripts of `millrace` are valid in the shells that a bare system lacks."""

import unittest

from tests.support.harness import BINARIES, need, run
from tests.support.skips import require


class Completion(unittest.TestCase):
    def check(self, shell):
        require(need, shell, shell)
        run(shell, "-n", input=run(BINARIES / "millrace", "completion", shell).stdout)

    def test_zsh(self):
        self.check("zsh")

    def test_fish(self):
        self.check("fish")


if __name__ == "__main__":
    unittest.main()
