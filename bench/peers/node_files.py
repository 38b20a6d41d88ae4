"""Writes the files of Quern nodes that `quern init` does not set up, for the benchmarks and the Python tests.

It writes only the given settings, so that the caller decides which releases accept the files.
"""
import json
import subprocess
from pathlib import Path
from typing import Mapping, Sequence

CLUSTER_ID = "6f1d0c5a9b7e4c21a3d84e0f52b96c17"
Table = Mapping[str, str | int | Path]


def write_secret(file: Path, text: str) -> None:
    file.touch(mode=0o600)
    file.write_text(text + "\n")


def lines_of(table: Table) -> str:
    return "".join(f"{key} = {json.dumps(value, default=str, ensure_ascii=False)}\n" for key, value in table.items())


def node_config(folder: Path, number: int, settings: Table, founders: Sequence[Table], tls: bool = False) -> str:
    """`folder` holds cluster.secret, admin.secret and, for TLS, the files of certify(). Founders get the IDs from 1."""
    text = lines_of({"node": number, "cluster": CLUSTER_ID, "secret_file": folder / "cluster.secret",
                     "admin_secret_file": folder / "admin.secret", **settings})
    if tls:
        text += "[tls]\n" + lines_of({"certificate": folder / f"node-{number}.crt",
                                      "key": folder / f"node-{number}.key", "authority": folder / "authority.crt"})
    return text + "".join("[[nodes]]\n" + lines_of({"id": id, **founder}) for id, founder in enumerate(founders, 1))


def certify(quern: Path, folder: Path, hosts: Sequence[str]) -> None:
    """Makes a CA, and a certificate for the node on each host. The nodes get the IDs from 1."""
    of_nodes = [["node", str(number), "--cluster", CLUSTER_ID, "--host", host] for number, host in enumerate(hosts, 1)]
    for words in [["authority"], *of_nodes]:
        subprocess.run([str(quern), "certificate", *words, "--directory", str(folder)], stdout=subprocess.DEVNULL,
                       check=True, timeout=120)
