/* The programs and libraries of a run, as they were in that run, and the lines of a plan in them. */
#ifndef DRD_VERIFY_PROGRAMS_H
#define DRD_VERIFY_PROGRAMS_H

#include "account/diagnosis.h"
#include "verify/case.h"
#include "verify/java_classes.h"

struct relocation;

struct programs {
    struct program_file {
        char *path;
        int fd;       /* of the recorded content; -1: it is gone */
        bool is_here; /* `path` still has that content */
    } *file;
    size_t count;
    size_t processes;
    struct java_classes classes;
};

void programs_read(struct programs *p, const char *run);
void programs_fini(struct programs *p);

/* For a recording of a test runner: adds the command of the test program that failed. Returns the number of its
 * process; 0 if none failed. */
uint32_t programs_failed_test(const char *run, struct words *command, char directory[PATH_MAX]);

/* A run has only parts of its jars, and a build may replace them. So this copies them below `copies` before the build.
 */
void programs_jars_copy(const char *run, const char *directory, const char *copies);

/* Copies each program or library that has been replaced to its relocated path below `copies`, for
 * explore_setting.overlay. If `command` starts such a program, it then starts the copy. The copies of unchanged jars
 * are deleted. */
void programs_restore(struct programs *p, const struct relocation *r, char **command, const char *directory,
                      const char *copies);

bool programs_is_of_system(const char *path); /* such as libc and the shell */

/* Makes an overlay show the program `other` at `path`. A copy would not find the libraries beside that program. */
bool programs_link(const char *overlay, const char *path, const char *other);

/* Adds an anchor for each line that the case's plan delays. */
void programs_anchor(const struct programs *p, const struct diagnosis *d, struct verify_case *c);

/* The anchor of any line. False if the programs do not have exactly one such line. */
bool programs_anchor_line(const struct programs *p, const char *place, struct anchor *out);
/* Finds an anchor's line in the programs of another build. */
bool programs_find_anchor(const struct programs *p, const struct anchor *old, struct anchor *found);

/* Where a delayed line is in another build. */
struct place_move {
    char from[SCHEDULE_PLACE];
    char to[SCHEDULE_PLACE]; /* "": it is gone */
    char function[OUTLINE_NAME];
};

/* Rewrites the plan and the anchors of a case for these programs, and drops the delays whose line is gone. Returns a
 * move for each delayed line, to be freed. */
struct place_move *programs_relocate(const struct programs *p, struct verify_case *c, size_t *moves);

#endif
