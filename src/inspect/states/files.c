/* The files of the cursor's node at its stop, in a temporary directory. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "checkout/checkout.h"
#include "states/cursor.h"
#include "util/alloc.h"
#include "util/temporary.h"

#define CHECKOUT_COST 20000 /* in values that could be copied in the same time, apart from reading the run */

struct node_files {
    struct cursor *cursor;
    char *directory; /* NULL: none was needed so far */
    struct checkout checkout;
    char *path; /* the last result */
};

static void files_write(struct node_files *f)
{
    const struct cursor *c = f->cursor;
    f->directory = xasprintf("%s/drd-states-XXXXXX", temporary_directory());
    if (!mkdtemp(f->directory)) {
        *f->directory = 0;
        return;
    }
    const struct checkout_request request = {c->process->number, c->in->stop->event - 1, f->directory, false};
    if (!checkout_write(c->check->request->run.store, &request, &f->checkout, NULL)) {
        checkout_fini(&f->checkout);
        f->checkout = (struct checkout){0};
    }
}

/* A relative name is matched by its end, since the working directory is not known. */
static bool is_named(const char *path, const char *name)
{
    const size_t length = strlen(path);
    const size_t wanted = strlen(name);
    if (*name == '/')
        return !strcmp(path, name);
    return length > wanted && path[length - wanted - 1] == '/' && !strcmp(path + length - wanted, name);
}

/* SQLite rebuilds its index of the write-ahead log, which it wrote through a mapping. */
static const char *file_find(void *context, const char *name)
{
    struct node_files *f = context;
    const struct checkout_file *found = NULL;
    if (!*name || *name == ':') /* in memory */
        return NULL;
    if (!f->directory)
        files_write(f);
    for (size_t i = 0; !found && i < f->checkout.files; i++) {
        char *path = xasprintf("%s/%s", f->checkout.root, f->checkout.file[i].name);
        found = is_named(path, name) ? &f->checkout.file[i] : NULL;
        free(path);
    }
    if (!found || found->missing)
        return NULL;

    free(f->path);
    f->path = xasprintf("%s/%s-shm", f->directory, found->name);
    unlink(f->path);
    f->path[strlen(f->path) - strlen("-shm")] = 0;
    return f->path;
}

struct image *cursor_image_with_files(struct cursor *c, const struct image_root *root, size_t roots)
{
    const struct probe_request *run = &c->check->request->run;
    struct node_files f = {.cursor = c};
    struct image *image = image_take(&c->reader, &(struct image_files){file_find, &f}, root, roots);
    if (image && f.directory) {
        image->cost += CHECKOUT_COST;
        for (size_t i = 0; i < run->processes; i++)
            image->cost += run->process[i].events;
    }
    if (f.directory && *f.directory)
        temporary_tree_remove(f.directory);
    checkout_fini(&f.checkout);
    free(f.directory);
    free(f.path);
    return image;
}
