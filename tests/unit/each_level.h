// Runs the same test code at the old feature level and at the newest.
#pragma once

#include <gtest/gtest.h>

#include "tests/levels.h"

// Like TEST, for a body with the parameter `level`. The test `name` runs it at the newest level, and
// `name_at_the_old_level` at the old one.
#define TEST_AT_EACH_LEVEL(suite, name)                                        \
    void suite##_##name(uint32_t level);                                       \
    TEST(suite, name) { suite##_##name(quern::newest_level); }                 \
    TEST(suite, name##_at_the_old_level) { suite##_##name(quern::old_level); } \
    void suite##_##name(uint32_t level)

// Instantiates a fixture whose parameter is the level.
#define INSTANTIATE_AT_EACH_LEVEL(fixture)                                            \
    INSTANTIATE_TEST_SUITE_P(Level, fixture, testing::ValuesIn(quern::tested_levels), \
                             [](const auto& one) { return one.param == quern::old_level ? "old" : "newest"; })
