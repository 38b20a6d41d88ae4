"""Follows the tutorial, and runs the fixtures of the reference page, from their own text."""
import re
import shutil
import unittest

from sandbox import BUILD, SOURCE, SandboxTest
from documents_test import blocks, pattern, prepared
from npm_packages import node_modules
from recipes import blocks as section_blocks

TUTORIAL = "docs/clients/testing-tutorial.md"
EXAMPLE = SOURCE / "docs/examples/payments"


def apply_the_fix(folder):
    """Makes the edits that the tutorial's diff shows."""
    diff = re.search(r"^```diff\n(.*?)^```$", (SOURCE / TUTORIAL).read_text(), re.M | re.S)[1]
    edits = re.findall(r"^--- (.*)\n-(.*)\n\+(.*)$", diff, re.M)
    assert 3 * len(edits) == len(diff.splitlines()), diff
    for name, old, new in edits:
        text = (folder / name).read_text()
        assert text.count(old) == 1, f"{name} does not have this line: {old}"
        (folder / name).write_text(text.replace(old, new))


def unconfirmed(command):
    """Saves the minute that each failure would take. acceptance_test.py lets them be confirmed."""
    return command.replace("quern-sim test ", "quern-sim test --no-confirm ")


class ConsoleTest(SandboxTest):
    def console(self, text, notes, rewrite=unconfirmed):
        for command, shown in re.findall(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", text, re.M):
            printed = self.execute("bash", "-c", rewrite(prepared(command, notes)), status=int("FAILED" in shown))
            printed = printed.replace(" --no-confirm\n", "\n")
            self.assertRegex(printed.strip(), re.compile(rf"\A{pattern(shown)}\Z", re.S), f"\n{printed}")


class Tutorial(ConsoleTest):
    def test_the_tutorial(self):
        (_, copy, _), fails, replays, passes, (_, regression, notes) = blocks(TUTORIAL)
        regression = unconfirmed(regression)
        self.execute("bash", "-ec", copy.replace("/usr/share/doc/quern", str(SOURCE)))
        self.folder /= "payments"
        self.console(*fails[1:])
        self.console(*replays[1:])
        self.assertTrue((self.folder / "quern-scenarios/crash-before-delete.html").exists())

        apply_the_fix(self.folder)
        self.console(*passes[1:])
        self.assertIn("PASSED", self.execute("bash", "-ec", prepared(regression, notes)))
        self.assertIn('name="crash-before-delete"', (self.folder / "consumer.xml").read_text())

        # The job in CI notices when the bug comes back.
        shutil.copytree(EXAMPLE, self.folder, dirs_exist_ok=True)
        self.assertIn("+ 1|ada|1999", self.execute("bash", "-ec", prepared(regression, notes), status=1))

    def test_the_readme_shows_the_same_run(self):
        ((_, text, _),) = blocks("README.md", "tests/consumers/tutorial_test.py")
        self.assertEqual(text, list(blocks(TUTORIAL))[1][1])

    def test_the_listings_are_from_the_example(self):
        listings = re.findall(r"^```python\n(.*?)^```$", (SOURCE / TUTORIAL).read_text(), re.M | re.S)
        self.assertEqual(len(listings), 3)
        for listing, name in zip(listings, ("payments/worker.py", "invoices/worker.py", "invoices/outbox_worker.py")):
            self.assertIn(listing, (EXAMPLE.parent / name).read_text())


class Fixture(SandboxTest):
    def write(self, name, heading):
        (self.folder / name).write_text(section_blocks(heading, "testing-consumers.md")[0])


class Pytest(Fixture):
    def test_the_fixture(self):
        self.write("orders_test.py", "With pytest")
        self.assertIn("2 passed", self.execute("python3", "-m", "pytest", "orders_test.py"))


class Node(Fixture):
    def test_the_fixture(self):
        self.write("orders.test.js", "With Node.js")
        output = self.execute("node", "--test-reporter=tap", "orders.test.js", NODE_PATH=node_modules(BUILD))
        self.assertIn("# pass 1\n", output)


if __name__ == "__main__":
    unittest.main()
