"""The stages of `./quern test --full` and `--slow`: what each builds, and which tests it runs."""
from typing import NamedTuple


class Step(NamedTuple):
    preset: str  # of CMakePresets.json
    selection: tuple[str, ...] = ()  # options of ctest; empty: every test of the preset
    targets: tuple[str, ...] = ()  # empty: everything
    configuration: tuple[str, ...] = ()  # options of ctest that add tests


# Tests of the release build that belong to another stage than `release`, by their names.
NAMES = {
    "clang": r"^determinism\.other_build",
    "clients": r"^(clients|consumers)\.",
    "browsers": r"\.a_browser_|^operation\.console\.Pages",
    "packages": r"^install\.|^operation\.(package|deployment)\.",
    "upgrades": r"^compatibility\.(upgrade|saved_secrets)\.",
    "planted-bugs": r"^(planted_bugs|drawn_bugs|shrinking)\.|^backups\..*_is_caught$",
}


def named(stage: str) -> Step:
    return Step("release", ("-R", NAMES[stage]))


STAGES = {
    "release": [Step("release", ("-E", "|".join(NAMES.values())))],
    "sanitizers": [Step("asan"), Step("tsan", ("-R", r"^(os|conformance)\."), ("test_os", "test_conformance"))],
    "clang": [Step("clang"), named("clang")],
    "clients": [named("clients")],
    "browsers": [named("browsers")],
    "packages": [named("packages")],
    "upgrades": [named("upgrades")],
    "planted-bugs": [named("planted-bugs")],
    "slow": [Step("release", ("-L", "slow"), configuration=("-C", "slow"))],
}
FULL_TIER = [name for name in STAGES if name != "slow"]
