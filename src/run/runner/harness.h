/* Test programs in C and C++, whose harness can list their tests and run one of them. DRD passes flags only to a
 * program whose symbols show its harness. A harness is a file with a `struct harness`, and a row in harness.c. */
#ifndef DRD_RUNNER_HARNESS_H
#define DRD_RUNNER_HARNESS_H

#include "runner/internal.h"

struct object;

struct harness {
    const struct runner *runner;
    bool (*is_in)(const struct object *program);
    /* Whether the arguments select one test or none, so that a listing would add nothing. May be NULL. */
    bool (*selects_one)(char *const *arguments);
    /* Adds the arguments that make the program print its tests, instead of running them. */
    void (*listing_add)(struct words *command, char *const *arguments);
    /* Reads that output, and may change it. False: it is no list, so `main` does not pass its arguments on. */
    bool (*names_read)(char *output, struct words *names);
    /* Whether the user's arguments select this test. NULL: the list has only selected tests. */
    bool (*is_selected)(char *const *arguments, const char *name);
    /* Adds the arguments that run this test. `names` has all tests of the list. */
    void (*select)(struct runner_test *t, char *const *arguments, const struct words *names);
};

extern const struct harness harness_gtest, harness_munit;

/* NULL: the command starts no such program. */
const struct harness *harness_of(char *const *command, const char *directory);

/* A runner adds a whole program as the last test, whether or not the request wants it, and then calls this. It replaces
 * that test by the program's wanted tests, or else keeps it if `is_wanted`. */
void harness_settle(struct build *b, bool is_wanted);

/* The `list` of a harness's runner: the command is the program itself. */
bool harness_program_list(struct build *b, struct drd_error *e);

/* munit.c: how the test itself ended, apart from its companions. */
enum test_ending munit_ending_read(const struct runner_test *t, int status, const char *output);

#endif
