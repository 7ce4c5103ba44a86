/* The basis of a result: what DRD used, missed or lacked on this machine while it made the result.
 *
 * Code notes each of these at the place where it happens, and does not know which results are being made. A basis is
 * only the moment at which its result began, and consists of all later notes. So bases nest, and a forked worker
 * continues those of its parent. Only the writers of results ask about them: store/result_cache.h, store/derived.h. */
#ifndef DRD_UTIL_BASIS_H
#define DRD_UTIL_BASIS_H

#include <stdint.h>

struct basis {
    uint64_t begin;
};

/* Allocates nothing, and any thread may call it. Inputs are collected only between basis_begin and basis_end. */
struct basis basis_now(void);
struct basis basis_begin(void);
void basis_end(const struct basis *b);

/* ---- lacks: another attempt with the same inputs may get further ---- */

/* DRD goes on without a replay, memory, time or a program. Any thread may call it. */
void basis_lack(void);
bool basis_is_complete(struct basis b);

/* ---- inputs: the files of this machine, found or not. Note them before you look. ---- */

/* For a directory, only its existence counts. */
void basis_file(const char *path);
/* The names in the folder that have this ending count. It may be "". */
void basis_folder(const char *path, const char *ending);
/* Returns the variable of the environment, or NULL. */
const char *basis_variable(const char *name);
/* The files below this directory are the command's own, and vanish with it. */
void basis_exclude(const char *directory);

/* The inputs and the aids, for a result that stays on this machine. The caller frees the text. */
char *basis_text(struct basis b);
/* If no input has changed, notes them all again, because their result is about to be used. */
bool basis_text_adopt(const char *text);

/* ---- aids: inputs that make a result better. They have the run's own names, so they can travel with it. ---- */

enum aid_kind : char {
    AID_FILE = 'f',   /* a source file that is read at the path that the program names */
    AID_SOURCE = 's', /* "PROCESS FILE": a source file that is looked for in checkouts too */
    AID_DEBUG = 'd',  /* "BUILD-ID PATH": the separate debug information of a program or library */
};

struct aid {
    enum aid_kind kind;
    bool is_found;
    const char *name;
};

void basis_aid(struct aid aid);
/* One line for each aid; "" if all were found, since nothing can improve such a result. The caller frees the text. */
char *basis_aids_text(struct basis b);
/* Takes the next line of such a text, and cuts it off. False at the end. */
bool basis_aid_next(char **text, struct aid *out);
void basis_aids_adopt(const char *text);

#endif
