"""The packages: their contents in every run; in the slow one, their life in a bare Debian, which needs root."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
import unittest

from documents_test import blocks, pattern
from s3_mock import Bucket
from site_of_nodes import PROGRAMS, SOURCE, address

THREE_NODES = f"""
    cd "$(mktemp -d)"
    quern init --nodes {address(1)},{address(2)},{address(3)} >printed
    trap 'kill $(jobs -p); wait' EXIT
    source <(grep -E '^  (quernd|export)' printed) 2>log
    for i in $(seq 1200); do quern --timeout 5 cluster status >/dev/null 2>&1 && break; sleep 0.05; done
    quern queue create jobs
    quern send jobs hello
    quern receive jobs --delete --wait 5s
"""


def run(*words, **options):
    done = subprocess.run(list(map(str, words)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900, **options)
    assert done.returncode == 0, f"{words}: {done.stdout[-3000:]}"
    return done.stdout


class Packed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.packages = cls.pack("first")
        cls.deb, cls.archive = next(cls.packages.glob("quern_*.deb")), next(cls.packages.glob("*.tar.gz"))

    @classmethod
    def pack(cls, name, *options):
        run(SOURCE / "system/cmake/package.sh", PROGRAMS.parent, cls.folder / name, *options)
        return cls.folder / name


class Contents(Packed):
    def test_another_server_can_be_packed(self):
        packages = self.pack("other", "-D", f"CPACK_QUERN_SERVER={PROGRAMS / 'quern-disk'}")
        run("dpkg-deb", "--extract", next(packages.glob("quern_*.deb")), packages / "files")
        for programs in packages / "files/usr/bin", packages / "image/usr/bin":
            self.assertEqual(run(programs / "quernd", "--version"), run(PROGRAMS / "quern-disk", "--version"))

    def test_the_archive_runs_with_its_own_libraries(self):
        run("tar", "-C", self.folder, "-xf", self.archive)
        tree = self.folder / self.archive.name.removesuffix(".tar.gz")
        outside = [line for line in run("ldd", *(tree / "bin").iterdir()).splitlines() if "=>" in line and str(tree) not in line]
        self.assertEqual([line for line in outside if not re.search(r"lib[cm]\.so", line)], [])
        self.assertIn("hello", run("bash", "-ec", THREE_NODES, env={"PATH": f"{tree}/bin:/usr/bin:/bin", "TMPDIR": str(self.folder)}))
        self.assertIn("canary: the planted bug", run("quern-sim", "run", "--seeds", "1..1", env={"PATH": f"{tree}/bin"}))

    def test_the_tutorial_finds_its_bug_without_root_or_a_compiler(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        root.chmod(0o777)
        run("dpkg-deb", "--extract", self.deb, root / "files")
        for tool in "bash", "sh", "cp", "chmod", "rm", "python3", "sqlite3":
            (root / "files/usr/bin" / tool).symlink_to(f"/usr/bin/{tool}")
        (_, copy, _), (_, console, _), *_ = blocks("docs/clients/testing-tutorial.md")
        command, shown = console.removeprefix("$ ").replace("\\\n", "").split("\n", 1)
        script = copy.replace("/usr/", f"{root}/files/usr/") + command + " || echo status $?"
        nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}
        printed = run("bash", "-ec", script, cwd=root, env={"PATH": f"{root}/files/usr/bin"}, **nobody)
        self.assertRegex(printed, re.compile(pattern(shown) + r"\s*status 1$", re.S))

    def test_the_archive_and_the_image_reach_s3_with_their_own_libcurl(self):
        run("tar", "-C", self.folder, "-xf", self.archive)
        bucket = Bucket(address(0))
        self.addCleanup(bucket.close)
        image = self.packages / "image"
        for tree in self.folder / self.archive.name.removesuffix(".tar.gz"), image / "usr":
            said = subprocess.run([tree / "bin/quern", "backup", "list", "s3://b/p"], env={**bucket.variables, "LD_DEBUG": "libs"}, capture_output=True, text=True).stderr
            self.assertIn("there is no such backup", said)
            outside = [path for path in re.findall(r"calling init: (\S+)", said) if not path.startswith(str(tree))]
            self.assertEqual([path for path in outside if not re.search(r"/(ld-linux.*|libc|libm|libresolv)\.so", path)], [])
            self.assertEqual([path for path in outside if not (image / path[1:]).exists()], [])
        self.assertGreater((image / "etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE"), 50)

    @unittest.skipUnless(shutil.which("systemd-analyze"), "systemd is not installed")
    def test_the_unit_is_valid_and_confined(self):
        run("dpkg-deb", "--extract", self.deb, self.folder / "files")
        unit = self.folder / "files/lib/systemd/system/quern.service"
        run("systemd-analyze", "security", "--offline=true", "--threshold=20", unit)
        unit.write_text(unit.read_text().replace("/usr/bin/quernd", f"{self.folder}/files/usr/bin/quernd"))
        self.assertNotIn("quern.service", run("systemd-analyze", "verify", "--man=no", unit))


class InDebian(Packed):
    def within(self, script):
        mounted = 'mount -t proc proc "$0/proc" && exec chroot "$0" bash -ec "$1"'
        return run("unshare", "--mount", "--pid", "--fork", "sh", "-c", mounted, self.folder / "debian", script,
                   env={**os.environ, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "TMPDIR": "/tmp"})

    def make_debian(self, *options):
        """Leaves the packages in its root folder, and returns one of a later release."""
        root = self.folder / "debian"
        run("debootstrap", "--variant=minbase", *options, "bookworm", root)
        shutil.copy("/etc/hosts", root / "etc")
        later = next(self.pack("later", "-D", "CPACK_DEBIAN_PACKAGE_RELEASE=2").glob("quern_*.deb"))
        for file in self.deb, later, self.archive:
            shutil.copy(file, root)
        return later


class Systemd(InDebian):
    def test_the_unit_starts_reloads_restarts_and_stops_the_node(self):
        later, root = self.make_debian("--include=systemd,systemd-sysv"), self.folder / "debian"
        self.within(f"apt-get update; apt-get install -y /{self.deb.name}; echo 127.0.0.1 h1 >>/etc/hosts")
        (root / "story").write_text(f"""
            trap 'journalctl -u quern | tail -n 40' ERR
            pid() {{ systemctl show --value -p MainPID quern; }}
            soon() {{ for i in $(seq 600); do eval "$1" >/dev/null 2>&1 && return; sleep 0.1; done; false; }}
            comes_back_after() {{ old=$(pid); kill -$1 $old; soon '[ $(pid) != $old ] && systemctl is-active quern'; }}
            cd /root
            quern init --nodes h1
            install -g quern -m 640 quern-cluster/h1/* /etc/quern && systemctl enable --now quern
            quern queue create kept
            quern send kept survivor
            first=$(pid)
            grep 'Seccomp:.2' /proc/$first/status
            systemctl reload quern
            dpkg -i /{later.name}
            sleep 35
            [ $(pid) = $first ]  # also the watchdog has left it alone
            comes_back_after KILL
            comes_back_after STOP
            quern receive kept --wait 5s | grep survivor
            systemctl stop quern
            [ $(systemctl show --value -p Result quern) = success ]
            cp /etc/quern/node.toml good
            sed -i '1i zoen = "a"' /etc/quern/node.toml
            if systemctl start quern; then false; fi
            sleep 3
            systemctl is-failed quern
            journalctl -u quern | grep 'zoen.*zone'
            cp good /etc/quern/node.toml
            systemctl start quern
            last=$(pid)
            dpkg --remove quern
            [ ! -e /proc/$last ]
            echo the story has ended""")
        (root / "etc/systemd/system/story.service").write_text(
            "[Unit]\nSuccessAction=exit-force\nFailureAction=exit-force\n[Service]\nExecStart=bash -eEx /story\nStandardOutput=file:/said\n")
        subprocess.run(["systemd-nspawn", "--register=no", "--keep-unit", "--private-network", "-D", root, "--boot", "--", "--unit=story.service"],
                       stdin=subprocess.DEVNULL, capture_output=True, timeout=400)
        said = (root / "said").read_text()
        self.assertTrue(said.endswith("the story has ended\n"), said[-6000:])


class BareDebian(InDebian):
    def test_install_run_upgrade_and_purge(self):
        later = self.make_debian()
        self.assertIn("hello", self.within(f"tar -C /opt -xf /{self.archive.name}; PATH=$(echo /opt/quern-*/bin):$PATH" + THREE_NODES))

        begun = time.monotonic()
        self.assertIn("hello", self.within(f"apt-get update; apt-get install -y /{self.deb.name}" + THREE_NODES))
        print(f"from a bare Debian to the first message and a stop: {time.monotonic() - begun:.1f} s")

        # One node as `quern init` tells it for a machine, under the package's user.
        self.within(f"""
            cd /root
            quern init --nodes {address(4)} --data /var/lib/quern
            install -g quern -m 640 quern-cluster/{address(4)}/* /etc/quern
            start() {{
                setpriv --reuid quern --regid quern --clear-groups $(sed -n 's/^ExecStart=//p' /lib/systemd/system/quern.service) &
                for i in $(seq 1200); do quern --timeout 5 cluster status && return; sleep 0.05; done
                false
            }}
            start
            quern queue create kept
            quern send kept survivor
            apt-get install -y /{later.name}
            kill -0 $!
            quern queue show kept
            kill $!
            wait $!
            apt-get purge -y quern
            if [ -e /usr/bin/quernd ] || [ -e /lib/systemd/system/quern.service ] || [ -e /usr/share/quern ]; then false; fi
            apt-get install -y /{later.name}
            start
            quern receive kept --wait 5s | grep survivor
            kill $!
            wait $!
            rm -r /etc/quern/* /var/lib/quern/*
            apt-get purge -y quern
            if [ -e /etc/quern ] || [ -e /var/lib/quern ]; then false; fi""")

    def test_lintian_finds_nothing(self):
        # The packages are for a team's own machines: they close no bug of Debian's, and are not for cross-compiling.
        run("lintian", "--allow-root", "--fail-on", "error,warning", "--suppress-tags",
            "initial-upload-closes-no-bugs,bogus-mail-host,pkg-config-unavailable-for-cross-compilation", *self.packages.glob("*.deb"))

    def test_the_checksums_are_signed_with_the_key_that_is_named(self):
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.folder / "key")
        run("env", f"QUERN_SIGNING_KEY={self.folder}/key", SOURCE / "system/cmake/package.sh", PROGRAMS.parent, self.folder / "signed")
        (self.folder / "signers").write_text("team " + (self.folder / "key.pub").read_text())
        run("sh", "-ec", "ssh-keygen -Y verify -n quern -f ../signers -I team -s SHA256SUMS.sig <SHA256SUMS; sha256sum -c SHA256SUMS", cwd=self.folder / "signed")

    def test_packing_again_gives_the_same_bytes(self):
        self.assertEqual((self.pack("again") / "SHA256SUMS").read_text(), (self.packages / "SHA256SUMS").read_text())

    def test_the_image_runs_as_its_own_user(self):
        buildah = ["buildah", "--root", self.folder / "images", "--runroot", self.folder / "run", "--storage-driver", "vfs"]
        run(*buildah, "build", "--isolation", "chroot", "-t", "quern", "-f", SOURCE / "system/packaging/Containerfile", self.packages / "image")
        within = [*buildah, "run", "--isolation", "chroot", run(*buildah, "from", "quern").split()[-1], "--"]
        run(*within, "quern", "init", "--nodes", "h1", "--directory", "/var/lib/quern/cluster")
        self.assertIn("is valid", run(*within, "quernd", "--config", "/var/lib/quern/cluster/h1/node.toml", "--check"))
        self.assertEqual({path.stat().st_uid for path in (self.folder / "images").rglob("node.toml")}, {10001})


if __name__ == "__main__":
    unittest.main()
