"""Provides a directory like Apache Kafka's distribution, with the jars of Kafka Connect in libs/. Prints it when run."""

import pathlib

from tests.support.java import class_path

HERE = pathlib.Path(__file__).resolve().parent


def kafka_home() -> pathlib.Path:
    """Downloads the jars with Maven, unless they are there already."""
    home = HERE.parents[1] / "build/kafka_home"
    class_path(HERE / "jars", home / "libs")
    return home


if __name__ == "__main__":
    print(kafka_home())
