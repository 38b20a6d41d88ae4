"""Series that have levelled off, series that have not, and series that do not tell."""
import itertools
import random
import unittest

import resources
from levelling import GROWS, LEVEL, TOO_SHORT, judge

PERIOD, TOLERANCE, SPAN = 240, 4, 1200


def word(value_at, span=SPAN, keep=lambda time: True):
    noise = random.Random(1)
    return judge([(time, value_at(time) + noise.uniform(0, 2)) for time in range(0, span + 1, 2) if keep(time)],
                 PERIOD, TOLERANCE).word


def sawtooth(time, length=220, phase=0):
    return 100 + 20 * ((time + phase) % length) / length


class Series(unittest.TestCase):
    def test_a_sawtooth_is_level_and_a_slow_leak_below_it_is_not(self):
        for length, phase in itertools.product((30, 150, 220, 240), range(0, 240, 10)):
            with self.subTest(length=length, phase=phase):
                self.assertEqual(word(lambda time: sawtooth(time, length, phase)), LEVEL)
                self.assertEqual(word(lambda time: sawtooth(time, length, phase) + 6 * time / SPAN), GROWS)

    def test_a_leak_in_steps_or_one_that_begins_late_grows(self):
        self.assertEqual(word(lambda time: sawtooth(time) + time // 120), GROWS)
        self.assertEqual(word(lambda time: sawtooth(time) + max(0, time - 600) / 30), GROWS)

    def test_a_longer_run_finds_a_slower_leak(self):
        self.assertEqual([word(lambda time: sawtooth(time) + time / 600, span) for span in (SPAN, 4 * SPAN)],
                         [LEVEL, GROWS])

    def test_spikes_and_a_decline_are_level(self):
        self.assertEqual(word(lambda time: 500 if time > 1100 else 100), LEVEL)
        self.assertEqual(word(lambda time: sawtooth(time) - time / 100), LEVEL)

    def test_without_evidence_nothing_is_level(self):
        self.assertEqual(judge([], PERIOD, TOLERANCE).word, TOO_SHORT)
        self.assertEqual(word(lambda time: 100, span=4 * PERIOD - 2), TOO_SHORT)
        self.assertEqual(word(lambda time: 100, keep=lambda time: not 480 <= time < 700), TOO_SHORT)
        self.assertEqual(word(lambda time: 120 if 450 < time < 750 else 100), TOO_SHORT)


class Runs(unittest.TestCase):
    def samples(self, node_at, mib_per_second=2, changes_at=lambda time: 0, seconds=1800):
        steady = {"pid": 1, **dict.fromkeys(resources.OF_PROCESS | resources.OF_DISK, 100)}
        return [{"time": time, "WAL bytes": time * mib_per_second * resources.MIB, "backups": 20, "counts": {},
                 "catalogue changes": changes_at(time), "nodes": [steady | node_at(time), steady | {"pid": time}]}
                for time in range(0, seconds, 2)]

    def others_than_level(self, node_at, planned=1800, **options):
        verdicts = resources.verdicts(self.samples(node_at, **options), 2, planned)
        return {name: one.word for name, one in verdicts.items() if one.word != LEVEL}

    def test_a_longer_run_tells_the_slowest_leak_from_a_swell(self):
        def leak(time):
            return {"memory, MiB": time * 4.2 / 1200}

        def swell(time):
            return {"memory, MiB": 3.5 * (1300 < time < 2000)}
        self.assertFalse(resources.needs_longer(self.samples(lambda time: {}), 2, 1800))
        for node_at, at_last in (leak, {"node 1: memory, MiB": GROWS}), (swell, {}):
            self.assertTrue(resources.needs_longer(self.samples(node_at), 2, 1800))
            self.assertEqual(self.others_than_level(node_at, seconds=3600), at_last)

    def test_the_planned_length_says_which_leak_is_found(self):
        def leak(time):
            return {"memory, MiB": time * 4.2 / 3000}
        self.assertEqual(self.others_than_level(leak, seconds=3600), {})
        self.assertEqual(self.others_than_level(leak, seconds=3600, planned=3600), {"node 1: memory, MiB": GROWS})

    def test_a_slow_machine_finds_the_same_leak_per_cycle(self):
        def leak(time):
            return {"memory, MiB": time * 4.2 / (4 * resources.CYCLE_BYTES / resources.MIB)}
        self.assertEqual(self.others_than_level(leak, seconds=3600, mib_per_second=1), {"node 1: memory, MiB": GROWS})

    def test_a_wal_that_falls_less_far_is_level_and_one_that_leaks_is_not(self):
        def wal(time):
            floor = 200 + time / 6
            return floor + (570 - floor) * (time % 200) / 200
        self.assertEqual(self.others_than_level(lambda time: {"WAL, MiB": wal(time)}), {})
        self.assertEqual(self.others_than_level(lambda time: {"WAL, MiB": wal(time) + time * 135 / 1200}),
                         {"node 1: WAL, MiB": GROWS})

    def test_each_resource_is_judged_after_the_warm_up(self):
        for name, tolerance in (resources.OF_PROCESS | resources.OF_DISK).items():
            self.assertEqual(self.others_than_level(lambda time: {name: min(time, 600) * tolerance}), {})
            self.assertEqual(self.others_than_level(lambda time: {name: time * tolerance / 1000}),
                             {f"node 1: {name}": GROWS})

    def test_a_table_may_fill_up_to_its_bound_and_no_further(self):
        def filling(time):
            return {"memory, MiB": time * 30 * 512 / resources.MIB}
        self.assertEqual(self.others_than_level(filling, changes_at=lambda time: time * 30), {})
        self.assertEqual(self.others_than_level(filling, changes_at=lambda time: 65_536 + time * 30),
                         {"node 1: memory, MiB": GROWS})

    def test_a_restart_or_too_little_load_leaves_no_verdict(self):
        self.assertEqual(self.others_than_level(lambda time: {"pid": time // 1000}),
                         {f"node 1: {name}": TOO_SHORT for name in resources.OF_PROCESS})
        self.assertEqual(list(self.others_than_level(lambda time: {}, mib_per_second=1).values()), [TOO_SHORT] * 12)


if __name__ == "__main__":
    unittest.main()
