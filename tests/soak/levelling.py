"""Decides whether a resource has levelled off, from samples after the warm-up.

Much of what a node holds is a sawtooth, so single samples say nothing. The samples are split into windows that each
hold a whole tooth, and a line is fitted through the windows' lowest or highest values, which a leak keeps raising.
"""
import math
import statistics
from typing import NamedTuple

LEVEL, GROWS, TOO_SHORT = "level", "GROWS", "too short to tell"
WINDOWS_MIN, SAMPLES_MIN = 4, 20  # the latter in each window


class Verdict(NamedTuple):
    word: str
    detail: str


def judge(samples, period, tolerance, planned_end=math.inf, extreme=min):
    """Samples are pairs of progress and value, and no tooth takes more progress than `period`. `tolerance` is the rise
    that counts as none, from the first sample to `planned_end`. Later samples only make the slope more exact."""
    span = samples[-1][0] - samples[0][0] if samples else 0
    if (count := int(span / period)) < WINDOWS_MIN:
        return Verdict(TOO_SHORT, f"{count} of {WINDOWS_MIN} cycles after the warm-up")
    windows = [[] for _ in range(count)]
    for progress, value in samples:
        windows[min(count - 1, int((progress - samples[0][0]) / span * count))].append((progress, value))
    if min(map(len, windows)) < SAMPLES_MIN:
        return Verdict(TOO_SHORT, "the samples have a gap")
    points = [extreme(window, key=lambda sample: sample[1]) for window in windows]
    slope, intercept = statistics.linear_regression(*zip(*points))
    scatter = max(abs(value - intercept - slope * progress) for progress, value in points)
    rise = slope * min(span, max(planned_end - samples[0][0], WINDOWS_MIN * period))
    detail = f"{rise:+.2f}, tolerance {tolerance:g}; windows " + " ".join(f"{value:.4g}" for _, value in points)
    if rise > tolerance:
        return Verdict(GROWS, detail)
    if scatter > tolerance:
        return Verdict(TOO_SHORT, f"the windows scatter too much: {detail}")
    return Verdict(LEVEL, detail)
