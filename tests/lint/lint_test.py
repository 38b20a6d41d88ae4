#!/usr/bin/python3
"""Tests lint.py with the real linters on temporary git repositories."""
import contextlib
import io
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import clang_tidy
import compiles_alone
import lint
from new_files import new_files

BAD_CC = "int* nothing() { return 0; }\n"
BAD_SH = "#!/bin/sh\necho $1\n"
UNTYPED = "def same(value):\n    return value\n"


def text(word):
    return "".join(f"{word}_{number} = '{word * 5}'\n" for number in range(20))


class Repository(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root, self.build = self.folder / "the repo", self.folder / "build"
        self.root.mkdir()
        self.build.mkdir()
        self.ci = os.environ.get("CI")
        env = {name: value for name, value in os.environ.items() if name != "CI" and not name.startswith("GIT_")}
        env.update(XDG_CACHE_HOME=str(self.folder / "cache"), GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1")
        self.enterContext(mock.patch.dict(os.environ, env, clear=True))
        self.git("init", "-b", "main")
        (self.build / "compile_commands.json").write_text("[]")

    def git(self, *arguments):
        return subprocess.run(["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *arguments],
                              cwd=self.root, check=True, capture_output=True, text=True).stdout.strip()

    def write(self, files):
        for name, content in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(content)

    def commit(self, files=None):
        self.write(files or {})
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "-m", "Change")
        return self.git("rev-parse", "HEAD")

    def start(self, files=None):
        self.baseline = self.commit(files)

    def need(self, name):
        if not self.ci and not shutil.which(lint.LINTERS[name].program):
            self.skipTest(f"{name} is not installed")

    def expect(self, status, *names, first=None):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            result = lint.main([first or str(self.build), *names], self.root, self.baseline)
        self.assertEqual(result, status, output.getvalue())
        return output.getvalue()


class NewFiles(Repository):
    def setUp(self):
        super().setUp()
        self.start({"a.py": text("a"), ".gitignore": "ignored\n"})

    def assert_new(self, *files):
        self.assertEqual(new_files(self.root, self.baseline), list(files))

    def assert_new_at_every_stage(self, *files):
        self.assert_new(*files)
        self.git("add", "--all")
        self.assert_new(*files)
        self.commit()
        self.assert_new(*files)

    def test_added_files_are_new_unless_ignored(self):
        self.write({"b é.py": text("b"), "ignored": "x"})
        self.assert_new_at_every_stage("b é.py")

    def test_repository_is_untouched(self):
        self.write({"b.py": text("b")})
        before = self.git("status", "--short"), self.git("count-objects")
        self.assert_new("b.py")
        self.assertEqual((self.git("status", "--short"), self.git("count-objects")), before)

    def test_moves_keep_old_files_old_and_new_files_new(self):
        self.commit({"n.py": text("n")})
        (self.root / "a.py").rename(self.root / "b.py")
        (self.root / "n.py").rename(self.root / "m.py")
        self.assert_new_at_every_stage("m.py")

    def test_staged_move_with_unstaged_rewrite(self):
        self.git("mv", "a.py", "b.py")
        self.write({"b.py": text("b")})
        self.assert_new()

    def test_half_staged_move(self):
        (self.root / "a.py").rename(self.root / "b.py")
        self.git("add", "b.py")
        self.assert_new()

    def test_path_vacated_earlier(self):
        self.git("mv", "a.py", "b.py")
        self.commit()
        self.write({"a.py": text("a") + "more = 1\n"})
        self.assert_new_at_every_stage("a.py")

    def test_path_vacated_in_the_same_commit(self):
        self.write({"b.py": text("a"), "a.py": text("other")})
        self.assert_new_at_every_stage("a.py")

    def test_copies_and_split_off_files_are_new(self):
        self.write({"copy.py": text("a"), "a.py": text("a") + "more = 1\n"})
        self.assert_new_at_every_stage("copy.py")
        self.write({"split.py": text("a")[100:], "a.py": text("a")[:100]})
        self.assert_new_at_every_stage("copy.py", "split.py")

    def test_shared_boilerplate_is_no_rename(self):
        header = "#pragma once\n#include <string>\n#include <vector>\nnamespace quern {\n%s\n}  // namespace quern\n"
        self.start({"old.h": header % "int f();", "empty.py": ""})
        self.git("rm", "old.h", "empty.py")
        self.write({"new.h": header % "void g();", "blank.py": ""})
        self.assert_new_at_every_stage("blank.py", "new.h")

    def test_restored_file_is_old(self):
        self.git("rm", "a.py")
        self.commit()
        self.git("revert", "--no-edit", "HEAD")
        self.assert_new()

    def test_merge_keeps_what_the_branch_knew(self):
        self.git("switch", "-c", "side")
        self.git("mv", "a.py", "b.py")
        self.commit()
        self.commit({"b.py": text("b"), "a.py": text("other")})
        self.git("switch", "main")
        self.commit({"c.py": text("c")})
        self.git("merge", "--no-commit", "side")
        self.assert_new_at_every_stage("a.py", "c.py")


class Linters(Repository):
    def check(self, name, suffix, good, bad, finding, comment="#"):
        self.need(name)
        self.start({f"old{suffix}": bad})
        self.write({f"tests/lint/good{suffix}": good})
        self.assertIn("clean (new files: 1)", self.expect(0, name))
        for source, target in ("old", "moved"), ("moved", "again"):
            self.git("mv", source + suffix, target + suffix)
            self.commit()
            self.commit({target + suffix: bad + "".join(f"{comment} {target} {line}\n" for line in range(50))})
        self.expect(0, name)
        self.write({f"old{suffix}": bad + f"{comment} new\n"})
        output = self.expect(1, name)
        self.assertIn(finding, output)
        self.assertIn(f"old{suffix}", output)
        self.assertNotIn(f"again{suffix}", output)

    def test_flake8(self):
        self.check("flake8", ".py", f"x = '{'x' * 114}'\n", f"x = '{'x' * 115}'\n", "E501")

    def test_mypy(self):
        self.check("mypy", ".py", "x: int = 1\n", UNTYPED, "no-untyped-def")

    def test_shellcheck(self):
        self.check("shellcheck", ".sh", '#!/bin/sh\necho "$1"\n', BAD_SH, "SC2086")

    def test_shellcheck_by_shebang(self):
        self.check("shellcheck", "", '#!/usr/bin/env bash\necho "$1"\n', BAD_SH, "SC2086")

    def test_eslint(self):
        self.check("eslint", ".js", "export const x = document?.title ?? 1;\n", "unknown();\n", "no-undef", "//")

    def test_clang_tidy(self):
        self.check("clang-tidy", ".cc", "int one() { return 1; }\n", BAD_CC, "modernize-use-nullptr", "//")

    def test_only_source_needs_types(self):
        self.need("mypy")
        self.start({"bench/old.py": UNTYPED})
        self.write({"tests/lint/a_test.py": UNTYPED, "tests/clients/story.py": UNTYPED, "bench/b_test.py": UNTYPED,
                    "bench/main.py": "import old\n", "docs/main.py": "x = 1\n"})
        self.expect(0, "mypy")
        self.write({"tests/lint/tool.py": UNTYPED})
        self.assertIn("tool.py", self.expect(1, "mypy"))

    def test_tests_are_linted(self):
        self.need("flake8")
        self.start()
        self.write({"tests/a_test.py": "import os\n"})
        self.assertIn("F401", self.expect(1, "flake8"))


class ClangTidy(Repository):
    def setUp(self):
        super().setUp()
        self.need("clang-tidy")
        self.start({"old.h": '#include "inner.h"\ninline ' + BAD_CC, "inner.h": "using Value = long;\n"})

    def test_only_new_headers_are_reported(self):
        self.write({"a.cc": '#include "old.h"\n'})
        self.expect(0)
        self.write({"unused.h": "#pragma once\n#include <cstddef>\ninline " + BAD_CC})
        self.assertRegex(self.expect(1), "unused.h:3.*modernize-use-nullptr")

    def test_compile_error_in_an_old_header_fails(self):
        self.write({"a.cc": '#include "old.h"\n', "inner.h": '#include "absent.h"\n'})
        self.assertIn("absent.h", self.expect(1))

    def test_flags_come_from_the_unity_file_or_a_neighbour(self):
        entries = []
        for name, line in ("a", f'#include "{self.root}/a/a.cc"'), ("b", '#line 1 "b/b.cc"'):
            (self.build / f"{name}.cxx").write_text(line + "\n")
            entries.append({"directory": str(self.build), "file": f"{name}.cxx",
                            "command": f"g++ -DIN_{name}=1 -Wshadow=local -include pch.hxx -c {name}.cxx"})
        self.write({name: f"static_assert(IN_{name[0]});\n" for name in ("a/a.cc", "b/b.cc", "b/unlisted.h")})
        self.expect(1)
        (self.build / "compile_commands.json").write_text(json.dumps(entries))
        self.expect(0)

    def test_a_module_is_one_unit_and_findings_name_their_own_lines(self):
        self.write({"m/a.cc": '#include <vector>\n#include "b.h"\nint one() { return 1; }',
                    "m/b.cc": "#include <vector>\n\n" + BAD_CC, "m/b.h": "#pragma once\n",
                    "m/unused.h": "#pragma once\ninline int* none() { return 0; }\n"})
        with mock.patch("subprocess.run", wraps=subprocess.run) as run:
            output = self.expect(1)
        self.assertEqual(sum("--quiet" in call.args[0] for call in run.call_args_list), 1)
        self.assertEqual(sorted(re.findall(r"(?m)/(m/.*?:\d+):.*\[([\w-]+),", output)),
                         [("m/b.cc:3", "modernize-use-nullptr"), ("m/unused.h:2", "modernize-use-nullptr")])

    def test_checks_of_the_main_file_reach_every_source(self):
        self.write({"m/a.cc": "#include <vector>\nusing std::vector;  // no vector follows\n",
                    "m/b.cc": "#include <vector>\nstd::vector<int> numbers() { return {}; }\n",
                    "m/c.cc": "#include <vector>\n#include <vector>\n"})
        output = self.expect(1)
        self.assertRegex(output, "m/a.cc:2:.*misc-unused-using-decls")
        self.assertRegex(output, "m/c.cc:2:.*readability-duplicate-include")

    def test_files_whose_private_names_collide_are_still_checked(self):
        self.write({"m/a.cc": "static int one() { return 1; }\n", "m/b.cc": "static int one() { return 1; }\n"})
        self.expect(0)
        self.write({"m/0.cc": "int* first() { return 0; }\n", "m/c.cc": BAD_CC})
        self.assertRegex(self.expect(1), "(?s)m/0.cc:1:.*modernize-use-nullptr.*m/c.cc:1:.*modernize-use-nullptr")

    def test_tests_may_reuse_names(self):
        self.write({f"m/{name}_test.cc": "namespace {\n" + BAD_CC + "}  // namespace\n" for name in "ab"})
        self.assertEqual(re.findall(r"m/(.)_test.cc:2:.*\[(\w+)", self.expect(1)),
                         [("a", "modernize"), ("b", "modernize")])

    def test_cache(self):
        def runs(status):
            with mock.patch("subprocess.run", wraps=subprocess.run) as run:
                self.expect(status)
            return sum(self.root / "a.cc" in call.args[0] for call in run.call_args_list)

        self.write({"a.cc": '#include "old.h"\nValue zero() { return 0; }\n'})
        self.assertEqual([runs(0), runs(0)], [1, 0])
        config = self.folder / "config"
        config.write_text("Checks: '-*,modernize-use-trailing-return-type'\n")
        with mock.patch.object(clang_tidy, "CONFIG", config):
            self.assertEqual(runs(1), 1)
        self.write({"inner.h": "using Value = long*;\n"})
        self.assertEqual([runs(1), runs(1)], [1, 1])


class CompilesAlone(Repository):
    def failures(self, files):
        """a.cc and b.cc are one unity file. Files that include common.h share a precompiled header."""
        self.write({"sim/common.h": "#pragma once\n", "sim/a.h": "#pragma once\nusing A = int;\n",
                    "sim/a.cc": '#include "sim/a.h"\n#include "sim/common.h"\n'} | files)
        (self.build / "unity.cxx").write_text("".join(f'#include "{self.root}/sim/{name}.cc"\n' for name in "ab"))
        entry = {"directory": str(self.build), "file": "unity.cxx", "command": "c++ -DOF_TARGET=1 -c unity.cxx"}
        (self.build / "compile_commands.json").write_text(json.dumps([entry]))
        compiles_alone.reached.cache_clear()
        with contextlib.redirect_stdout(io.StringIO()) as out, mock.patch("compiles_alone.SMALLEST_GROUP", 2):
            status = compiles_alone.main(self.build, self.root)
        named = re.findall(r"(\S+) does not compile alone", out.getvalue())
        self.assertEqual(status, 1 if named else 0)
        return named

    def test_a_source_gets_the_flags_of_its_target(self):
        self.assertEqual(self.failures({"sim/b.cc": '#include "sim/common.h"\nstatic_assert(OF_TARGET);\n'}), [])

    def test_a_source_that_relies_on_its_neighbours_include_fails(self):
        self.assertEqual(self.failures({"sim/b.cc": '#include "sim/common.h"\nA b;\n'}), ["sim/b.cc"])

    def test_an_include_that_is_switched_off_does_not_count(self):
        files = {"sim/b.cc": '#include "sim/common.h"\n#if 0\n#include "sim/a.h"\n#endif\nA b;\n'}
        self.assertEqual(self.failures(files), ["sim/b.cc"])

    def test_a_header_that_relies_on_its_users_include_fails(self):
        files = {"sim/b.h": '#include "sim/common.h"\nextern A b;\n',
                 "sim/b.cc": '#include "sim/a.h"\n#include "sim/b.h"\n'}
        self.assertEqual(self.failures(files), ["sim/b.h"])


class Environment(Repository):
    def setUp(self):
        super().setUp()
        self.start({"old.py": UNTYPED})
        self.commit({"new.sh": BAD_SH})

    def test_packages(self):
        self.assertEqual(self.expect(0, first="--packages"), "shellcheck\n")
        self.write({"tests/a_test.py": "", "a.h": ""})
        self.assertEqual(self.expect(0, first="--packages"), "flake8\nshellcheck\nclang-tidy-22\n")
        self.write({"bench/peers/load/nats.cc": ""})
        self.assertEqual(self.expect(0, "clang-tidy", first="--packages"), "clang-tidy-22\nlibnats-dev\n")

    def test_missing_linter(self):
        (self.folder / "git").symlink_to(shutil.which("git"))
        os.environ["PATH"] = str(self.folder)
        self.assertRegex(self.expect(77), "(?m)^skipped: .*shellcheck$")
        os.environ["CI"] = "1"
        self.assertNotIn("skipped", self.expect(1))
        (self.root / "new.sh").unlink()
        self.expect(0)

    def test_shallow_clone_and_archive(self):
        self.git("clone", "--depth=1", self.root.as_uri(), str(self.folder / "clone"))
        self.root = self.folder / "clone"
        self.assertRegex(self.expect(77), "^skipped: .*shallow")
        shutil.rmtree(self.root / ".git")
        self.assertRegex(self.expect(77), "^skipped: .*not a git checkout")
        self.assertEqual(self.expect(0, first="--packages"), "")


if __name__ == "__main__":
    unittest.main()
