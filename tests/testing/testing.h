// What every file of unit tests needs: cmocka, and tests that stand once.
//
//     TEST(test_stamp__puts_the_epoch_above_the_sequence)
//     {
//         assert_true(stamp_make(2, 1) > stamp_make(1, 2));
//     }
//
// Promise: every test of a file runs, in the order of the file. There is no list to keep, and no
// main(). The files of a folder are linked to one program, which runs the tests of the file whose
// name it is called by (test_stamp): the one that it is told, or those of a pattern such as
// '*__puts_*', or all.
#ifndef BRUSIO_TESTS_TESTING_H
#define BRUSIO_TESTS_TESTING_H

#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <cmocka.h>

// Tests also compare the text in byte buffers, which newer releases of cmocka no longer cast.
#undef assert_string_equal
#undef assert_string_not_equal
#define assert_string_equal(a, b)                                                                  \
    _assert_string_equal((const char *)(a), (const char *)(b), __FILE__, __LINE__)
#define assert_string_not_equal(a, b)                                                              \
    _assert_string_not_equal((const char *)(a), (const char *)(b), __FILE__, __LINE__)

#define TESTS_MAX 100 // in one file

#define TEST(name) TEST_WITH(name, NULL, NULL)

// `open` is called before the test, with the `state` that the test then gets; `close` after it,
// also when it failed. Either may be NULL.
#define TEST_WITH(name, open, close)                                                               \
    static void name(void **state);                                                                \
    __attribute__((constructor)) static void add_##name(void)                                      \
    {                                                                                              \
        testing_add(__FILE__,                                                                      \
                    (struct CMUnitTest)cmocka_unit_test_setup_teardown(name, open, close));        \
    }                                                                                              \
    static void name(void **state __attribute__((unused)))

// `open` is called once, before all tests of the file, and `close` after them. Either may be NULL.
#define TESTS_SHARE(open, close)                                                                   \
    __attribute__((constructor)) static void share(void)                                           \
    {                                                                                              \
        testing_share(__FILE__, open, close);                                                      \
    }

// How many seeds of random schedules to try: `few`, or as many more as tools/run-tests --long asks
// for.
uint64_t testing_seeds(uint64_t few);

void testing_add(const char *file, struct CMUnitTest test);
void testing_share(const char *file, CMFixtureFunction open, CMFixtureFunction close);

// Tells the static analyzer that a test does not continue after a failed assertion.
#ifdef __clang_analyzer__
#undef assert_true
#undef assert_non_null
#define assert_true(condition) ((condition) ? (void)0 : __builtin_trap())
#define assert_non_null(pointer) assert_true((pointer) != NULL)
#endif

#endif
