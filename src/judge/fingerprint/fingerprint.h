/* A name for the bug behind a run, the same whenever it strikes again. */
#ifndef DRD_FINGERPRINT_FINGERPRINT_H
#define DRD_FINGERPRINT_FINGERPRINT_H

#include "verdict/conclusion.h"

#define FINGERPRINT_ALGORITHM 4 /* raised when the same bug would get another value */

/* Fills in c->verdict.fingerprint for one kind of failure. */
typedef void fingerprint_namer(struct conclusion *c, const struct run *run);
void fingerprint_violation(struct conclusion *c, const struct run *run); /* or a broken rule */
void fingerprint_crash(struct conclusion *c, const struct run *run);
void fingerprint_stall(struct conclusion *c, const struct run *run);
void fingerprint_check(struct conclusion *c, const struct run *run);
/* Renames a crash or a failed check after c->crash_site. */
void fingerprint_crash_site(struct conclusion *c, const struct run *run);
/* Renames it after glibc's message, if the name could be that of another assertion. */
void fingerprint_libc_assertion(struct conclusion *c, const struct run *run);
/* Replaces a fingerprint that different failures may share. It and its aliases become weak aliases: they still make the
 * failure known, but with a warning. */
void fingerprint_refine(struct conclusion *c, const struct verdict_fingerprint *better);
/* Calls `name`, and adds the aliases from releases that had fewer checks. */
void fingerprint_conclude(struct conclusion *c, const struct run *run, fingerprint_namer *name);
/* The fingerprint of another test that failed in the run: the value that it has when it fails alone. */
void fingerprint_test(const struct conclusion *c, const struct run *run, const struct failure_item *item,
                      struct verdict_fingerprint *out, char aliases[FINGERPRINT_ALIASES],
                      char weak[FINGERPRINT_ALIASES]);
/* A command that failed without DRD, so that only its output is known. */
struct fingerprint_output {
    const struct failure *failure;   /* as failure_read_text gives it */
    const struct failure_item *item; /* NULL: there is no message */
    const char *program, *command;   /* its first word, and all its words with blanks between */
    int status;
    bool has_hung;
};
/* The value that a run with this output has, unless a replay or the nodes' state says more. */
void fingerprint_of_output(const struct fingerprint_output *o, struct verdict_fingerprint *out,
                           char aliases[FINGERPRINT_ALIASES]);
/* Reads the first fingerprint of a list such as the aliases, and moves past it. */
bool fingerprint_take(const char **list, struct verdict_fingerprint *out);
/* A redacted run lacks the words that a fingerprint may be made of, so it carries the values of the whole run. */
#define FINGERPRINT_NAMES (2 * FINGERPRINT_ALIASES + 40)
#define FINGERPRINT_WEAK " weak " /* After it, the weak aliases are listed again. */
const char *fingerprint_weak_names(const char *names);
bool fingerprint_store(struct store *redacted, const char *names,
                       struct drd_error *e); /* its value, then its aliases */
void fingerprint_restore(struct conclusion *c, struct store *run);
/* Adds `old` and its own aliases to the aliases of `own`. */
void fingerprint_aliases_join(const struct verdict_fingerprint *own, char aliases[FINGERPRINT_ALIASES],
                              const struct verdict_fingerprint *old, const char *old_aliases);
/* Notes a value that an earlier DRD gave this run, before it saw the cause. Lists of known failures may hold it. */
void fingerprint_alias_add(struct conclusion *c, const struct verdict_fingerprint *alias);
void fingerprint_aliases_add(struct conclusion *c, const char *list);
/* The name of what broke in Raft, which rests on the verdict alone. False: nothing did. */
bool fingerprint_raft(const struct verdict *v, struct verdict_fingerprint *out);
/* A value for any other kind of failure. `text` should hold nothing that is of this one run. */
void fingerprint_make(const char *text, const char *suffix, struct verdict_fingerprint *out);
/* The same for a text that may be too long for `out`. All of it counts. */
void fingerprint_make_long(const char *text, const char *suffix, struct verdict_fingerprint *out);

/* As fingerprint_raft, with `b` as the cause; NULL: the cause is unknown. */
bool fingerprint_raft_by(const struct verdict *v, const struct raft_break *b, struct verdict_fingerprint *out);
/* "; raftkv": the program of the node that did it, to stand behind what it did. "" if it is not known. */
void fingerprint_program_behind(const struct verdict *v, const struct raft_break *b, char *out, size_t size);
/* One of four frozen phrases for a failed run in which nothing was committed at the end; else NULL. They are parts of
 * fingerprints, and are never shown. */
const char *fingerprint_hang_phrase(const struct conclusion *c);

/* The recorded command line, which is configuration and the same every time but for where things are and for numbers of
 * its own. */
void fingerprint_command(struct store *s, char *out, size_t size);
/* "raftkv", "pythonN": the program of a path without its version. */
void fingerprint_program(const char *exe, char *out, size_t size);

/* What the bug is called wherever it strikes. False: there is none to name. */
bool verdict_fingerprint(const struct verdict *v, struct verdict_fingerprint *out);

#endif
