"""Histories that the ledger must accept, and their nearest neighbours that it must not."""
import unittest

from ledger import Delivery, Ledger


class Histories(unittest.TestCase):
    def setUp(self):
        self.now, self.counts = 0, {}
        self.ledger = Ledger(lambda: self.now)

    def send(self, key, queue="q", **options):
        entry = self.ledger.offer(queue, key, b"body", **options)
        self.ledger.acknowledge([entry])
        return entry

    def receive(self, *keys, queue="q", asked=None, lease=30, **changes):
        self.counts |= {key: self.counts.get(key, 0) + 1 for key in keys}
        deliveries = [Delivery(**{"key": key, "digest": b"body", "count": self.counts[key], "id": "1", **changes})
                      for key in keys]
        return self.ledger.receive(queue, deliveries, self.now if asked is None else asked, lease)

    def delete(self, deliveries):
        self.ledger.begin_delete(deliveries)
        self.ledger.confirm_delete(deliveries)

    def passes(self):
        self.assertEqual(self.ledger.violations, [])

    def fails(self, text):
        self.assertEqual([text in violation for violation in self.ledger.violations], [True], self.ledger.violations)
        self.ledger.violations.clear()

    def test_an_acknowledged_message_must_be_deleted_and_another_need_not(self):
        self.send("done")
        self.delete(self.receive("done"))
        self.ledger.offer("q", "unacknowledged", b"body")
        self.ledger.audit("q")
        self.passes()
        self.send("unseen")
        self.ledger.audit("q")
        self.fails("is lost")
        self.send("received")
        self.receive("received")
        self.ledger.audit("q")
        self.fails("is lost")

    def test_only_what_was_sent_to_a_queue_arrives_there(self):
        self.send("a")
        self.receive("b")
        self.fails("never sent")
        self.receive("a", queue="other")
        self.fails("never sent")
        self.receive("a", digest=b"bodY")
        self.fails("damaged")

    def test_a_refused_message_arrives_neither_before_the_response_nor_after(self):
        self.ledger.refuse(self.ledger.offer("q", "a", b"body"), "deduplicated")
        self.receive("a")
        self.fails("though it was deduplicated")
        early = self.ledger.offer("q", "b", b"body")
        self.receive("b")
        self.ledger.refuse(early, "denied")
        self.fails("though it was denied")

    def test_a_deleted_message_reaches_only_a_receive_that_began_earlier(self):
        self.send("a")
        self.now = 5
        self.delete(self.receive("a"))
        self.now = 100
        self.receive("a", asked=4)
        self.passes()
        self.receive("a")
        self.fails("though it was deleted")

    def test_a_late_delete_binds_only_in_a_fifo_queue(self):
        self.send("standard")
        self.send("fifo", group="g")
        deliveries = self.receive("standard", "fifo")
        self.now = 31
        self.delete(deliveries)
        self.receive("standard")
        self.passes()
        self.receive("fifo")
        self.fails("though it was deleted")

    def test_a_lease_is_exclusive_as_it_was_last_changed(self):
        self.send("a")
        self.ledger.begin_change(self.receive("a")[0], 0)  # a release without a response may have taken effect
        self.ledger.begin_change(self.receive("a")[0], 60)  # an extension need not have
        self.now = 31
        self.ledger.begin_change(self.receive("a")[0], 60)()
        self.passes()
        self.now = 70
        self.receive("a")
        self.fails("two consumers")

    def test_a_second_copy_shows_in_its_id_its_receive_count_or_the_counter(self):
        for key, copy in ("a", {"id": "2"}), ("b", {"count": 1}):
            self.send(key)
            self.receive(key, lease=0)
            self.receive(key, **copy)
            self.fails("stored twice")
        self.ledger.offer("q", "unacknowledged", b"body")
        self.ledger.refuse(self.ledger.offer("q", "refused", b"body"), "filtered")
        for sent in 2, 3:
            self.ledger.check_sent_counter("q", sent)
        self.passes()
        for sent in 1, 4:
            self.ledger.check_sent_counter("q", sent)
            self.fails("instead of 2 to 3")

    def test_a_group_waits_for_its_first_message_to_be_deleted(self):
        for key in "abcde":
            self.send(key, group="g")
        self.send("other", group="h")
        self.delete(self.receive("other", "a", "b"))
        self.receive("c", lease=0)
        self.passes()
        self.receive("d", lease=0)
        self.fails("overtook c")
        self.receive("c", "e", "d")
        self.fails("overtook d")

    def test_a_delay_is_kept(self):
        for key in "ab":
            self.send(key, delay=5)
        self.now = 3
        self.receive("a")
        self.fails("before its delay")
        self.now = 5
        self.receive("b")
        self.passes()

    def test_a_purge_accounts_for_earlier_messages_and_no_others(self):
        self.send("before")
        confirm = self.ledger.begin_fence("q", "purged")
        self.receive("before", lease=0)
        confirm()
        self.ledger.audit("q")
        self.passes()
        self.now = 1
        self.receive("before")
        self.fails("though it was purged")
        self.send("after")
        self.ledger.audit("q")
        self.fails("is lost")

    def test_a_send_without_a_response_may_follow_a_purge(self):
        self.ledger.offer("q", "a", b"body")
        self.ledger.begin_fence("q", "purged")()
        self.now = 1
        self.delete(self.receive("a"))
        self.passes()
        self.assertEqual((self.ledger.totals["purged"], self.ledger.totals["deleted"]), (1, 0))

    def test_retention_accounts_for_old_messages_and_no_others(self):
        self.ledger.retention["q"] = 60
        self.send("old")
        self.now = 20
        self.send("young")
        self.now = 70
        self.ledger.audit("q")
        self.fails("young")
        self.receive("old")
        self.fails("after its retention")

    def test_a_dead_letter_is_the_message_of_its_source(self):
        self.ledger.sources["dead"] = "q"
        self.send("a")
        self.receive("a", lease=0)
        self.delete(self.receive("a", queue="dead"))
        self.ledger.audit("q")
        self.passes()
        self.now = 100
        self.receive("a", id="2")
        self.fails("though it was deleted")


if __name__ == "__main__":
    unittest.main()
