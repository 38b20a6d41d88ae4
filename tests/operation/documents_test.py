"""Runs the commands of documents in their order against a real cluster, and compares what they print.

Each block says its language. `sh` must succeed. In `console`, lines with "$ " are commands, and the others what these print;
numbers may differ, and "…" stands for any lines. Comments right before a block say what a reader would do by himself:

    <!-- before: COMMANDS -->    they run first; before `sh` in the same shell
    <!-- with: OLD => NEW -->    for a placeholder, or what would take too long
    <!-- run by: FILE -->        another test runs this block
"""
import re
import signal
import socket
import subprocess
import unittest

from site_of_nodes import PROGRAMS, SOURCE, SiteTest, address


def blocks(document, runner=None):
    for comments, language, text in re.findall(r"^((?:<!--[^\n]*\n)*)```(\w*)\n(.*?)^```$", (SOURCE / document).read_text(), re.M | re.S):
        assert language, f"{document}: this block does not say its language: {text}"
        notes = re.findall(r"<!-- (before|with|run by): (.*) -->", comments)
        others = [value for kind, value in notes if kind == "run by"]
        assert all((SOURCE / other).exists() for other in others), others
        if language in ("sh", "console") and others == ([runner] if runner else []):
            yield language, text, notes


def prepared(command, notes):
    for old, new in (value.split(" => ") for kind, value in notes if kind == "with"):
        command = command.replace(old, new)
    return command


def pattern(shown):
    words = {"…": r".*?", "/home/you/quern/quern-data": r"\S+"}
    number = r"[0-9a-f]{32}|\d[\d.,]*(?: [KMG]iB| bytes\b| m?s\b| min\b)?"
    def of(text):
        return f"(?:{number})".join(map(re.escape, re.split(number, text)))
    return r"\s*".join(words.get(part) or of(part) for part in re.findall(r"\d[\d.,]* (?:[KMG]iB|bytes|m?s|min)\b|\S+", shown))


class Documents(SiteTest):
    def compare(self, printed, shown):
        self.assertTrue(re.fullmatch(pattern(shown), printed.strip(), re.S), f"\nshown:\n{shown}\nprinted:\n{printed}")

    def perform(self, site, language, text, notes):
        first = "".join(value + "\n" for kind, value in notes if kind == "before")
        if language == "sh":
            return site.run("bash", "-eo", "pipefail", "-c", first + prepared(text, notes))
        site.run("bash", "-ec", first)
        for command, shown in re.findall(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", text, re.M):
            done = site.run("bash", "-c", "exec 2>&1\n" + prepared(command, notes), check=False)
            self.compare(done.stdout, shown)
            self.assertEqual(done.returncode != 0, bool(re.search("^(quern: |WRONG|not now)", shown, re.M)), f"{command}\n{done.stdout}")


class Operations(Documents):
    def test_commands(self):
        site = self.site_of(1, 2, 3).start()
        new = self.site_of(6)
        site.environment.update(HOST1=address(1), HOST2=address(2), HOST7=address(7), HOST4=address(4), HOST5=address(5), PLACE=str(site.folder / "backups"),
                                NEW=" ".join(f"{name}={value}" for name, value in new.start().environment.items() if name.startswith("QUERN_")))
        site.nodes += [type(site.nodes[0])(site.cluster / address(number)) for number in (4, 5, 7)]
        for block in blocks("docs/clients/policies.md"):
            self.perform(site, *block)
        for page in "tls", "users", "security", "scaling", "upgrade", "recovery", "backup", "checklist":
            for block in blocks(f"docs/operating/{page}.md"):
                with self.subTest(block[1].splitlines()[0]):
                    self.perform(site, *block)


class Readme(Documents):
    @staticmethod
    def free_ports():
        """Returns the first of 30, below those that the kernel hands out and those of the other tests."""
        for first in range(11000, 11970, 30):
            sockets = [socket.socket() for _ in range(30)]
            taken = any(one.connect_ex(("127.0.0.1", first + i)) == 0 for i, one in enumerate(sockets))
            for one in sockets:
                one.close()
            if not taken:
                return first

    def test_commands(self):
        site, port = self.site_of(1), self.free_ports()
        site.environment = {"PATH": "/usr/bin:/bin", "PORT": str(port + 15), "QUERN_COMMAND": "./quern"}
        (site.folder / "quern").symlink_to(PROGRAMS / "quern")
        (site.folder / "build").mkdir()
        (site.folder / "build/dev").symlink_to(PROGRAMS.parent)
        (_, shown, _), *rest = [block for page in ("docs/quickstart.md", "docs/concepts/queues.md", "docs/concepts/topics.md", "README.md") for block in blocks(page)]
        begins, ends = shown.removeprefix("$ ./quern dev\n").split("^C\n")
        dev = site.begin("./quern", "dev", "--port", port, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(lambda: dev.poll() is None and (dev.terminate(), dev.wait(30)))
        printed = ""
        while "Ctrl-C stops it" not in printed and (line := dev.stdout.readline()):
            printed += line
        self.compare(printed, begins)
        for block in rest:
            self.perform(site, *block)
        dev.send_signal(signal.SIGINT)
        self.compare(dev.stdout.read(), "…\n" + ends)


if __name__ == "__main__":
    unittest.main()
