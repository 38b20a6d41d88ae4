"""`quern topic`, `quern publish` and the topics of queue files, against a real node."""
import json
import unittest

from site_of_nodes import Site, SiteTest, until, write_secret

FILE = """
[[topics]]
name = "declared"
max_messages = 50
policy = '{"Statement": {"Effect": "Allow", "Action": "sns:Publish", "Principal": {"AWS": "444455556666"}}}'

[[topics.subscriptions]]
queue = "declared"
filter = '{"event": ["%s"]}'

[[queues]]
name = "declared"
"""


class Commands(SiteTest):
    @classmethod
    def setUpClass(cls):
        cls.site = Site(numbers=(1,))
        cls.addClassCleanup(cls.site.close)
        cls.site.start()

    def quern(self, *words, **options):
        """No output may show the character that marks a topic's name inside the cluster."""
        done = self.site.quern(*words, **options)
        self.assertNotIn("~", done.stdout + done.stderr)
        return done

    def json(self, *words, **options):
        return json.loads(self.quern("--json", *words, **options).stdout)

    def fails(self, status, sentence, *words, **options):
        self.refused(self.quern(*words, check=False, **options), status, sentence)

    def topic(self, name, *options, queues=()):
        self.quern("topic", "create", name, *options)
        for queue in queues:
            self.quern("queue", "create", queue)
            self.quern("topic", "subscribe", name, queue)

    def subscriptions(self, topic):
        return {one["queue"]: one for one in self.json("topic", "show", topic)["subscriptions"]}

    def delivered(self, topic, queue):
        until(lambda: self.json("topic", "show", topic)["counters"]["pending"] == 0, "all is delivered")
        return [json.loads(line) for line in self.quern("--json", "peek", queue, "--max", 1000).stdout.splitlines()]

    def bodies(self, topic, queue):
        return [message["body"] for message in self.delivered(topic, queue)]

    def test_a_new_filter_keeps_the_scope(self):
        self.topic("scoped", queues=["scoped"])
        self.quern("topic", "subscribe", "scoped", "scoped", "--filter", '{"n": [1]}', "--filter-scope", "body")
        self.quern("topic", "subscribe", "scoped", "scoped", "--filter", '{"n": [2]}')
        for body in '{"n": 1}', '{"n": 2}':
            self.quern("publish", "scoped", body)
        self.assertEqual(self.bodies("scoped", "scoped"), ['{"n": 2}'])

    def test_show_names_the_queue_whose_messages_are_discarded(self):
        self.topic("lossy", queues=["lossy"])
        self.quern("queue", "delete", "lossy")
        self.quern("publish", "lossy", "x")
        until(lambda: "there is no queue lossy yet" in self.quern("topic", "show", "lossy").stderr, "it is named")

    def test_a_topic_moves_with_its_backlog(self):
        self.topic("moved", queues=["moved"])
        self.quern("topic", "pause", "moved", "--deliveries")
        self.quern("publish", "moved", "waiting")
        group = 2 if self.json("topic", "show", "moved")["group"] == 1 else 1
        self.assertEqual(self.json("cluster", "move-topic", "moved", group), {"topic": "moved", "group": group})
        self.quern("topic", "resume", "moved")
        self.assertEqual(self.bodies("moved", "moved"), ["waiting"])

    def test_a_topic_is_created_changed_and_deleted_apart_from_the_queue_of_its_name(self):
        self.quern("queue", "create", "twin")
        self.assertEqual(self.quern("topic", "create", "twin", "--tag", "a=1").stdout, "created topic twin\n")
        self.quern("topic", "create", "twin")
        self.fails(1, "`quern topic set`", "topic", "create", "twin", "--max-messages", 5)
        self.fails(1, "`quern topic tag`", "topic", "create", "twin", "--tag", "b=2")
        self.quern("topic", "set", "twin", "--max-bytes", "2MiB")
        self.quern("topic", "tag", "twin", "b=2", "--remove", "a")
        shown = self.json("topic", "show", "arn:aws:sns:us-east-1:000000000000:twin")
        self.assertEqual((shown["topic"], shown["tags"]), ("twin", {"b": "2"}))
        limits = [shown["attributes"][name] for name in ("message_bytes_max", "queue_messages_max", "queue_bytes_max")]
        self.assertEqual(limits, [256 * 1024, 100_000, 2 * 1024 * 1024])
        self.assertEqual(self.json("topic", "list", "--prefix", "tw"), {"topics": ["twin"]})
        self.assertIn("000000000000:twin", self.json("topic", "list", "--account", "*")["topics"])
        self.assertEqual(self.site.quern("queue", "delete", "~twin", check=False).returncode, 1)
        self.assertEqual(self.json("topic", "delete", "twin"), {"deleted": "twin"})
        self.assertEqual(self.json("queue", "list", "--prefix", "tw"), {"queues": ["twin"]})
        for words in (("topic", "show", "twin"), ("publish", "twin", "x"), ("publish", "twin", "--lines", "-"),
                      ("topic", "subscribe", "twin", "twin"), ("topic", "discard", "twin", "twin")):
            self.fails(1, "`quern topic list`", *words)

    def test_subscribing_again_changes_only_what_it_names(self):
        self.topic("events", queues=["all", "some"])
        self.quern("topic", "subscribe", "events", "some", "--filter", '{"total": [{"numeric": [">", 10]}]}')
        self.quern("publish", "events", "small", "--number-attribute", "total=5")
        self.quern("publish", "events", "--number-attribute", "total=50", stdin="large")
        changed = self.json("topic", "subscribe", "events", "some", "--envelope")
        self.assertEqual((changed["raw"], "numeric" in changed["filter"]), (False, True))
        self.quern("topic", "subscribe", "events", "some", "--filter", '{"event": ["paid"]}')
        lines = ("publish", "events", "--lines", "-", "--subject", "hello", "--attribute", "event=paid")
        self.assertEqual(self.json(*lines, stdin="one\ntwo\n"), {"sent": 2})
        self.assertEqual(self.bodies("events", "all"), ["small", "large", "one", "two"])
        raw, *wrapped = self.delivered("events", "some")
        self.assertEqual((raw["body"], raw["attributes"]), ("large", {"total": {"type": "Number", "value": "50"}}))
        envelopes = [json.loads(message["body"]) for message in wrapped]
        self.assertEqual([(one["Subject"], one["Message"]) for one in envelopes], [("hello", "one"), ("hello", "two")])
        self.assertRegex(envelopes[0]["TopicArn"], "^arn:aws:sns:[a-z0-9-]+:000000000000:events$")
        self.assertIsNone(self.json("topic", "subscribe", "events", "some", "--no-filter")["filter"])
        self.assertEqual(self.json("topic", "show", "events")["counters"]["delivered"], 7)

    def test_a_stuck_subscription_is_named_explained_and_discarded(self):
        self.topic("tight", "--max-messages", 3000, queues=["fast", "slow"])
        self.quern("queue", "pause", "slow")
        first = self.json("publish", "tight", "first")["id"]
        self.quern("publish", "tight", "--lines", "-", stdin="x\n" * 2999)
        for words in (("more",), ("--lines", "-")):
            self.fails(1, "the slowest subscription is that of queue slow", "publish", "tight", *words, stdin="more\n")
        self.quern("topic", "unsubscribe", "tight", "slow")
        until(lambda: self.subscriptions("tight")["slow"]["backlog"]["obstacle"] == "queue_paused", "it is stuck")
        slow = self.subscriptions("tight")["slow"]
        self.assertEqual((slow["closing"], slow["backlog"]["messages"], slow["backlog"]["oldest_id"]),
                         (True, 3000, first))
        self.assertRegex(self.quern("topic", "show", "tight").stdout,
                         r"(?s)queue slow \(closing.*backlog +3,000 messages.*waits because +the queue is paused")
        other = self.json("send", "fast", "x")["id"]
        self.fails(1, "not published to this topic", "topic", "discard", "tight", "slow", "--through", other)
        self.assertEqual(self.json("topic", "discard", "tight", "slow", "--through", first), {"discarded": 1})
        self.assertEqual(self.json("topic", "discard", "tight", "slow"), {"discarded": 2999})
        until(lambda: self.json("topic", "show", "tight")["counters"]["delivered"] == 3000, "the other has all")
        self.assertEqual(self.json("topic", "show", "tight")["counters"]["discarded"], 3000)
        self.assertEqual(self.json("topic", "discard", "tight", "fast"), {"discarded": 0})
        self.quern("publish", "tight", "more")

    def test_a_missing_queue_is_warned_of_and_its_messages_are_diverted(self):
        self.topic("lost")
        self.quern("queue", "create", "found")
        done = self.quern("topic", "subscribe", "lost", "nowhere", "--dead-letter-queue", "found")
        self.assertIn("there is no queue nowhere yet", done.stderr)
        self.quern("publish", "lost", "x")
        self.assertEqual(self.bodies("lost", "found"), ["x"])
        self.assertEqual(self.json("topic", "show", "lost")["counters"]["diverted"], 1)

    def test_publishes_and_deliveries_pause_separately(self):
        self.topic("halting", queues=["halting"])
        self.quern("topic", "pause", "halting")
        self.fails(1, "`quern topic resume`", "publish", "halting", "refused")
        self.quern("topic", "resume", "halting", "--publishes")
        self.quern("publish", "halting", "held")
        self.assertIn("deliveries are paused", self.subscriptions("halting")["halting"]["backlog"]["obstacle_text"])
        self.quern("topic", "resume", "halting")
        self.assertEqual(self.bodies("halting", "halting"), ["held"])

    def test_a_fifo_topic_counts_duplicates(self):
        self.topic("steps.fifo", "--content-deduplication", "on", queues=["steps.fifo"])
        self.fails(1, "FIFO topic needs a message group", "publish", "steps.fifo", "a")
        self.quern("publish", "steps.fifo", "a", "--group", "g")
        counts = self.json("publish", "steps.fifo", "--lines", "-", "--group", "g", stdin="a\nb\nb\n")
        self.assertEqual(counts, {"sent": 1, "duplicates": 2})
        self.quern("publish", "steps.fifo", "a", "--group", "g", "--deduplication-id", "again")
        self.assertEqual(self.bodies("steps.fifo", "steps.fifo"), ["a", "b", "a"])

    def test_mistakes_are_explained(self):
        self.topic("plain", queues=["plain"])
        for status, sentence, *words in (
                (1, "topic name", "topic", "create", "a b"),
                (1, "only a FIFO topic", "topic", "set", "plain", "--content-deduplication", "on"),
                (1, "FilterPolicy", "topic", "subscribe", "plain", "plain", "--filter", '{"a": 1}'),
                (1, "only to a FIFO topic", "topic", "subscribe", "plain", "a.fifo"),
                (1, "queue other is not subscribed to topic plain", "topic", "unsubscribe", "plain", "other"),
                (1, "not a topic's ARN", "publish", "arn:aws:sqs:us-east-1:000000000000:plain", "x"),
                (1, "deduplication id", "publish", "plain", "x", "--deduplication-id", "a"),
                (1, "at most 10 attributes", "publish", "plain", "x", *(f"--attribute=a{n}=1" for n in range(11))),
                (2, "at least one attribute", "topic", "set", "plain"),
                (2, "`quern publish`", "topic", "publish", "plain", "x"),
                (2, "quern publish plain 'two words'", "publish", "plain", "two", "words")):
            with self.subTest(words):
                self.fails(status, sentence, *words)
        self.fails(1, "the topic's --max-message-bytes", "publish", "plain", stdin="x" * (256 * 1024 + 1))
        self.assertEqual(self.bodies("plain", "plain"), [])

    def test_a_grant_names_one_topic_and_not_the_queue(self):
        self.topic("granted")
        self.quern("queue", "create", "granted")
        made = self.json("user", "create", "shop")
        write_secret(self.site.folder / "shop.secret", made["secret"])
        shop = {"QUERN_KEY": made["key"], "QUERN_SECRET_FILE": str(self.site.folder / "shop.secret")}
        self.fails(1, "access_denied", "publish", "granted", "x", **shop)
        granted = self.quern("user", "grant", "shop", "send,receive", "--topic", "granted").stdout
        self.assertEqual(granted, "shop may now send receive on topic granted\n")
        self.assertIn("on topic granted", self.quern("user", "list").stdout)
        self.quern("publish", "granted", "x", **shop)
        for words in (("subscribe",), ("subscribe", "--envelope"), ("unsubscribe",)):
            self.quern("topic", *words, "granted", "granted", **shop)
        self.assertEqual([one for one in self.subscriptions("granted").values() if not one["closing"]], [])
        self.fails(1, "access_denied", "send", "granted", "x", **shop)
        self.quern("user", "revoke", "shop", "all", "--topic", "granted")
        self.fails(1, "access_denied", "publish", "granted", "x", **shop)

    def test_a_file_is_applied_once(self):
        apply = ("queue", "apply", "-")
        self.assertIn("would create subscription of declared to declared",
                      self.quern(*apply, "--dry-run", stdin=FILE % "a").stdout)
        self.assertNotIn("declared", self.json("topic", "list")["topics"])
        self.assertEqual(self.json(*apply, stdin=FILE % "a")["topics"]["created"], ["declared"])
        self.assertIn("0 created, 0 changed, 3 unchanged", self.quern(*apply, stdin=FILE % "a").stdout)
        self.assertEqual(self.json(*apply, stdin=FILE % "b")["subscriptions"]["changed"],
                         [{"topic": "declared", "queue": "declared", "keys": ["filter"]}])
        for event in "ab":
            self.quern("publish", "declared", event, "--attribute", f"event={event}")
        self.assertEqual(self.bodies("declared", "declared"), ["b"])
        self.assertIn("sns:Publish", self.json("topic", "show", "declared")["attributes"]["policy"])
        self.assertNotIn("policy", self.json("topic", "set", "declared", "--no-policy")["attributes"])


if __name__ == "__main__":
    unittest.main()
