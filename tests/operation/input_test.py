"""Options, files and secrets as people type and save them give the same result as their plainest form."""
import json
import re
import signal
import socket
import unittest

from site_of_nodes import MEMORY_CAP, Site, SiteTest, until

MARK = b"\xef\xbb\xbf"
ACCOUNT = "000000000000"


def saved_forms(line):
    """Returns a file of one line as editors save it."""
    return {"crlf": line + b"\r\n", "mark": MARK + line + b"\n", "space": line + b" \n", "no line end": line,
            "all": MARK + b"\r\n" + line + b" \t\r\n\r\n", "utf-16": (line.decode() + "\r\n").encode("utf-16")}


def save(file, content):
    file.write_bytes(content)
    file.chmod(0o600)
    return file


class Running(SiteTest):
    @classmethod
    def setUpClass(cls):
        cls.site = Site(numbers=(1,))
        cls.addClassCleanup(cls.site.close)
        cls.site.start(QUERND_SQS_REGION="us-east-1")
        cls.host = cls.site.nodes[0].host

    def queue(self, *options, suffix=""):
        name = self._testMethodName[5:60] + suffix
        self.site.quern("queue", "create", name, *options)
        return name

    def show(self, queue):
        return self.site.json("queue", "show", queue)

    def fails(self, status, sentence, *words, **options):
        done = self.site.quern(*words, check=False, **options)
        self.refused(done, status, sentence)
        self.assertLess(len(done.stderr), 400)


class Options(Running):
    def test_numbers_durations_and_sizes(self):
        queue = self.queue()
        for option, field, spellings in (
                ("--max-messages", "queue_messages_max", {"010": 10, "10k": 10000, "1,000": 1000, "2_000": 2000}),
                ("--retention", "retention_ms", {"1h30m": 5400000, "1w": 604800000, "1.5h": 5400000, "5 m": 300000}),
                ("--max-bytes", "queue_bytes_max", {"10mb": 10 << 20, "1.5GiB": 3 << 29, "10 MiB": 10 << 20})):
            for text, value in spellings.items():
                changed = self.site.json("--timeout", "1m", "queue", "set", queue, option, text)
                self.assertEqual(changed["attributes"][field], value, text)
        changed = self.site.json("queue", "set", queue, "--overflow", "Drop-Oldest")
        self.assertEqual(changed["attributes"]["overflow"], "drop_oldest")

    def test_errors_are_short_and_name_the_range_or_the_cause(self):
        for words, sentence in (("--timeout 2h queue list", "'2h' must be a duration from 100ms to 1h"),
                                ("--timeout nan queue list", "from 100ms to 1h"),
                                ("receive q --max 1M", "from 1 to 100,000"),
                                ("peek q --from -1", "must be a whole number"),
                                (f"queue set q --max-messages {'9' * 500}", "too large"),
                                ("queue set q --max-messages 1.000", "write thousands as 1000"),
                                ("queue set q --retention 1,5h", "with a point"),
                                ("bench --rate 0", "above zero"),
                                ("bench --seconds 1.5s", "multiple of 1s"),
                                ("user share u 101%", "from 1 to 100"),
                                ("--endpoint ::1 queue list", "[::1]:7400")):
            self.fails(2, sentence, *words.split())
        self.fails(2, "must be a whole number", "queue", "set", "q", "--max-messages", "")

    def test_endpoints(self):
        with socket.socket() as unused:
            unused.bind((self.host, 0))
            closed, live = f"{self.host}:{unused.getsockname()[1]}", f"{self.host}:7400"
            for text in f"{closed},{live}", f"{closed}, {live}\r", f"http://{live}/":
                self.site.quern("--endpoint", text, "queue", "list")
                self.site.quern("queue", "list", QUERN_ENDPOINTS=text, QUERN_KEY="admin\r")
        self.fails(1, "TLS", "--endpoint", f"https://{live}", "queue", "list")
        self.fails(1, "QUERN_ENDPOINTS: an endpoint must be host:port", "queue", "list", QUERN_ENDPOINTS=self.host)

    def test_client_file(self):
        folder = self.site.folder / "elsewhere/quern-data"
        folder.mkdir(parents=True)
        secret = self.site.environment["QUERN_SECRET_FILE"]
        text = f'endpoints = "{self.host}:7400"\r\n\r\nsecret_file = "{self.site.folder / secret}"\r\n'
        line = "cd elsewhere; unset QUERN_ENDPOINTS QUERN_SECRET_FILE; quern queue list"
        save(folder / "client.toml", MARK + text.encode())
        self.site.run("sh", "-c", line)
        save(folder / "client.toml", text.encode("utf-16"))
        self.refused(self.site.run("sh", "-c", line, check=False), 1, "client.toml is encoded as UTF-16")

    def test_lists(self):
        queue = self.queue("--tag", "a=1,b=2")
        self.site.quern("queue", "tag", queue, "c=3, d=4", "hosts=x,y", r"e=5\,f=6", "a,b=7", "alert-after=1h30m")
        self.site.quern("queue", "tag", queue, "--remove", "c,d", "--remove", "a,b")
        self.assertEqual(self.show(queue)["tags"],
                         {"a": "1", "b": "2", "hosts": "x,y", "e": "5,f=6", "alert-after": "1h30m"})
        self.site.quern("send", queue, "body", "--attribute", "filter=x,y=2")
        self.assertIn('"x,y=2"', self.site.quern("--json", "receive", queue).stdout)
        self.site.make_user("lists", "send, receive", "Delete-Message")
        user, = (user for user in self.site.json("user", "list")["users"] if user["user"] == "lists")
        self.assertEqual(set(user["grants"][0]["actions"]), {"send", "receive", "delete_message"})

    def test_a_url_or_an_arn_stands_for_the_queue(self):
        queue, dead = self.queue(), self.queue(suffix="-dead")
        url, arn = f"http://{self.host}:9324/{ACCOUNT}/", f"arn:aws:sqs:us-east-1:{ACCOUNT}:"
        for name in url + queue, arn + queue, f"https://sqs.us-east-1.amazonaws.com/{ACCOUNT}/{queue}", queue + "\r":
            self.site.quern("send", name, "one")
        self.assertEqual(self.show(queue)["counters"]["ready"], 4)
        self.site.quern("queue", "set", url + queue, "--dead-letter-queue", arn + dead, "--max-receives", 3)
        self.assertEqual(self.show(arn + queue)["attributes"]["dead_letter_queue"], dead)
        self.fails(1, "not a queue's ARN", "queue", "show", "arn:aws:sns:us-east-1:000000000000:x")

    def test_a_missing_queue_is_found_in_another_region_or_account(self):
        self.site.quern("queue", "create", f"eu-west-1:{ACCOUNT}:abroad")
        self.fails(1, f"call it eu-west-1:{ACCOUNT}:abroad", "queue", "show", "abroad")
        user = self.site.json("user", "create", "tenant", "--account", "444455556666")
        self.site.quern("user", "grant", "tenant", "all")
        secret = self.site.folder / "tenant.secret"
        secret.touch(0o600)
        secret.write_text(user["secret"])
        self.site.quern("--key", user["key"], "--secret-file", secret, "queue", "create", "theirs")
        for name in "theirs", "444455556666:theirs":
            self.fails(1, "another account has 444455556666:theirs, so give --key", "queue", "show", name)

    def test_another_region_or_account_is_another_queue(self):
        queue = self.queue()
        self.site.quern("send", queue, "kept")
        arn = f"arn:aws:sqs:eu-west-1:{ACCOUNT}:{queue}"
        for name in arn, f"http://host/111122223333/{queue}", f"http://host/eu-west-1/{ACCOUNT}/{queue}":
            self.assertEqual(self.site.quern("queue", "purge", name, check=False).returncode, 1)
        self.fails(1, "another account or region", "redrive", "start", queue, "--to", arn)
        self.site.quern("queue", "create", arn)
        self.site.quern("send", f"http://{self.host}:9324/eu-west-1.{ACCOUNT}/{queue}", "--lines", "-", stdin="a\nb\n")
        self.assertEqual([self.show(name)["counters"]["ready"] for name in (queue, f"eu-west-1:{ACCOUNT}:{queue}")],
                         [1, 2])

    def test_redrive_and_sources_work_in_another_region(self):
        site, abroad = self.site, f"eu-west-1:{ACCOUNT}:"
        work, dead = abroad + "work", abroad + "failed"
        site.quern("queue", "create", dead)
        site.quern("queue", "create", work, "--dead-letter-queue", "failed", "--max-receives", 1)
        self.assertEqual(site.json("queue", "sources", dead)["queues"], [work])
        for number, name in enumerate(("work", work, "arn:aws:sqs:" + work), 1):
            site.quern("send", dead, "again")
            for option in "--from", "--to":
                site.until_ok("redrive", "start", dead, option, name)  # once the previous one has ended
            until(lambda: site.counters(work)["ready"] == number, "it is moved")
        self.fails(1, "queue_does_not_exist", "redrive", "start", dead, "--to", self.queue())

    def test_simulator(self):
        plans = [self.site.run("quern-sim", "plan", seed).stdout for seed in ("10", "010", "8")]
        self.assertEqual(plans[0], plans[1])
        self.assertNotEqual(plans[0], plans[2])
        done = self.site.run("quern-sim", "run", "--time-limit", "2y", check=False)
        self.assertIn("must be a duration from 0s to 365d", done.stderr)


class Messages(Running):
    POLICY = '{"Statement":{"Effect":"Allow","Action":"sqs:SendMessage","Principal":{"AWS":"444455556666"}}}'

    def says(self, status, sentence, line):
        self.refused(self.site.quern(*line.split(), check=False), status, sentence)

    def commands(self):
        return [path.split() for path in re.findall(r"\['quern ?(.*)'\]", self.site.quern("completion").stdout)]

    def test_every_command_names_an_unknown_option_before_anything_else(self):
        self.assertGreater(len(self.commands()), 70)
        for command in self.commands():
            self.fails(2, "unknown option '--jsno' (did you mean --json?)", *command, "--jsno")

    def test_mistakes_get_a_suggestion(self):
        for line, sentence in (
                ("queue set q --visibility-timeout 30", "'--visibility-timeout' (did you mean --visibility?)"),
                ("queue set --DelaySeconds=30 q", "unknown option '--DelaySeconds' (did you mean --delay?)"),
                ("queue create q --max-receive-count 3", "(did you mean --max-receives?)"),
                ("receive q --vis 3", "(did you mean --visibility?)"),
                ("queue list --zebra", "unknown option '--zebra'; see `quern queue list --help`"),
                ("--delete receive q", "--delete must come after the command `quern receive`"),
                ("queue create q --fifo", "a name that ends in .fifo makes a FIFO queue"),
                ("send q -x", "put -- before a message"),
                ("send q -- -a -b", "unexpected argument '-b'"),
                ("send q two words", "needs quotes: quern send q 'two words'"),
                ("queue show a b", "unexpected argument 'b'"),
                ("queue set q --partitions", "--partitions needs a value"),
                ("queue set q --delay 1 --delay_ms 2", "--delay-ms excludes --delay"),
                ("queue set q", "at least one attribute is required"),
                ("status", "unknown command 'status' (did you mean `quern cluster status`?)"),
                ("recieve q --max 3", "(did you mean `quern receive`?)"),
                ("create q", "`quern queue create` or `quern topic create` or `quern user create`"),
                ("queue ls", "(did you mean `quern queue list`?); available commands: create, list,"),
                ("queue send q x", "(did you mean `quern send`?)"),
                ("receive q --no-delete", "unknown option '--no-delete'; see"),
                ("queue unpause q", "unknown command 'unpause'; available"),
                ("queue drain q", "unknown command 'drain'; available"),
                ("backup delete x", "unknown command 'delete'; available"),
                ("restart", "unknown command 'restart'; available"),
                ("queue rm q", "unknown command 'rm'; available"),
                ("frobnicate", "unknown command 'frobnicate'; available commands: queue, send,"),
                ("help queue crate", "(did you mean `quern queue create`?)"),
                ("cluster", "a command is required; available commands: status,")):
            with self.subTest(line):
                self.says(2, sentence, line)
        self.assertEqual(self.site.json("status", check=False)["error"]["code"], "usage")

    def test_help_is_a_command_and_shows_plain_ranges(self):
        for command in self.commands():
            text = self.site.quern(*command, "--help").stdout
            self.assertEqual(self.site.quern("help", *command).stdout, text)
            self.assertNotRegex(text, r"\b(U?INT|FLOAT|POSITIVE)\b|TEXT:| in \[|\.\.\w+=| alias\n")
        text = self.site.quern("queue", "set", "--help").stdout
        self.assertEqual(self.site.quern("queue", "help", "set").stdout, text)
        for line in ("partitions 1..64", "visibility 0s..12h", "max-message-bytes 1KiB..1MiB",
                     "overflow reject|drop_oldest"):
            self.assertRegex(text, rf"\n  --{re.escape(line)}\s")
        self.assertRegex(self.site.quern("peek", "--help").stdout, r"--max 1\.\.1000 .*; default 10\n")

    def test_every_command_is_in_a_group(self):
        groups = dict(re.findall(r"^(.*)commands:\n((?:  .*\n)+)", self.site.quern("--help").stdout, re.M))
        self.assertEqual(list(groups),
                         ["Queue and message ", "Topic ", "Monitoring ", "Administration ", "Development ",
                          "Reference "])
        self.assertCountEqual(re.findall(r"^  (\w+)", "".join(groups.values()), re.M),
                              [command[0] for command in self.commands() if len(command) == 1])

    def test_a_value_out_of_range_gets_the_range(self):
        queue, urgent = self.queue(), self.queue("--priorities", 3, suffix="-urgent")
        for status, line, sentence in ((1, f"send {queue} x --priority 3", "no such priority: it must be 0;"),
                                       (1, f"send {urgent} x --priority 3", "it must be from 0 to 2;"),
                                       (1, f"receive {queue} --visibility 13h", "must be from 0s to 12h"),
                                       (1, f"queue set {queue} --retention 1s", "must be from 1m to 14d, not 1s"),
                                       (1, f"queue set {queue} --receive-wait 21", "must be from 0s to 20s, not 21s"),
                                       (1, f"queue set {queue} --max-leased 2G", "must be from 1 to 1000000000"),
                                       (2, f"queue set {queue} --partitions 65", "from 1 to 64")):
            with self.subTest(line):
                self.says(status, sentence, line)
        self.assertNotIn("(limit", self.site.quern("send", queue, "x", "--priority", 3, check=False).stderr)
        error = self.site.json("queue", "set", queue, "--visibility", "13h", check=False)["error"]
        self.assertIn("visibility_ms is too high", error["message"])
        self.assertEqual((error["code"], error["limit"], error["actual"]), ("invalid_attribute", 43200000, 46800000))

    def test_what_a_fifo_queue_cannot_do_is_named(self):
        queue = self.queue(suffix=".fifo")
        for option in "--partitions", "--min-partitions":
            self.says(1, "FIFO queues cannot be partitioned", f"queue set {queue} {option} 4")
        self.says(1, "or have priorities", f"queue set {queue} --priorities 4")

    def test_other_changes_of_the_queue_fail_no_pause_and_no_policy(self):
        self.site.quern("queue", "create", "contested")
        tagging = "for i in $(seq 1000); do [ -e contested ] && break; quern queue tag contested n=$$.$i; done"
        rivals = [self.site.begin("sh", "-c", tagging) for _ in range(2)]
        errors = {(command, self.site.quern("queue", command, "contested", stdin=self.POLICY, check=False).stderr)
                  for command in ["pause", "resume", "policy"] * 15}
        (self.site.folder / "contested").touch()
        self.assertEqual([rival.wait(60) for rival in rivals], [0, 0])
        self.assertEqual(errors, {("pause", ""), ("resume", ""), ("policy", "")})

    def test_what_show_prints_is_accepted_as_options_and_as_keys(self):
        dead = self.queue(suffix="-dead")
        standard = self.queue(*f"""--max-message-bytes 2KiB --max-leased 5000 --visibility 1500ms --delay 90s
            --retention 2d --receive-wait 7s --partitions 4 --min-partitions 2 --priorities 3
            --dead-letter-queue {dead} --max-receives 5 --allow-sources a,b --late-deletes accept""".split())
        self.site.quern("queue", "policy", standard, stdin=self.POLICY)
        self.site.quern("queue", "pause", standard)
        fifo = self.queue(*"""--max-messages 10k --max-bytes 1MiB --overflow drop_oldest --content-deduplication on
            --deduplication-scope group""".split(), suffix=".fifo")
        for queue, suffix in (standard, ""), (fifo, ".fifo"):
            attributes = self.show(queue)["attributes"]
            rows = [re.split(" {2,}", line) for line in self.site.quern("queue", "show", queue).stdout.splitlines()]
            names = [row[0] for row in rows]
            text = dict(rows[names.index("group") + 1:names.index("ready")])
            for form, shown in ("json", attributes), ("text", text):
                created, changed, applied = (f"{form}-{how}{suffix}" for how in ("created", "changed", "applied"))
                self.site.quern("queue", "create", created, *(f"--{name}={value}" for name, value in shown.items()))
                self.site.quern("queue", "create", changed)
                self.site.quern("queue", "set", changed,
                                *(f"--{name.replace('_', '-')}={value}" for name, value in shown.items()))
                keys = "".join(f"{name} = {json.dumps(value)}\n" for name, value in shown.items())
                self.site.quern("queue", "apply", "-", stdin=f'[[queues]]\nname = "{applied}"\n{keys}')
                for copy in created, changed, applied:
                    self.assertEqual(self.show(copy)["attributes"], attributes, copy)

    def test_an_invalid_policy_creates_no_queue(self):
        self.says(1, "invalid_argument", "queue create never --policy {")
        self.says(1, "queue_does_not_exist", "queue show never")


class Lines(Running):
    def send(self, queue, content, *options, **more):
        return self.site.quern("send", queue, "--lines", save(self.site.folder / "lines", content), *options, **more)

    def take(self, queue):
        lines = self.site.quern("--json", "receive", queue, "--max", 100, "--delete").stdout.splitlines()
        return [json.loads(line)["body"] for line in lines]

    def test_saved_forms_give_the_messages_of_a_clean_file(self):
        queue = self.queue()
        for content, blank in ((b"a\n b \n", 0), (MARK + b"a\r\n b \r\n\n", 1), (b"\n \r\na\n\n b ", 3),
                               (b"a\r b \r", 0), (MARK + b"a\r\n" + MARK + b" b \r\n", 0)):
            done = self.send(queue, content)
            self.assertEqual((done.stdout, self.take(queue)), (f"sent 2 messages to {queue}\n", ["a", " b "]), content)
            self.assertEqual(re.findall(r"skipped (\d+) blank", done.stderr), [str(blank)] if blank else [])

    def test_raw_keeps_the_bytes(self):
        queue = self.queue()
        self.send(queue, MARK + b"a\r\n\n \r\n", "--raw")
        self.assertEqual(self.take(queue), ["\ufeffa\r", "", " \r"])

    def test_the_first_line_that_is_not_utf_8_is_named(self):
        queue, text = self.queue(), "tea\n\ncafé 1\ncafé 2\n"
        for encoding, options, named in ("cp1252", [], ["3"]), ("cp1252", ["--raw"], []), ("utf-8", [], []):
            done = self.send(queue, text.encode(encoding), *options)
            self.assertEqual(re.findall(r"line (\d+) of \S+ is not UTF-8", done.stderr), named)
        self.assertEqual(self.show(queue)["counters"]["sent"], 10)

    def test_wide_text_is_refused_before_anything_is_sent(self):
        queue = self.queue()
        for encoding in "utf-16", "utf-16-le", "utf-16-be", "utf-32":
            done = self.send(queue, "one\r\ntwo\r\n".encode(encoding), check=False)
            self.refused(done, 1, f"is encoded as {encoding[:6].upper()}; save it as UTF-8")
        self.assertEqual(self.show(queue)["counters"]["sent"], 0)

    def test_a_failure_names_the_lines_of_the_file(self):
        queue = self.queue("--max-message-bytes", "1k")
        error = json.loads(self.send(queue, b"\na\n\nb\n\n" + b"x" * 2000 + b"\n\nc\n", "--json", check=False).stdout)
        self.assertIn("line 6 was not sent (all lines before it were, and 1 after it;", error["error"]["message"])
        self.assertEqual(error["error"]["lines"]["stored"], [[2, 2], [4, 4], [8, 8]])

    def test_many_blank_lines_keep_the_report_short(self):
        queue = self.queue("--content-deduplication", "on", "--max-messages", 1050, suffix=".fifo")
        content = b"".join(b"%d\r\n\r\n" % number for number in range(1100))
        error = json.loads(self.send(queue, content, "--json", "--group", "g", check=False).stdout)["error"]
        self.assertIn("line 2101 was not sent (all lines before it were;", error["message"])
        self.assertLessEqual(len(error["lines"]["stored"]), 200)
        self.assertEqual((error["lines"]["stored"][0][0], error["lines"]["stored"][-1][1]), (1, 2099))


class Secrets(SiteTest):
    SECRET = b"a secret that Notepad saved"

    def test_saved_forms_found_a_cluster_and_log_in(self):
        site = self.site_of(1)
        node = site.nodes[0]
        cluster_secret = (node.folder / "cluster.secret").read_bytes().strip()
        check = "quernd", "--config", node.folder / "node.toml", "--check"
        fingerprints = site.run(*check).stdout
        for name, content in saved_forms(cluster_secret).items():
            save(node.folder / "cluster.secret", content)
            self.assertEqual(site.run(*check).stdout, fingerprints, name)
        save(node.folder / "admin.secret", MARK + self.SECRET + b"\t\r\n")
        site.environment["QUERN_SECRET_FILE"] = str(save(site.folder / "clean", self.SECRET + b"\n"))
        site.start()
        imported = b"the secret of an imported key"
        site.quern("user", "create", "billing", "--access-key", "AKIAIOSFODNN7EXAMPLE",
                   "--secret-file", save(site.folder / "imported", saved_forms(imported)["all"]))
        site.quern("user", "grant", "billing", "all")
        for key, secret in ("admin", self.SECRET), ("AKIAIOSFODNN7EXAMPLE", imported):
            for content in saved_forms(secret).values():
                site.quern("--key", key, "--secret-file", save(site.folder / "saved", content), "queue", "list")
        wrong = save(site.folder / "saved", self.SECRET + b"!\t\r\n")
        self.refused(site.quern("--secret-file", wrong, "queue", "list", check=False), 1, "wrong secret")
        node.stop(signal.SIGTERM)
        self.assertNotIn("admin_secret_ignored", node.log())

    def test_a_reset_stores_the_clean_secret(self):
        site = self.site_of(1).start()
        node = site.nodes[0]
        reset = "quernd", "--config", node.folder / "node.toml", "--reset-admin"
        save(node.folder / "admin.secret", saved_forms(self.SECRET)["all"])
        self.assertIn("is reset", site.run(*reset).stdout)
        clean = save(node.folder / "admin.secret", self.SECRET + b"\n")
        self.assertNotIn("is reset", site.run(*reset).stdout)
        until(lambda: site.quern("--secret-file", clean, "queue", "list", check=False).returncode == 0, "it logs in")

    def test_https_turns_tls_on(self):
        site = self.site_of(1, tls=True).start()
        site.quern("--endpoint", f"https://{site.nodes[0].host}:7400/", "queue", "list")
        done = site.quern("--endpoint", f"https://{site.nodes[0].host}:7400", "queue", "list", check=False,
                          QUERN_AUTHORITY="")
        self.refused(done, 1, "certificate")


class Configuration(SiteTest):
    def setUp(self):
        self.site = self.site_of(1)
        self.config = self.site.nodes[0].folder / "node.toml"
        self.text = self.config.read_text()

    def quernd(self, *words, **options):
        return self.site.run("quernd", "--config", self.config, *words, check=False, **options)

    def values(self, *words, **options):
        done = self.quernd("--print", *words, **options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return dict(re.findall(r"^(\S+) = (.*?) +#", done.stdout, re.M))

    def test_values_may_have_units_and_bare_numbers_keep_theirs(self):
        plain = self.values("--set", "election_timeout_ms=1500", "--set", "message_memory_mib=2048",
                            "--set", "scrub_mib_per_second=32", "--set", "log_level=debug")
        self.assertEqual((plain["election_timeout_ms"], plain["message_memory_mib"]), ("1500", "2048"))
        self.assertEqual(self.values("--set", "election_timeout_ms = 1.5s", "--set", 'log_level="debug"',
                                     QUERND_MESSAGE_MEMORY_MIB="2 GiB\r", QUERND_SCRUB_MIB_PER_SECOND="32mb/s"), plain)
        text = 'election_timeout_ms = "1s500ms"\nmessage_memory_mib = "2G"\nscrub_mib_per_second = "032"\n'
        self.config.write_bytes(MARK + (text + 'log_level = "DEBUG"\n' + self.text).replace("\n", "\r\n").encode())
        self.assertEqual(self.values(), plain)
        self.refused(self.quernd("--check", "--set", "election_timeout_ms=5m"), 2,
                     "election_timeout_ms must be a duration from 100ms to 1m")

    def test_what_is_printed_can_be_set(self):
        printed = self.values(QUERND_JOIN="127.0.0.1:1, [::1]:2", QUERND_SCRUB_MIB_PER_SECOND="1.5")
        fields = "join", "scrub_mib_per_second", "client", "role", "announce"
        self.assertEqual(self.values(*(f"--set={field}={printed[field]}" for field in fields)), printed)

    def test_wide_text_is_named(self):
        self.config.write_text(self.text, encoding="utf-16")
        self.refused(self.quernd("--check"), 2, "node.toml is encoded as UTF-16; save it as UTF-8")

    def test_the_first_of_many_unknown_keys_is_named(self):
        self.config.write_text("".join(f"k{number}=1\n" for number in range(50000, 110000)) + self.text)
        self.refused(self.quernd("--check"), 2, "node.toml:1: k50000 is not a known field")

    def test_oversized_files_are_refused_under_a_memory_cap(self):
        with open(save(self.site.folder / "huge", b""), "wb") as file:
            file.truncate(1 << 30)
        check = f"quernd --config {self.config} --check"
        for path in "huge", "/dev/zero":
            for line, status in ((f"quern --secret-file {path} queue list", 1),
                                 (f"quern user create u --access-key K --secret-file {path}", 1),
                                 (f"{check} --set secret_file={path}", 2),
                                 (f"{check} --set admin_secret_file={path}", 2),
                                 (f"quernd --config {path} --check", 2)):
                self.refused(self.site.run("sh", "-c", MEMORY_CAP + line, check=False), status, "is too large")
            for command in "check", "merge":
                done = self.site.run("sh", "-c", f"{MEMORY_CAP}quern-sim {command} {path}", check=False)
                self.assertEqual(done.returncode, 2, done.stderr)


if __name__ == "__main__":
    unittest.main()
