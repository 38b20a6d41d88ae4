"""What the metrics, the status and the console show of topics, with real nodes and a real browser."""
import json
import re
import time
import unittest
import urllib.parse

import console_test
from site_of_nodes import Site, fetch, until

MARKUP = console_test.HOSTILE[0]


def make_topic(test, name):
    """Its subscribers are up to date (NAME-all), blocked (NAME-large), and blocked and closing (NAME-old)."""
    site = test.site
    site.quern("topic", "create", name)
    test.addCleanup(site.quern, "topic", "delete", name)
    filters = {"all": [], "large": ["--filter", json.dumps({"size": ["big", {"numeric": [">", 10]}]})],
               "old": ["--filter", json.dumps({"note": [MARKUP, "old"]}), "--filter-scope", "body"]}
    for kind, words in filters.items():
        site.quern("queue", "create", f"{name}-{kind}")
        site.quern("topic", "subscribe", name, f"{name}-{kind}", *words)
    for kind in "large", "old":
        site.quern("queue", "pause", f"{name}-{kind}")
    for size, note in ("small", "old"), ("big", "new"), ("big", "new"):
        site.quern("publish", name, json.dumps({"note": note}), "--attribute", f"size={size}")
    site.quern("topic", "unsubscribe", name, f"{name}-old")


def scrape(site, *paths):
    return "".join(fetch(node.url() + path)[1] for node in site.nodes for path in paths)


class Routes(console_test.Api):
    def test_the_console_shows_a_topic_and_tells_which_filters_match_a_sample(self):
        make_topic(self, "shown")
        admin, viewer = self.sign_in(self.admin), self.sign_in(self.viewer)
        self.assertEqual(self.post("topic/list", admin, prefix="sho")[1], {"topics": ["shown"], "more": False})
        self.assertEqual(self.post("topic/list", admin, prefix="sho", after="shown")[1]["topics"], [])

        def backlogs():
            shown = self.post("topic/show", viewer, topic="shown")[1]["subscriptions"]
            return [(one["closing"], one["backlog"]["messages"], one["backlog"]["obstacle"]) for one in shown]
        wanted = [(False, 0, None), (False, 2, "queue_paused"), (True, 1, "queue_paused")]
        until(lambda: backlogs() == wanted, "two subscriptions are blocked")

        def match(size, **others):
            sample = {"topic": "000000000000:shown", "body": '{"note":"old"}',
                      "names": ["size", "a"], "types": ["Number", "String"], "values": [size, "b"]}
            return self.post("topic/match", viewer, **sample | others)[:2]
        for size, matches in ("11", True), ("10", False):
            verdicts = match(size)[1]["subscriptions"]
            self.assertEqual([(one["queue"], one["matches"]) for one in verdicts],
                             [("shown-all", True), ("shown-large", matches), ("shown-old", False)])
            self.assertRegex(verdicts[1]["reasons"][0], f"size.*{size}")
        self.assertRegex(match("eleven")[1]["error"]["message"], "(?i)number")
        for wrong in {"types": []}, {"names": [1, 2]}, {"names": ["a"] * 500}:
            self.assertEqual(match("11", **wrong)[0], 400, wrong)
        self.assertEqual(match("11", topic="shown-all")[0], 404)
        publisher = self.sign_in(self.site.make_user("publisher", "send"))
        self.assertEqual(self.post("topic/match", publisher, topic="shown")[0], 403)
        self.assertEqual(self.post("topic/show", viewer, topic="shown")[1]["counters"]["published"], 3)

    def test_a_topic_has_its_own_metrics_and_problems_and_is_never_shown_as_a_queue(self):
        site = self.site
        make_topic(self, "watched")
        wanted = {'topic_messages{topic="watched"}': 3,
                  'topic_bytes{topic="watched"}': site.json("topic", "show", "watched")["counters"]["bytes"]}
        for event, count in ("published", 3), ("delivered", 3), ("diverted", 0), ("discarded", 0):
            wanted[f'topic_messages_total{{topic="watched",event="{event}"}}'] = count
        for queue, count in ("watched-large", 2), ("watched-old", 1):
            wanted[f'subscription_backlog_messages{{topic="watched",queue="{queue}"}}'] = count
            wanted[f'subscription_obstacle{{topic="watched",queue="{queue}",obstacle="queue_paused"}}'] = 1

        def series():
            found = re.findall(r"^quern_(\w+{.*}) (\d+)$", scrape(site, "/metrics/topics?prefix=watch"), re.M)
            return {name: int(value) for name, value in found if "oldest" not in name}
        until(lambda: series() == wanted, "the leader shows the topic")
        self.assertIn('_messages{topic="watched",account="000000000000"} 3', scrape(site, "/metrics/topics?account=*"))
        self.assertNotIn("watched", scrape(site, "/metrics/topics?prefix=x", "/metrics/queues?prefix=~"))
        self.assertNotRegex(scrape(site, "/metrics/queues?account=*"), '~|"watched"')

        site.quern("topic", "set", "watched", "--max-messages", 3)
        self.assertNotEqual(site.quern("publish", "watched", "too many", check=False).returncode, 0)
        headers = {"Cookie": self.sign_in(self.admin)}
        text = "Topic watched is full: 1 publish attempt refused in 5 min; the slowest subscriber is watched-old."
        problem = {"code": "topic_filling", "text": text, "urgent": False, "topic": "watched", "account": "0" * 12}
        until(lambda: problem in json.loads(fetch(self.url + "/live", headers=headers)[1])["problems"], "it is full")
        for query in "", "?prefix=~", "?queue=~watched":
            status, live, _ = fetch(self.url + "/live" + query, headers=headers)
            self.assertEqual((status, re.findall('~|"queue":"watched"', live)), (200, []), live)


class Pages(console_test.Browser):
    def test_the_pages_can_be_read_light_and_dark_wide_and_narrow(self):
        make_topic(self, "events")
        self.site.quern("user", "grant", "viewer", "send", "--topic", "events")
        self.audit_pages({"topics": "events\t2\t3", "topics/events": "the queue is paused",
                          "users": "send on topic events"})

    def test_a_topic_is_found_and_its_filters_are_tested_by_keyboard(self):
        keys = console_test.Keys
        make_topic(self, "sales")
        self.site.quern("topic", "set", "sales", "--max-messages", 3)
        self.sees("Topic sales is at 100% of its backlog limit", ".todo")
        self.assertEqual(self.text(".todo p a[href='#/topics/sales']"), "sales")
        self.audit("topic-problem")
        self.press("/", "sales", keys.ENTER)
        self.sees("sales", "td a[href='#/topics/sales']")
        self.browser.find_element("css selector", "td a[href='#/topics/sales']").send_keys(keys.ENTER)
        self.sees("sales-old closing", "table")
        self.sees(json.dumps(MARKUP), "table")
        blocked = r"(?s)sales-large.*numeric.*\s2\s+\d+ m?s old\s+the queue is paused\s+sales-old"
        until(lambda: re.search(blocked, self.text("table")), "the backlog is shown")

        self.site.quern("topic", "subscribe", "sales", "sales-old", "--filter", '{"note":["old"]}',
                        "--filter-scope", "body")
        self.tab_to("Body")
        self.press(json.dumps({"note": "<img src=x>"}), keys.TAB, "size", keys.TAB, "N", keys.TAB, "eleven")
        time.sleep(1.2)  # a redraw must not take what is half typed
        self.use("Add an attribute")
        self.use("Test")
        until(lambda: re.search("(?i)number", self.text(".sample [role=status]")), "the attribute is refused")
        self.tab_to("Value of attribute 1")
        self.press("11", keys.ENTER)
        self.sees("It would go to 2 of 3 queues.")
        self.assertRegex(self.text(".sample + table"),
                         r"(?s)sales-large\s+matches.*size.*11.*sales-old\s+no match.*note.*<img src=x>")
        self.audit("topic-sample")
        self.assertEqual(self.browser.find_elements("css selector", "main :is(script, img)"), [])
        self.press("0")
        until(lambda: "It would go" not in self.text(), "the result of the earlier sample is gone")
        self.visit("topics/" + urllib.parse.quote(MARKUP, safe=""), MARKUP)
        self.assertNotEqual(self.browser.title, "taken")


class Stuck(unittest.TestCase):
    """The topic's leader has no replica of the catalogue, so it has to ask for all names."""

    def setUp(self):
        self.site = Site(numbers=(1, 2, 3, 4))
        self.addCleanup(self.site.close)
        self.site.start().until_ok("cluster", "set", "balance=repair")
        self.site.until_ok("cluster", "set", "metadata_replicas=3")

    def status(self):
        return self.site.json("cluster", "status", check=False)

    def problems(self):
        return [problem for problem in self.status()["problems"] if "node" not in problem]

    def create_topic_away_from_catalogue(self):
        """Returns the topic's name and its leader."""
        def settled_replicas():
            groups = self.status()["groups"]
            if all(len(group["replicas"]) == 3 and not group["target"] for group in groups):
                return [{replica["node"] for replica in group["replicas"]} for group in groups]
        replicas = until(settled_replicas, "a node has left the metadata group")
        (node,) = {1, 2, 3, 4} - replicas[0]
        for name in (f"orders{i}" for i in range(20)):
            self.site.quern("topic", "create", name)
            group = self.site.json("topic", "show", name)["group"]
            if node in replicas[group]:
                self.site.until_ok("cluster", "transfer-leader", group, node)
                until(lambda: self.site.json("topic", "show", name)["leader"] == node, "the leader has moved")
                return name, self.site.nodes[node - 1]
        self.fail(f"no topic is on node {node}")

    def test_a_stuck_subscription_is_named_and_a_paused_topic_is_no_problem(self):
        site = self.site
        topic, leader = self.create_topic_away_from_catalogue()
        site.quern("topic", "create", "held", "--tag", "alert-after=1s")
        site.quern("topic", "pause", "held", "--deliveries")
        for queue in "audit", "billing":
            site.quern("queue", "create", queue)
            for name in "held", topic:
                site.quern("topic", "subscribe", name, queue)
        site.quern("queue", "pause", "billing")
        for name in "held", topic:
            site.quern("publish", name, "one")
        labels = f'{{topic="{topic}",queue="billing"}}'
        self.assertIn(f"quern_subscription_backlog_messages{labels} 1\n", fetch(leader.url() + "/metrics/topics")[1])

        # A status taken during a change of leader rightly shows a problem of that group.
        until(lambda: any("topic" in one for one in self.problems()), "a problem of a topic is reported")
        found = self.problems()
        self.assertEqual([(one["code"], one.get("topic")) for one in found], [("subscription_stuck", topic)], found)
        self.assertRegex(found[0]["text"], rf"^Topic {topic} has 1 message waiting for billing, "
                                           r"the oldest for [3-9]\d s: the queue is paused. Resume it.$")
        self.assertEqual((self.status()["queues"], self.status()["service"]), (2, "normal"))
        pages = scrape(site, "/metrics", "/metrics/topics")
        self.assertIn('_obstacle{topic="held",queue="audit",obstacle="deliveries_paused"} 1\n', pages)
        self.assertGreaterEqual(int(re.search(rf"oldest_seconds{labels} (\d+)", pages)[1]), 30)
        totals = {'problem{code="subscription_stuck"}': 1, 'messages{state="ready"}': 1, "group_queues": 2 * 3}
        for series, total in totals.items():
            self.assertEqual(sum(map(int, re.findall(rf"^quern_{series} (\d+)$", pages, re.M))), total, series)
        event = f"Topic {topic} has 1 message stuck on the way to a subscribed queue"
        until(lambda: event in site.quern("events").stdout, "it is an event")
        site.quern("queue", "resume", "billing")
        until(lambda: not self.problems(), "the problem has ended")


if __name__ == "__main__":
    unittest.main()
