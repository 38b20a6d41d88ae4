"""Lists what programs can rely on in a release: flags, configuration keys, JSON fields, metrics and routes.

The same code records a release and examines today's programs. Each function returns {name: sorted list of facts}.
"""
import json
import re
import subprocess

from releases import ADMIN_SECRET, FIRST, RECORDED, RELEASES, THIRD, fetch, json_lines, until

FIRST_COMMANDS = """version
queue create jobs --tag team=billing --visibility 1h
queue set jobs --max-messages 100
send jobs one
send jobs --lines lines
peek jobs
receive jobs
visibility jobs RECEIPT 2h
delete jobs RECEIPT
receive jobs --delete
queue show jobs
queue list
queue show missing
queue create jobs --max-messages 1
queue frobnicate
user create worker
user grant worker all --prefix jobs
user revoke worker purge --prefix jobs
user list
user delete worker
cluster status
cluster transfer-leader 1 1
queue create brief
queue purge brief
queue delete brief
bench --seconds 1 --in-flight 1"""

SECOND_COMMANDS = """queue create dead
queue create tasks --dead-letter-queue dead --max-receives 3 --priorities 2
queue create orders.fifo
send orders.fifo paid --group order-7 --deduplication-id payment-12 --attribute kind=card
peek orders.fifo
receive orders.fifo
queue show tasks
queue sources dead
queue tag jobs stage=test
queue owner jobs
queue pause tasks
queue resume tasks
explain jobs
redrive start dead --to tasks
redrive list dead
user create reader
user add-key reader
user share reader 10
cluster plan
cluster set replace_after=20m
cluster safe-to-stop 1
events
disk
doctor
upgrade check
errors queue_full
backup create backups
backup list backups
backup verify backups
backup send backups jobs --to tasks
certificate authority --directory certificates
certificate node 1 --cluster 6f1d0c5a9b7e4c21a3d84e0f52b96c17 --host localhost --directory certificates
init --nodes 127.0.0.1 --directory made"""

# Also of the second release, but run at the first receive: `consumers_known_ms` appears only in a leader's first
# minute, and a consumer without a lease is listed for only a minute.
EARLY_COMMANDS = "consumers jobs", "top --once"

THIRD_COMMANDS = """queue apply queues.toml --dry-run
queue apply queues.toml
queue apply lines
queue create wide --partitions 2 --min-partitions 2 --late-deletes accept
queue set wide --late-deletes default
queue show wide
send jobs --lines lines --raw
cluster set late_deletes=accept
cluster set encrypted_disks=on
cluster set balance=repair
cluster set replication=1
cluster set metadata_replicas=3
cluster set level=7
backup send backups jobs --to tasks --skip 1
backup prune backups --keep 1 --dry-run
backup prune backups --keep-within 30d --grace 1h
init --nodes localhost --port 8400 --tls --name queue.example.org --directory made-with-tls"""

# Their fields fill in as the node gathers statistics.
SETTLING = "cluster status", "cluster plan", "top --once", "events", "consumers jobs"
# These depend on the machine.
UNSTABLE = re.compile(r"problems\[\]|found\[\]")

PAGES = "/health", "/ready", "/metrics"
SECOND_PAGES = "/drained", "/safe-to-stop", "/host/drained", "/host/safe-to-stop", "/metrics/queues", "/", "/live"
CONSOLE = {"me": {}, "queue/list": {}, "queue/show": {"queue": "jobs"}, "peek": {"queue": "jobs"},
           "explain": {"queue": "jobs"}, "send": {"queue": "jobs", "body": "x"}, "queue/purge": {"queue": "tasks"},
           "user/list": {}, "user/create": {"user": "viewer"}, "queue/set": {}, "redrive/start": {},
           "redrive/cancel": {}, "user/grant": {}, "user/revoke": {}, "cluster/drain": {}, "cluster/undrain": {},
           "cluster/remove": {}, "cluster/transfer-leader": {}, "sign-out": {}}

FIRST_KEYS = """role = "all"
admin_key_id = "admin"
election_timeout_ms = 1000
heartbeat_interval_ms = 100
clock_uncertainty_ms = 50
log_level = "info"
log_file = "{folder}/log"
"""
SECOND_KEYS = """join = ["127.0.0.1:7500"]
announce = true
zone = "a"
cores = 1
sqs = "127.0.0.1:9324"
sqs_region = "us-east-1"
client_memory_mib = 512
message_memory_mib = 4096
log_format = "json"
audit_file = "{folder}/audit"
audit_level = "changes"
trace_file = "{folder}/trace"
scrub_interval_ms = 604800000
scrub_mib_per_second = 16
core_files = false
"""
THIRD_KEYS = """emulator = false
sqs_region_in_urls = true
sqs_url = "https://queue.example.org/sqs"
trusted_proxies = ["127.0.0.0/8"]
http_idle_timeout = "75s"
http_tls_min_version = "1.2"
founding_pause_ms = 1200
"""
PUBLIC_TLS_KEYS = """[public_tls]
certificate = "{folder}/certificates/node-1.crt"
key = "{folder}/certificates/node-1.key"
ports = ["sqs", "admin", "client"]
"""
TLS_KEYS = """[tls]
certificate = "{folder}/certificates/node-1.crt"
key = "{folder}/certificates/node-1.key"
authority = "{folder}/certificates/authority.crt"
clients_need_certificates = true
"""
JOINER_KEYS = """cluster = "6f1d0c5a9b7e4c21a3d84e0f52b96c17"
join = ["127.0.0.1:7500"]
client = "0.0.0.0:7400"
peer = "0.0.0.0:7500"
advertise = "localhost"
unencrypted = true
data = "{folder}/joiner"
secret_file = "{folder}/cluster.secret"
"""

# Each event, and each action that needs no worker.
RULES = """on receive orders/1 delivery=2 after: expire
on receive orders after: overlap
on send before: drop attempts=all
on delete orders/2 before: error code=throttled scope=entry attempts=all
on change_visibility after: fault partition a=@leader b=@followers for=2s
on point charged orders/3: expire
"""


def flags(site, *command):
    """Walks the help texts."""
    text = site.run(*command, "--help").stdout
    options = re.search(r"^Options:\n(.*?)(\n\n|\Z)", text, re.M | re.S)[1]
    names = [name for line in re.findall(r"^  (-\S+)", options, re.M) for name in line.split(",")]
    found = {" ".join(command): sorted(names)}
    for below in re.findall(r"^\w[\w ]*commands:\n(.*?)(?:\n\n|\Z)", text, re.M | re.S):
        for name in re.findall(r"^  ([\w-]+)", below, re.M):
            found |= flags(site, *command, name)
    return found


def accepted_keys(site, release):
    """An unknown key is an error, so a file that passes the check has only known ones."""
    files = {"member": FIRST_KEYS + site.configuration(1)}
    if release != FIRST:
        files = {"member": SECOND_KEYS + files["member"] + TLS_KEYS, "joiner": JOINER_KEYS}
    if release == THIRD:
        files["member"] = THIRD_KEYS + files["member"] + PUBLIC_TLS_KEYS
    found = {}
    for name, text in files.items():
        (site.folder / "keys.toml").write_text(text.format(folder=site.folder))
        site.run("quernd", "--config", site.folder / "keys.toml", "--check")
        found[name] = sorted(set(re.findall(r"^(\w+) =", text, re.M)))
    return found


def fields(value, path=""):
    """Returns the path and type of each value. Null stands for any type."""
    if isinstance(value, dict):
        return {field for key, one in value.items() for field in fields(one, f"{path}.{key}")} | {path + ":object"}
    if isinstance(value, list):
        return {field for one in value for field in fields(one, path + "[]")} | {path + ":list"}
    kind = {str: "text", bool: "boolean", int: "number", float: "number"}.get(type(value))
    return {path, f"{path}:{kind}"} if kind else {path}


def facts_of(values):
    found = {field for value in values for field in fields(value) if not UNSTABLE.search(field)}
    return found | {field.split(":")[0] for field in found}


def commands(site, release, expected):
    (site.folder / "lines").write_text("two\nthree\nfour\n")
    (site.folder / "certificates").mkdir()
    (site.folder / "queues.toml").write_bytes((RECORDED / f"{THIRD}-queues.toml").read_bytes())
    found, receipt = {}, ""
    scripts = (FIRST_COMMANDS, SECOND_COMMANDS, THIRD_COMMANDS)[:RELEASES.index(release) + 1]
    script = "\n".join(scripts).splitlines()
    if release != FIRST:
        after_receive = script.index("receive jobs") + 1
        script[after_receive:after_receive] = EARLY_COMMANDS
    for command in script:
        def run():
            done = site.quern("--json", *command.replace("RECEIPT", receipt).split(), check=False)
            printed = json_lines(done.stdout) + json_lines("\n".join(re.findall(r"^\{.*", done.stderr, re.M)))
            found[command] = facts_of(printed) | (set() if command == "doctor" else {f"exit {done.returncode}"})
            return printed
        printed = run()
        if command in SETTLING:
            until(lambda: found[command] >= set(expected.get(command, ())) or run() and False, f"{command} is complete")
        if command == "receive jobs":
            receipt = printed[0]["receipt"]
    return found


def series(text):
    """Returns each family's type, and each series with its labels."""
    found = {f"{name} is a {kind}" for name, kind in re.findall(r"^# TYPE (\S+) (\w+)", text, re.M)}
    names = re.findall(r"^(quern_\w+(?:\{.*\})?) ", text, re.M)
    return found | {re.sub(r'\b(version|level|le|queue)="[^"]*"', r"\1", name) for name in names}


def metrics(site, release):
    paths = ["/metrics"] + ([] if release == FIRST else ["/metrics/queues"])
    return {path: series(fetch(site.nodes[0].url() + path)[1]) for path in paths}


def routes(site, release):
    url = site.nodes[0].url()
    if release == FIRST:
        return {f"GET {path}": {f"status {fetch(url + path)[0]}"} for path in PAGES}
    headers = {"X-Quern": "1", "Origin": url}
    login = json.dumps({"key": "admin", "secret": ADMIN_SECRET}).encode()
    headers["Cookie"] = fetch(url + "/api/sign-in", login, headers)[2]["Set-Cookie"].split(";")[0]
    found = {f"GET {path}": {f"status {fetch(url + path, None, headers)[0]}"} for path in PAGES + SECOND_PAGES}
    for name, given in CONSOLE.items():
        status, body, _ = fetch(f"{url}/api/{name}", json.dumps(given).encode(), headers)
        found[f"POST /api/{name}"] = facts_of([json.loads(body)]) | {f"status {status}"}
    if release == THIRD:
        for path in "/health", "/ready":
            found[f"GET {path} on the SQS port"] = {f"status {fetch(f'http://{site.nodes[0].host}:9324{path}')[0]}"}
    return found


def stand_ins(site):
    """The first line and the routes of the two servers that users start in their own tests."""
    found = {}
    site.environment["TMPDIR"] = str(site.folder)
    controls = [("/rules", RULES.encode()), ("/rules", None), ("/advance?by=1s", b""), ("/timeline", None),
                ("/reset", b"")]
    for command, requests in ("quern dev --emulator", [("/ready", None)]), ("quern-sim serve", controls):
        server = site.begin(*command.split(), "--port", 0, "--json", "--queues", "queues.toml", stdout=subprocess.PIPE)
        started = json.loads(server.stdout.readline())
        found[command] = facts_of([started])
        for path, body in requests:
            status, text, headers = fetch(started["endpoint"] + path, body)
            values = [json.loads(text)] if "json" in headers.get("Content-Type", "") else []
            found[f"{command}: {'GET' if body is None else 'POST'} {path}"] = facts_of(values) | {f"status {status}"}
        server.terminate()
        found[command].add(f"exit {server.wait(60)}")
    return found


def examine(site, release, expected_commands):
    """`site` is a new cluster of one node; for the third release, with an SQS port."""
    found = {"flags": flags(site, "quern") | flags(site, "quernd"),
             "commands": commands(site, release, expected_commands),
             "keys": accepted_keys(site, release),
             "metrics": metrics(site, release),
             "routes": routes(site, release)}
    if release == THIRD:
        found["flags"] |= flags(site, "quern-sim")
        found["stand-ins"] = stand_ins(site)
    return {kind: {name: sorted(facts) for name, facts in part.items()} for kind, part in found.items()}
