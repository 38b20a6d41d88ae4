"""The files that users keep in their own repositories: a queue file, and a saved consumer scenario."""
import shutil

from releases import RECORDED, SOURCE

WORKER = "python3", "-S", "tiny_worker.py"
CHECK = """sort "$QUERN_SIM_DIR/done" | uniq -d | sed 's/^/done twice: /' | { ! grep .; }"""


def apply_queues(site, release):
    """Returns what the release's queue file makes of each queue."""
    created = site.json("queue", "apply", RECORDED / f"{release}-queues.toml")["created"]
    shown = {name: site.json("queue", "show", name) for name in sorted(created)}
    return {name: {key: one[key] for key in ("attributes", "tags")} for name, one in shown.items()}


def install_worker(site):
    shutil.copy(SOURCE / "tests/consumers/tiny_worker.py", site.folder)


def save_scenario(site):
    """Tests a worker that is not idempotent. Returns the file in which quern-sim saves the failure."""
    install_worker(site)
    (site.folder / "orders.txt").write_text('a\tfirst "order" ✓\nb\tsecond\\order\n', encoding="utf-8")
    site.run("quern-sim", "test", "--queue", "orders.fifo", "--dead-letter-queue", "dead.fifo", "--send", "orders.txt",
             "--workers", 1, "--setup", "touch was-set-up", "--check", CHECK, "--no-shrink", "--", *WORKER, check=False)
    saved, = (site.folder / "quern-scenarios").glob("*.plan")
    return saved
