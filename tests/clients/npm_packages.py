"""The packages for JavaScript that tests need and Debian lacks."""
import pathlib
import shutil
import subprocess

HERE = pathlib.Path(__file__).absolute().parent


def node_modules(build):
    """Installs the packages of the lock file into the build, unless they are there."""
    folder = build / "clients"
    installed, wanted = folder / "installed", (HERE / "package-lock.json").read_text()
    if not installed.exists() or installed.read_text() != wanted:
        folder.mkdir(exist_ok=True)
        for name in "package.json", "package-lock.json":
            shutil.copy(HERE / name, folder)
        subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=folder, check=True, timeout=400)
        installed.write_text(wanted)
    return str(folder / "node_modules")
