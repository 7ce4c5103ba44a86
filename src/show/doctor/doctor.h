/* The checks of drd doctor. */
#ifndef DRD_DOCTOR_DOCTOR_H
#define DRD_DOCTOR_DOCTOR_H

#include <stddef.h>

#define DOCTOR_CHECKS_MOST 20

enum doctor_level { DOCTOR_OK, DOCTOR_WARN, DOCTOR_FAIL };

struct doctor_finding {
    const char *name;
    enum doctor_level level;
    char text[700]; /* what was found; for a problem, also what will not work and what to do */
};

/* Runs the checks that make sense on this machine. Returns their number. */
size_t doctor_check(struct doctor_finding findings[DOCTOR_CHECKS_MOST]);

void doctor_report(struct doctor_finding *f, enum doctor_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* These two run drd itself on a trivial command, which finds restrictions that no other check knows. */
void doctor_try_recording(struct doctor_finding *f);
void doctor_try_simulator(struct doctor_finding *f);

#endif
