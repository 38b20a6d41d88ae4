"""The console in headless Chromium, against real nodes. With QUERN_PICTURES=FOLDER it keeps a picture of each page."""
import concurrent.futures
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import time
import unittest
import urllib.parse

with contextlib.suppress(ImportError):  # only Pages needs a browser, and fails without one
    from selenium import webdriver
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.keys import Keys

from site_of_nodes import PROGRAMS, SOURCE, Site, fetch, until

sys.path.append(str(SOURCE / "tests/clients"))
from npm_packages import node_modules

HOSTILE = ['<script>document.title="taken"</script><img src=x onerror="document.title=\'taken\'">', "x" * (1 << 20), "\udced\udca0\udc80<b>"]

# Returns what would keep somebody from reading the page, or from using it without eyes.
AUDIT = """
const found = [], canvas = document.createElement("canvas").getContext("2d", { willReadFrequently: true });
function light(colours) {
  for (const colour of colours) { canvas.fillStyle = colour; canvas.fillRect(0, 0, 1, 1); }
  const [r, g, b] = [...canvas.getImageData(0, 0, 1, 1).data].map(v => v / 255).map(v => v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4);
  return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
}
for (const element of document.querySelectorAll("body *")) {
  if (!element.checkVisibility() || element.closest(":disabled")) continue;
  if (![...element.childNodes].some(node => node.nodeType === Node.TEXT_NODE && node.data.trim())) continue;
  const behind = [];
  for (let one = element; one; one = one.parentElement) behind.unshift(getComputedStyle(one).backgroundColor);
  const style = getComputedStyle(element), back = light(behind), front = light([...behind, element instanceof SVGElement ? style.fill : style.color]);
  if (Math.max(back, front) / Math.min(back, front) < 4.5) found.push("contrast: " + element.outerHTML.slice(0, 100));
}
if (document.documentElement.scrollWidth > innerWidth) found.push("the page is wider than the window");
if (document.querySelectorAll("main h1").length !== 1) found.push("the page needs one title");
return found;
"""
AXE = """
axe.run().then(result => arguments[0](result.violations.flatMap(rule => rule.nodes.map(node => rule.id + ": " + node.html.slice(0, 100)))));
"""


class Fixture(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Site().start()
        cls.addClassCleanup(cls.site.close)
        cls.url = cls.site.nodes[0].url()
        cls.admin = "admin", (cls.site.cluster / "admin.secret").read_text().strip()
        cls.viewer = cls.site.make_user("viewer", "observe", "get_attributes")


class Api(Fixture):
    def post(self, name, cookie="", headers=None, url=None, **given):
        url = url or self.url
        headers = {"X-Quern": "1", "Origin": url} if headers is None else headers
        status, body, answered = fetch(f"{url}/api/{name}", json.dumps(given).encode(), {"Cookie": cookie, **headers})
        return status, json.loads(body), answered

    def sign_in(self, login):
        cookie = self.post("sign-in", key=login[0], secret=login[1])[2]["Set-Cookie"]
        self.assertTrue(cookie.endswith("; HttpOnly; SameSite=Strict"), cookie)
        return cookie.split(";")[0]

    def live(self, cookie):
        return fetch(self.url + "/live", headers={"Cookie": cookie})


class Door(Api):
    def test_other_sites_old_cookies_and_viewers_change_nothing(self):
        self.site.quern("queue", "create", "safe")
        self.site.quern("send", "safe", "one")
        cookie = self.sign_in(self.admin)
        for headers in {"Origin": self.url}, {"X-Quern": "1"}, {"X-Quern": "1", "Origin": "http://other.example"}:
            self.assertEqual(self.post("queue/purge", cookie, headers, queue="safe")[0], 403)
        self.assertEqual(fetch(self.url + "/api/queue/purge", headers={"Cookie": cookie})[0], 405)
        self.assertEqual(self.post("queue/purge", self.sign_in(self.viewer), queue="safe")[0], 403)
        rebound = {"X-Quern": "1", "Origin": "http://other.example:7600", "Host": "other.example:7600"}
        self.assertEqual(self.post("queue/purge", cookie, rebound, queue="safe")[0], 403)
        self.assertEqual(fetch(self.url + "/metrics/queues", headers=rebound)[0], 403)
        self.post("sign-out", cookie)
        self.assertEqual(self.post("queue/purge", cookie, queue="safe")[0], 401)
        self.assertEqual(self.site.counters("safe")["ready"], 1)
        self.assertIn("default-src 'none'; script-src 'self';", fetch(self.url)[2]["Content-Security-Policy"])

    def test_those_who_ask_at_once_each_get_their_own_page(self):
        for i in range(3):
            self.site.quern("queue", "create", f"page{i}")
            self.site.quern("send", f"page{i}", "one")
        cookie = self.sign_in(self.admin)
        def names(i):
            scraped = "".join(fetch(f"{node.url()}/metrics/queues?prefix=page{i % 3}")[1] for node in self.site.nodes)
            live = json.loads(fetch(f"{self.url}/live?prefix=page{i % 3}", headers={"Cookie": cookie})[1])
            return re.findall(r'queue_bytes{queue="(\w+)"', scraped) + [queue["queue"] for queue in live["queue_list"]]
        until(lambda: all(names(i) == [f"page{i}"] * 2 for i in range(3)), "the leaders report the queues")
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            self.assertEqual(list(pool.map(names, range(90))), [[f"page{i % 3}"] * 2 for i in range(90)])

    def test_live_stays_small_with_many_queues_of_long_names(self):
        cookie = self.sign_in(self.admin)
        for i in range(70):
            name = f"{i:x<80}"
            self.site.quern("queue", "create", name, "--tag", "alert-after=1s")
            self.addCleanup(self.site.quern, "queue", "delete", name)
            self.site.quern("send", name, "one")
        until(lambda: json.loads(self.live(cookie)[1]).get("problems_left_out"), "there are more problems than are shown")
        until(lambda: len(json.loads(self.live(cookie)[1])["queue_list"]) == 50, "the leaders have measured enough queues")
        self.assertLess(len(self.live(cookie)[1]), 64 << 10)

    def test_each_button_does_what_it_says(self):
        cookie = self.sign_in(self.admin)
        def press(name, **given):
            status, answer, _ = self.post(name, cookie, **given)
            self.assertEqual(status, 200, answer)
            return answer
        def grants():
            user = next(user for user in self.site.json("user", "list")["users"] if user["user"] == "pressed")
            return [(grant["effect"], grant["actions"], grant["queue_prefix"]) for grant in user["grants"]]
        press("user/create", user="pressed")
        press("user/grant", user="pressed", actions="send", queue_prefix="a", deny=1)
        self.assertEqual(grants(), [("deny", ["send"], "a")])
        press("user/revoke", user="pressed", actions="send", queue_prefix="a", deny=1)
        self.assertEqual(grants(), [])

        self.site.make_dead_letters("pressed", 30)
        press("redrive/start", queue="pressed-dead", rate=1)
        redrive = until(lambda: [one for one in press("queue/show", queue="pressed-dead")["redrives"] if one["moved"]], "one has moved")[0]
        press("redrive/cancel", queue="pressed-dead", id=redrive["id"])
        until(lambda: press("queue/show", queue="pressed-dead")["redrives"][0]["state"] == "cancelled", "it is cancelled")
        self.assertGreater(self.site.counters("pressed-dead")["ready"], 0)

        def status():
            return self.site.json("cluster", "status", check=False)
        other = status()["groups"][1]["leader"] % 3 + 1
        press("cluster/transfer-leader", group=1, node=other)
        until(lambda: status()["groups"][1]["leader"] == other, "the leader has moved")
        refused = self.post("cluster/remove", cookie, node=3)
        self.assertEqual((refused[0], status()["nodes"][2]["state"]), (400, "active"), refused[1])
        self.site.quern("cluster", "set", "replication=2")
        self.addCleanup(self.site.await_health)
        self.addCleanup(self.site.quern, "cluster", "set", "replication=3")
        for name, state in ("cluster/drain", "draining"), ("cluster/undrain", "active"):
            press(name, node=3)
            until(lambda: status()["nodes"][2]["state"] == state, f"node 3 is {state}")

    def test_events_are_followed_and_each_comes_once(self):
        follower = self.site.begin("timeout", 120, "quern", "events", "--follow", stdout=subprocess.PIPE)
        for name in "followed1", "followed2":
            self.site.quern("queue", "create", name)
            self.assertIn(f"Queue {name} was created by admin", next(line for line in follower.stdout if "followed" in line))
        follower.terminate()

    def test_wrong_secret_and_unknown_key_look_alike_five_times(self):
        url = self.site.nodes[1].url()
        answers = [self.post("sign-in", url=url, key=key, secret="not the right one")[:2] for key in ["admin", "nobody"] * 2 + ["admin"]]
        self.assertEqual(answers, [answers[0]] * 5)
        self.assertEqual(answers[0][0], 401)
        self.assertEqual(self.post("sign-in", url=url, key=self.admin[0], secret=self.admin[1])[0], 429)

    def test_a_shared_page_is_only_for_those_who_may_observe(self):
        admin, watcher = self.sign_in(self.admin), self.sign_in(self.site.make_user("watcher", "observe"))
        worker = self.sign_in(self.site.make_user("worker", "all"))
        self.assertEqual([self.live(cookie)[0] for cookie in (admin, watcher, worker, "")], [200, 200, 403, 401])
        self.assertEqual(fetch(self.url + "/live?prefix=a%2", headers={"Cookie": admin})[0], 400)
        self.site.quern("user", "revoke", "watcher", "observe")
        until(lambda: [self.live(admin)[0], self.live(watcher)[0]] == [200, 403], "the revocation holds", 8)
        self.site.quern("user", "delete", "watcher")
        until(lambda: self.live(watcher)[0] == 401, "the deletion holds", 8)

    def test_of_two_who_press_the_same_button_one_is_told(self):
        self.site.quern("queue", "create", "shared")
        first, second = self.sign_in(self.admin), self.sign_in(self.admin)
        version = self.post("queue/show", first, queue="shared")[1]["version"]
        self.assertEqual([self.post("queue/set", cookie, queue="shared", version=version, paused=3)[0] for cookie in (first, second)], [200, 409])

    def test_command_line_and_console_give_the_same_answers(self):
        self.site.quern("queue", "create", "same")
        self.site.quern("send", "same", "one")
        cookie = self.sign_in(self.admin)
        shown = self.post("queue/show", cookie, queue="same")[1]
        self.assertLessEqual(self.site.json("queue", "show", "same").items(), shown.items())
        def without_times(listed):  # asking is a use of the key, and may be noted between the two answers
            return [user | {"last_used": list(user.get("last_used", ()))} for user in listed["users"]]
        self.assertEqual(without_times(self.post("user/list", cookie)[1]), without_times(self.site.json("user", "list")))
        def steady(live):
            return list(live), live["sentence"], live["problems"], [(queue["queue"], queue["ready"]) for queue in live["queue_list"]]
        until(lambda: steady(json.loads(self.live(cookie)[1])) == steady(self.site.json("top", "--once")), "both agree")

    def test_a_search_says_where_it_stopped_and_takes_nothing(self):
        self.site.quern("queue", "create", "long")
        self.site.quern("send", "long", "--lines", "-", stdin="hay\n" * 10_500 + "needle\n")
        cookie = self.sign_in(self.admin)
        before = self.post("queue/show", cookie, queue="long")[1]
        pages = [self.post("peek", cookie, queue="long", text="needle")[1]]
        while pages[-1]["next"]:
            pages.append(self.post("peek", cookie, queue="long", text="needle", **{"from": pages[-1]["next"]})[1])
        self.assertLessEqual(pages[0]["read"], 10_000)
        self.assertEqual([(one["number"], one["receive_count"]) for page in pages for one in page["messages"]], [(10_501, 0)])
        self.assertEqual(self.post("queue/show", cookie, queue="long")[1]["counters"], before["counters"])

    def test_the_link_of_quern_console_signs_in_once_also_with_tls(self):
        for node in self.site.nodes:
            node.stop()
        self.addCleanup(self.site.start)
        secure = Site(tls=True).start()
        self.addCleanup(secure.close)
        console = secure.begin("quern", "console", stdout=subprocess.PIPE)
        url, link = console.stdout.readline().strip().split("/#link=")
        cookie = self.post("sign-in", url=url, link=link)[2]["Set-Cookie"].split(";")[0]
        self.assertEqual(self.post("me", cookie, url=url)[1]["user"], "admin")
        self.assertEqual(self.post("sign-in", url=url, link=link)[0], 401)
        secret = (secure.cluster / "admin.secret").read_text().strip()
        self.assertIn("; Secure", self.post("sign-in", url=secure.nodes[0].url(), key="admin", secret=secret)[2]["Set-Cookie"])
        console.send_signal(signal.SIGINT)
        self.assertEqual(console.wait(60), 0)


class Browser(Fixture):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        options = webdriver.ChromeOptions()
        for flag in "headless no-sandbox disable-gpu disable-dev-shm-usage disable-background-networking disable-component-update no-proxy-server hide-scrollbars".split():
            options.add_argument("--" + flag)
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        cls.browser = webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)
        cls.addClassCleanup(cls.browser.quit)

    def setUp(self):
        self.resize(1400)
        self.sign_in(self.admin)

    def tearDown(self):
        complaints = [line["message"] for line in self.browser.get_log("browser")]
        self.assertEqual([line for line in complaints if "Failed to load resource" not in line], [])
        loaded = self.browser.execute_script("return performance.getEntriesByType('resource').map(one => one.name)")
        self.assertEqual([url for url in loaded if not url.startswith(self.url)], [])

    def resize(self, width):
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": False})

    def text(self, selector="body"):
        return self.browser.execute_script("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def sees(self, words, selector="body", seconds=60):
        until(lambda: words in self.text(selector), f"{selector} shows {words}", seconds)

    def press(self, *keys):
        webdriver.ActionChains(self.browser, duration=0).send_keys(*keys).perform()

    def tab_to(self, name):
        """Reaches a control with the keyboard alone."""
        for _ in range(120):
            self.press(Keys.TAB)
            if self.browser.switch_to.active_element.accessible_name.startswith(name):
                return
        self.fail(f"no control is called {name}")

    def use(self, name):
        self.tab_to(name)
        self.press(Keys.ENTER)

    def sign_in(self, login):
        self.browser.delete_all_cookies()
        self.browser.get(self.url)
        self.sees("Access key")
        self.tab_to("Access key")
        self.press(login[0], Keys.TAB, login[1], Keys.ENTER)
        self.sees("live message")

    def visit(self, place, words):
        self.browser.execute_script("location.hash = arguments[0]", "#/" + place)
        self.sees(words, "main")

    def audit(self, name):
        tree = self.browser.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
        controls = "button", "link", "textbox", "combobox", "checkbox", "spinbutton", "image", "dialog"
        nameless = [node for node in tree if not node["ignored"] and node["role"]["value"] in controls and not node["name"]["value"].strip()]
        if folder := os.environ.get("QUERN_PICTURES"):
            self.browser.save_screenshot(f"{folder}/{name}.png")
        if not self.browser.execute_script("return 'axe' in window"):
            with open(node_modules(PROGRAMS.parent) + "/axe-core/axe.min.js") as source:
                self.browser.execute_script(source.read())
        self.assertEqual(nameless + self.browser.execute_script(AUDIT) + self.browser.execute_async_script(AXE), [], name)

    def audit_pages(self, pages):
        for place, words in pages.items():
            self.visit(place, words)
            for theme, width in ("light", 1400), ("dark", 1400), ("light", 390), ("dark", 390):
                self.browser.execute_script("document.documentElement.dataset.theme = arguments[0]", theme)
                self.resize(width)
                self.browser.execute_async_script("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))")
                self.audit(f"{place.replace('/', '-') or 'overview'}-{theme}-{width}")


class Pages(Browser):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        site = cls.site
        site.quern("queue", "create", "thumbnails", "--tag", "alert-after=1s")
        site.quern("send", "thumbnails", "--lines", "-", stdin="".join(f'{{"image":"uploads/{i}.jpg","widths":[160,640]}}\n' for i in range(18204)))
        site.make_dead_letters("invoices", 30)
        site.quern("queue", "create", "orders")
        orders = site.begin("sh", "-c", """while seq 50 | sed 's/.*/{"order":&,"total":"48.20"}/'; do sleep 0.2; done""", stdout=subprocess.PIPE)
        site.begin("quern", "send", "orders", "--lines", "-", stdin=orders.stdout)
        site.begin("quern", "receive", "orders", "--follow", "--delete", "--max", 20)
        site.quern("send", "orders", '{"order":88213,"customer":"c_4410"}', "--delay", "10m")

    def test_every_page_can_be_read_light_and_dark_wide_and_narrow(self):
        pages = {"": "no consumer", "queues/orders": "Why it is where it is", "dead": "Review", "dead/invoices-dead": "fit into", "cluster": "safe to stop", "users": "viewer"}
        self.audit_pages(pages)

    def test_each_kind_of_problem_has_one_row_that_does_not_repeat_the_headline(self):
        def rows(message_bytes):
            texts = [f"Node {node} will be full in about 3 h." for node in (1, 2)]
            live = {"sentence": texts[0], "problems": [{"code": "disk_filling", "node": node, "text": text} for node, text in enumerate(texts, 1)],
                    "nodes": [{"node": node, "disk": {"messages": message_bytes, "free": 1000, "size": 9000}} for node in (1, 2)]}
            return self.browser.execute_async_script("""
                const [live, done] = arguments, box = document.createElement("div");
                Promise.all([import("./problems.js"), import("./view.js")]).then(([{ problemList }, { show }]) => {
                  show(box, problemList(live, live.sentence));
                  done([...box.querySelectorAll("li")].map(row => [...row.querySelectorAll("b, p")].map(one => one.textContent)));
                });""", live)
        self.assertEqual(rows(5000), [["Disk space is running low", "Node 2 will be full in about 3 h.", "Look for a queue that grows, or add a node."]])
        self.assertIn("look for other files", rows(10)[0][-1])
        self.sees("2.5 min ago", "main")
        self.visit("cluster", "Quern's share")
        until(lambda: re.search(r"Quern's share\s+\d+ MiB, (under )?\d+%", self.text("main")), "the share is shown")

    def test_messages_of_unavailable_queues_are_not_counted_as_none(self):
        text = self.browser.execute_async_script("""
            const [done] = arguments, box = document.createElement("div");
            Promise.all(["./overview.js", "./state.js", "./view.js"].map(name => import(name))).then(([{ overview }, { state }, { show }]) => {
              show(box, overview().draw({ ...state.live, service: "unavailable", messages: { ready: 0, leased: 0, delayed: 0 } })[0]);
              done(box.querySelector("p").textContent);
            });""")
        self.assertEqual(text, "Messages in unavailable queues cannot be counted.")

    def test_the_audit_finds_a_flaw(self):
        self.visit("users", "viewer")
        self.browser.execute_script("document.documentElement.removeAttribute('lang')")
        self.addCleanup(self.browser.execute_script, "document.documentElement.lang = 'en'")
        self.assertRaisesRegex(AssertionError, "html-has-lang", self.audit, "flawed")

    def test_sums_add_up_under_load(self):
        self.visit("queues/orders", "ever sent")
        seen = set()
        def adds_up():
            sums = self.browser.execute_script("return ['.sum b', '.counts b'].map(all => [...document.querySelectorAll(all)].map(one => Number(one.textContent.replaceAll(',', ''))))")
            self.assertEqual([line[0] for line in sums], [sum(line[1:]) for line in sums])
            self.assertEqual(sums[0][0], sums[1][1])
            seen.add(sums[1][0])
            self.browser.execute_script("document.dispatchEvent(new Event('visibilitychange'))")
            return len(seen) == 30
        until(adds_up, "30 answers were seen")

    def test_hostile_bodies_and_names_stay_text(self):
        self.site.quern("queue", "create", "hostile", "--tag", "<i>a</i>=" + HOSTILE[0])
        for body in HOSTILE:
            self.site.quern("send", "hostile", stdin=body)
        self.visit("queues/hostile", "Message 1")
        self.sees(HOSTILE[0], "pre.body")
        self.press("j")
        self.sees("The first 64 KiB are shown")
        self.assertEqual(len(self.text("pre.body")), 64 << 10)
        self.audit("hostile")
        self.press("j")
        self.sees("ed a0 80 3c 62 3e", "pre.body")
        self.press("k")
        self.sees("Message 2")
        self.assertEqual(self.browser.execute_script("return document.querySelectorAll('main :is(script, img)').length"), 0)
        self.visit("queues/" + urllib.parse.quote(HOSTILE[0], safe=""), HOSTILE[0])
        self.assertNotEqual(self.browser.title, "taken")
        self.assertEqual(self.site.counters("hostile")["received"], 0)

    def test_a_queue_is_found_changed_and_purged_by_keyboard(self):
        self.site.quern("queue", "create", "chores")
        self.press("/", "cho", Keys.ENTER)
        self.sees("chores", "table")
        self.use("chores")
        self.sees("ever sent")
        self.use("Send a message")
        self.press("it's one")
        time.sleep(1.2)  # a redraw must not take what is half typed
        self.assertEqual(self.text("dialog pre"), "quern send chores -- 'it'\\''s one'")
        self.site.run("sh", "-c", self.text("dialog pre"))
        self.use("Send")
        self.sees("2 ever sent")
        self.use("Settings")
        self.tab_to("Max messages")
        self.press("500")
        self.sees("Max messages: 0 → 500.", "dialog")
        self.audit("dialog")
        self.press(Keys.ENTER)
        self.sees("queue messages max\t500")
        self.use("Purge")
        self.press("chore", Keys.ENTER)
        self.assertEqual(self.site.counters("chores")["ready"], 2)
        self.press("s", Keys.ENTER)
        self.sees("2 messages purged.")
        self.assertRegex(until(lambda: re.search(".*purged.*", self.site.quern("events").stdout), "the purge is an event")[0], "Queue chores was purged of 2 messages by admin$")

    def test_dead_letters_of_one_error_are_sent_back(self):
        site = self.site
        site.quern("queue", "create", "sorted-dead")
        site.quern("queue", "create", "sorted", "--dead-letter-queue", "sorted-dead", "--max-receives", 1, "--visibility", "2s")
        site.quern("send", "sorted", "--lines", "-", stdin=f"{HOSTILE[0]}\nno such customer\n{HOSTILE[0]}\n")
        site.quern("receive", "sorted", "--max", 3, "--exec", "cat >&2; false", check=False)
        until(lambda: site.quern("receive", "sorted") and site.counters("sorted-dead")["ready"] == 3, "the letters are dead")
        self.visit("dead/sorted-dead", HOSTILE[0] + "\tsorted\t2")
        self.audit("dead-sorted")
        self.use("Send back…")
        self.sees("--from sorted --error", "dialog")
        self.press(Keys.ENTER)
        self.sees("1 dead letter in")
        self.assertEqual(site.quern("peek", "sorted-dead").stdout, "no such customer\n")
        self.assertNotEqual(self.browser.title, "taken")

    def test_a_user_is_created_and_his_secret_shown_once(self):
        self.visit("users", "viewer")
        self.use("Create a user")
        self.press("aaron", Keys.ENTER)
        self.sees("shown only once", "dialog")
        secret = self.text("dialog .cmd:last-child pre")
        self.press(Keys.ESCAPE)
        until(lambda: secret not in self.browser.page_source, "the secret is gone")
        self.sees("aaron", "table")
        self.use("Grant")
        self.press(Keys.SPACE)
        self.use("Grant")
        self.sees("send on all queues and topics")

    def test_the_buttons_of_a_viewer_are_off_and_say_why(self):
        self.sign_in(self.viewer)
        self.visit("queues/orders", "ever sent")
        buttons = self.browser.execute_script("return [...document.querySelectorAll('.acts button')].map(one => one.disabled && one.title)")
        self.assertEqual(buttons, [f"viewer lacks the grant {action} on orders" for action in ("send", "set_attributes", "set_attributes", "purge")])
        self.audit("viewer")

    def test_a_browser_that_is_signed_out_in_the_middle_does_nothing(self):
        self.visit("queues/thumbnails", "ever sent")
        self.use("Purge")
        self.press("thumbnails")
        self.browser.delete_all_cookies()
        self.press(Keys.ENTER)
        self.sees("You were signed out.")
        self.audit("signed-out")
        self.assertEqual(self.site.counters("thumbnails")["ready"], 18204)

    def test_the_sentence_changes_within_three_seconds_of_a_kill(self):
        self.addCleanup(self.site.start)
        self.sees("Healthy. Any one of the 3 nodes may fail.", "h1")
        self.site.nodes[1].stop()
        self.sees("Node 2 is down. Nothing is lost; another failure would stop the queues.", "h1", seconds=3)
        self.audit("down-overview")
        self.visit("cluster", "Do not stop any node now")
        self.audit("down-cluster")
        self.site.nodes[2].stop()
        self.visit("", "have no majority without nodes 2, 3.")
        # The planner adds groups if the earlier tests take more than a minute.
        self.assertRegex(self.text("h1"), r"^All queues are unavailable: groups 0, 1, 2, 3, 4(, 5| and \d+ more)? have no majority")


if __name__ == "__main__":
    unittest.main()
