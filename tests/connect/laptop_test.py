"""Runs the example of docs/guides/connect-local.md with a real worker."""

import unittest

import yaml
from tests.connect.support import FILE_SINK, OPTIONS, LocalConnect, connector, secret

from tests.support.harness import TOP, until  # isort: skip


class Laptop(unittest.TestCase):
    def test_lines_are_copied_once_across_a_restart_and_secrets_resolve(self):
        local = self.enterContext(LocalConnect(prefix="millrace my laptop "))
        example = (TOP / "deploy/local/connect/files.yaml").read_text().replace("/tmp/millrace-", f"{local.directory}/")
        objects = list(yaml.safe_load_all(example))
        [workers] = [one["spec"] for one in objects if one["kind"] == "KafkaConnect"]
        workers |= {"jvmOptions": OPTIONS, "secrets": [{"name": "paths"}]}
        source, sink, hidden = (local.directory / f"{name}.txt" for name in ("in", "out", "hidden"))
        objects += [secret("paths", file=str(hidden)), connector("hidden", FILE_SINK, {"topics": "lines", "file": "${dir:/mnt/secrets/paths:file}"})]

        def copy(line, home):
            local.run("local", "up", "-f", local.manifests(*objects), "--kafka-home", home.name, "--detach")
            with source.open("a") as file:
                file.write(line)
            until(lambda: line in sink.read_text() and line in hidden.read_text(), local.worker_log)

        home = local.directory / "apache kafka"
        home.symlink_to(local.home)
        copy("one\n", home)
        mounted = local.data / "pods/default/etl-connect-0/mnt/secrets/paths/file"
        self.assertEqual(mounted.stat().st_mode & 0o777, 0o600)

        # The file of a sink shows what a placeholder has become. One outside the mounted Secrets stays as it is.
        (local.directory / "private").write_text("revealed")
        local.rest("PUT", "/connectors/outside/config", {"connector.class": FILE_SINK, "topics": "lines", "file": f"${{dir:{local.directory}:private}}"})
        until(lambda: "NoSuchFileException: ${dir:" in str(local.rest("GET", "/connectors/outside/status")), "the placeholder is not resolved")

        local.down()
        copy("two\n", home.rename(local.directory / "moved $$ kafka"))
        self.assertEqual(sink.read_text(), "one\ntwo\n")


if __name__ == "__main__":
    unittest.main()
