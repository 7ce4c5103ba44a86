/* The kinds of findings of an autopsy, the most important first. Runs and JSON hold their ids. */
#ifndef DRD_AUTOPSY_FINDING_H
#define DRD_AUTOPSY_FINDING_H

#include <stdbool.h>

/* name, id, and whether it is a problem or only a note */
#define FINDING_KINDS(_)                                                                                               \
    _(DAMAGED, "damaged", true)                                                                                        \
    _(FOREIGN, "foreign", true)                                                                                        \
    _(DUPLICATE, "duplicate", true)                                                                                    \
    _(INCOMPLETE, "incomplete", true)                                                                                  \
    _(DIVERGED, "diverged", true)                                                                                      \
    _(DATABASES, "databases_differ", true)                                                                             \
    _(MEMBERS, "members_differ", true)                                                                                 \
    _(APPLY_FAILED, "apply_failed", true)                                                                              \
    _(OLD_COPY, "old_copy", true)                                                                                      \
    _(LOST, "lost", true)                                                                                              \
    _(MEMBER_TWICE, "member_twice", true)                                                                              \
    _(NO_MAJORITY, "no_majority", true)                                                                                \
    _(UNREACHABLE, "unreachable", true)                                                                                \
    _(NEWER_DATA, "newer_data", true)                                                                                  \
    _(CRASH_LOOP, "crash_loop", true)                                                                                  \
    _(FATAL, "fatal_error", true)                                                                                      \
    _(UNREADABLE, "unreadable", true)                                                                                  \
    _(UNCHECKED, "unchecked", false)                                                                                   \
    _(OUTLIVED, "outlived", false)                                                                                     \
    _(GROUP, "group", false)                                                                                           \
    _(ELECTIONS, "elections", false)                                                                                   \
    _(ADDRESS, "outdated_address", false)                                                                              \
    _(VERSIONS, "versions_differ", false)                                                                              \
    _(VERSION_CHANGED, "version_changed", false)                                                                       \
    _(SETTINGS_CHANGED, "settings_changed", false)                                                                     \
    _(FILES, "files", false)                                                                                           \
    _(RESTARTED, "restarted", false)                                                                                   \
    _(SAID, "said", false)                                                                                             \
    _(WARNING, "warning", false)                                                                                       \
    _(MORE_WARNING, "more_warning", false)                                                                             \
    _(TORN, "half_written", false)                                                                                     \
    _(SKEWED, "copied_while_running", false)                                                                           \
    _(UNREAD, "unread", false)                                                                                         \
    _(BEHIND, "behind", false)                                                                                         \
    _(UNCOMMITTED, "uncommitted", false)                                                                               \
    _(NOT_MEMBER, "not_member", false)                                                                                 \
    _(NOT_GIVEN, "not_given", false)                                                                                   \
    _(IDENTICAL, "identical", false)                                                                                   \
    _(RUNNING, "running", false)

#define FINDING_ENUM(name, id, is_problem) FINDING_##name,
enum finding_kind { FINDING_KINDS(FINDING_ENUM) FINDING_KIND_COUNT };

struct finding_kind_row {
    const char *id;
    bool is_problem;
};
extern const struct finding_kind_row finding_kinds[FINDING_KIND_COUNT];

#endif
