"""A temporary directory and a clean environment in which tests run `quern-sim` as a user would."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).absolute().parent
SOURCE = HERE.parents[1]
BUILD = pathlib.Path(os.environ["QUERN_BUILD"])
sys.path += [str(SOURCE / "tests/clients"), str(SOURCE / "tests/operation")]


class SandboxTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="quern-consumers-")))
        self.environment = {"PATH": f"{BUILD}/bin:/usr/bin:{os.environ['PATH']}", "HOME": str(self.folder),
                            "LANG": "C.UTF-8"}
        self.environment |= {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}

    def start(self, *command, **variables):
        process = subprocess.Popen(list(map(str, command)), cwd=self.folder, env=self.environment | variables,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   text=True)
        self.enterContext(process)
        self.addCleanup(process.terminate)
        return process

    def execute(self, *command, status=0, **variables):
        """Returns both output streams as one text."""
        process = self.start(*command, **variables)
        output = process.communicate()[0]
        self.assertEqual(process.returncode, status, f"{command}\n{output}")
        return output
