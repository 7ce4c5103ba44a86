/* The packed files of a run, laid out below a directory as they were on the machine that recorded it.
 *
 * DRD's loader knows where all is to lie, and looks for the files there. In a run of the first release ld.so chose the addresses: the length
 * of a path moves the stack, the order of mappings moves the libraries. So a program of such a pack is started with this directory as its
 * root, in a mount namespace of its own, where the shim finds /proc and the stage as well. */
#ifndef DRD_REPLAY_ROOT_H
#define DRD_REPLAY_ROOT_H

#include <limits.h>

#include "replay/stage.h"

struct root {
    char path[PATH_MAX]; /* "": there is none, and files are where their paths say */
    size_t length;       /* of the directory that holds all trees */
    uint32_t tree;
};

/* From now on the root is that of this process. It matters if the hosts of a merged run packed different files. */
void root_choose(struct root *root, struct store *s, uint32_t process);

/* Lay out all packed files of the run below the stage, and where programs are to enter it, see whether this machine lets them. 1: done,
 * 0: the run is no pack, and `always` is false, -1: error. */
int root_make(struct root *root, const struct stage *stage, struct store *s, bool always, bool is_entered, struct drd_error *e);
bool root_has(const struct root *root, const char *path);
/* One more file, from a descriptor that is closed; -1: none. */
void root_bring(const struct root *root, const char *path, int from);

/* Lay them out below a new directory, for people. */
bool root_lay_out(const char *directory, struct store *s, struct drd_error *e);

/* In a child: what it mounts from here on shows nowhere else. */
bool root_mounts_own(void);

/* In a child that is about to become the recorded program: change into it. False: errno says why. */
bool root_enter(const char *root, const char *stage);

#endif
