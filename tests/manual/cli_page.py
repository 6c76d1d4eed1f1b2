"""Writes the reference of the `millrace` command from its --help, or checks that the page is up to date."""

import argparse
import collections
import dataclasses
import difflib
import pathlib
import re
import subprocess
import sys
import textwrap
from collections.abc import Callable, Iterator

REGENERATE = "cmake --build --preset release --target manual"
INTRODUCTION = f"""# Command reference

<!-- Written from the command's help by: {REGENERATE} -->

This page has the `--help` of each subcommand of `millrace`. [The `millrace` command](../guides/command-line.md) explains
what they have in common: how they select a cluster and log in, durations, exit codes and JSON output.
"""
COLUMN_WIDTH = 30  # of the first column in CLI11's lists
ARGUMENT_LISTS = ("Positionals:", "Options:", "Options for a KafkaCluster:", "Options of Apache Kafka's script:")
COMMAND_LISTS = ("Subcommands:", "Apache Kafka's scripts, with their options:")


@dataclasses.dataclass(frozen=True)
class Option:
    """An option or a positional argument. Two are equal even if they exclude different options."""

    names: str  # such as -o,--output
    value: str
    text: str
    excludes: frozenset[str] = dataclasses.field(compare=False)

    @property
    def long_name(self) -> str:
        return self.names.split(",")[-1]


@dataclasses.dataclass
class Command:
    name: str  # such as "millrace topic list"
    summary: str
    usage: str
    options: list[Option] = dataclasses.field(default_factory=list)
    subcommands: list["Command"] = dataclasses.field(default_factory=list)
    paragraphs: list[str] = dataclasses.field(default_factory=list)  # those below the options

    def has(self, long_name: str) -> bool:
        return any(option.long_name == long_name for option in self.options)

    def descendants(self) -> Iterator["Command"]:
        for command in self.subcommands:
            yield command
            yield from command.descendants()


# The kinds of subcommands whose common options the page lists only once.
SHARED: dict[str, tuple[str, Callable[[Command], bool]]] = {
    "Resource options": ("The subcommands for Millrace's custom resources", lambda command: command.has("--context") and not command.has("--as-user")),
    "Client options": ("The subcommands that act as Kafka clients", lambda command: command.has("--as-user")),
    "Script options": ("The replacements of Apache Kafka's scripts", lambda command: command.name.startswith("millrace kafka-")),
}


def entries(block: str) -> Iterator[tuple[str, str]]:
    """The two columns of a list. The second starts on a line of its own if the first is long."""
    for entry in re.split(r"\n(?=  \S)", block)[1:]:
        left, *right = re.split(r"\s{2,}", entry.strip(), maxsplit=1)
        if not right and entry[COLUMN_WIDTH - 1:COLUMN_WIDTH] == " ":  # The first column is just full.
            yield entry[:COLUMN_WIDTH].strip(), entry[COLUMN_WIDTH:]
        else:
            yield left, "".join(right)


def quoted(names: list[str] | frozenset[str]) -> str:
    return ", ".join(f"`{name}`" for name in sorted(names))  # CLI11 orders them by their addresses in memory.


def parse_option(left: str, right: str) -> Option:
    left, _, excludes = left.partition(" Excludes: ")
    left, _, needs = left.partition(" Needs: ")
    names, _, value = left.removesuffix(" REQUIRED").partition(" ")
    value = re.sub(r"^TEXT:\{(.*)\}", lambda choices: choices[1].replace(",", "|"), value).replace(":POSITIVE", "")
    value, default = (match[1], match[2]) if (match := re.fullmatch(r"(TEXT|U?INT)=(.*)", value)) else (value, "")
    sentences = [prose(right), default and f"Default: `{default}`", "Required" if left.endswith(" REQUIRED") else "",
                 needs and f"Needs {quoted(needs.split())}"]
    return Option(names, value, " ".join(f"{one}." for one in sentences if one).replace("….", "…"), frozenset(excludes.split()))


def read_command(program: str, *words: str) -> Command:
    page = subprocess.run([program, *words, "--help"], capture_output=True, encoding="utf-8", timeout=20, check=True).stdout
    # CLI11 2.4 prints a default in brackets, and 2.1 after an equals sign.
    page = re.sub(r"\b((?:TEXT|U?INT)\S*) \[(\S+)\](?: (?= \w+:|\n))?", r"\1=\2", page)
    head, *blocks = re.split(r"\n{2,}", page.strip())
    summary, usage = head.split("\nUsage: ")
    command = Command(" ".join(("millrace", *words)), summary, usage)
    for block in blocks:
        if block.startswith(ARGUMENT_LISTS):
            command.options += [parse_option(left, right) for left, right in entries(block) if not left.endswith("--help")]
        elif block.startswith(COMMAND_LISTS):
            command.subcommands += [read_command(program, *words, name) for name, _ in entries(block)]
        else:
            command.paragraphs.append(block)
    return command


def prose(text: str) -> str:
    """Puts options, properties, variables and patterns into backticks, unless they are there already."""
    return re.sub(r"`[^`]*`|(?<![\w-])(--?[a-zA-Z][\w-]*|\$\w+|[a-zA-Z]\w*(?:[._=:][\w*]+)+(?:,\d+)*)",
                  lambda word: f"`{word[1]}`" if word[1] else word[0], text)


def link(heading: str, text: str) -> str:
    return f"[{text}](#{heading.lower().replace(' ', '-')})"


def table(columns: tuple[str, str], rows: list[tuple[str, str]]) -> str:
    return "\n".join("| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in (columns, ("---", "---"), *rows))


def option_table(options: list[Option]) -> str:
    def row(option: Option) -> tuple[str, str]:
        excludes = f" Excludes {quoted(option.excludes)}." if option.excludes else ""
        return "`" + f"{option.names.replace(',', ', ')} {option.value}".strip() + "`", option.text + excludes

    return table(("Argument", "Description"), [row(option) for option in options])


def command_table(commands: list[Command]) -> str:
    return table(("Subcommand", "Purpose"), [(link(one.name, f"`{one.name.removeprefix('millrace ')}`"), f"{prose(one.summary)}.") for one in commands])


def markdown(paragraph: str) -> str:
    if paragraph.startswith("  "):
        return f"```console\n{textwrap.dedent(paragraph)}\n```"
    return re.sub(r"\bdocs/([\w/-]+\.md)", r"[docs/\1](../\1)", paragraph)


def common_options(commands: list[Command]) -> list[Option]:
    """The options that all of the commands have, in the form that most of them give to each."""
    counts = collections.Counter(option for command in commands for option in command.options)
    return [option for option, count in counts.items() if count > len(commands) / 2 and all(command.has(option.long_name) for command in commands)]


def page_of(root: Command) -> str:
    shared = {title: common_options(list(filter(applies, root.descendants()))) for title, (_, applies) in SHARED.items()}
    parts = [INTRODUCTION.strip(), command_table(root.subcommands), "## Shared options",
             "If a subcommand lists an option of the same name, its own description applies."]
    for title, (subject, _) in SHARED.items():
        parts += [f"### {title}", f"{subject} have these options.", option_table(shared[title])]
    for command in root.descendants():
        kind = next((title for title, (_, applies) in SHARED.items() if applies(command)), "")
        parts += [f"{'#' * len(command.name.split())} {command.name}", f"{prose(command.summary)}."]
        if command.subcommands:
            parts.append(command_table(command.subcommands))
        else:
            parts.append(f"Usage: `{command.usage}`" + (f", with the {link(kind, kind.lower())}." if kind else ""))
        if own := [option for option in command.options if option not in shared.get(kind, [])]:
            parts.append(option_table(own))
        parts += [markdown(paragraph) for paragraph in command.paragraphs if paragraph not in root.paragraphs]
    return "\n\n".join(parts) + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of millrace")
    parser.add_argument("page", type=pathlib.Path)
    parser.add_argument("--check", action="store_true", help="fail if the page differs, and do not write it")
    arguments = parser.parse_args()
    text = page_of(read_command(arguments.program))
    if not arguments.check:
        arguments.page.write_text(text, encoding="utf-8")
        return 0
    difference = list(difflib.unified_diff(arguments.page.read_text(encoding="utf-8").splitlines(), text.splitlines(), "page", "help", n=0, lineterm=""))
    if difference:
        print(f"{arguments.page} differs from the command's help:", *difference, f"To write it again: {REGENERATE}", sep="\n", file=sys.stderr)
    return 1 if difference else 0


if __name__ == "__main__":
    sys.exit(main())
