#include "diagnose/lines.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "program/hold_lines.h"
#include "util/alloc.h"
#include "util/search.h"
#include "util/text.h"

static struct schedule_lines *table_read(const char *file, bool has_paths)
{
    const int fd = memfd_create("lines", MFD_CLOEXEC);
    if (fd < 0)
        return NULL;

    const off_t size = hold_lines_write(file, has_paths, fd) ? lseek(fd, 0, SEEK_END) : 0;
    struct schedule_lines *table = size > 0 ? xmalloc((size_t)size) : NULL;
    if (table && pread(fd, table, (size_t)size, 0) != size) {
        free(table);
        table = NULL;
    }
    close(fd);
    return table;
}

static void table_add(struct lines *l, struct schedule_lines *table, uint64_t base)
{
    const uint32_t *index = (const uint32_t *)(table->point + table->points);
    const char *text = (const char *)(index + table->points) + table->tests * sizeof(struct schedule_test);
    l->table[l->tables++] = table;
    l->line = xrealloc(l->line, (l->count + table->points + 1) * sizeof *l->line);
    for (const struct schedule_point *p = table->point; p < table->point + table->points; p++)
        if (p->flags & POINT_BEGINS)
            l->line[l->count++] =
                (struct line){base + p->address, text + p->file, p->key, p->line, (p->flags & POINT_FIRST) != 0};
}

static int by_address(const void *left, const void *right)
{
    const struct line *a = left;
    const struct line *b = right;
    return NUMBER_ORDER(a->address, b->address);
}

/* The shim sets no breakpoints in these. */
static bool is_system_library(const char *path)
{
    return text_starts(path, "/lib") || text_starts(path, "/usr/lib") || strstr(path, "/drd_loader");
}

void lines_init(struct lines *l, struct tracer *t, uint32_t process, bool has_paths)
{
    const struct tracer_object *object;
    const size_t objects = tracer_objects(t, &object);
    *l = (struct lines){.process = process, .has_paths = has_paths};
    for (size_t i = 0; i < objects && l->tables < LINES_OBJECTS; i++) {
        struct schedule_lines *table =
            i && is_system_library(object[i].path) ? NULL : table_read(object[i].file, has_paths);
        if (table)
            table_add(l, table, object[i].base);
    }
    if (l->tables > 1)
        qsort(l->line, l->count, sizeof *l->line, by_address);
}

void lines_fini(struct lines *l)
{
    for (size_t i = 0; i < l->tables; i++)
        free(l->table[i]);
    free(l->line);
    *l = (struct lines){0};
}

const struct line *lines_at(const struct lines *l, uint64_t address)
{
    const size_t before = COUNT_BEFORE(i, l->count, l->line[i].address <= address);
    return before ? &l->line[before - 1] : NULL;
}

void line_place(const struct line *line, char place[SCHEDULE_PLACE])
{
    snprintf(place, SCHEDULE_PLACE, "%s:%u", line->file, line->number);
}

const char *lines_file_name(const struct lines *l, const char *path)
{
    const char *name = text_base_name(path);
    for (size_t i = 0; l->has_paths && i < l->count; i++) {
        const char *file = l->line[i].file;
        const bool is_new = !i || file != l->line[i - 1].file;
        if (is_new && strlen(file) > strlen(name) && text_ends_path(path, file))
            name = file;
    }
    return name;
}

void lines_place(const struct lines *l, const char *path, unsigned number, char place[SCHEDULE_PLACE])
{
    snprintf(place, SCHEDULE_PLACE, "%.80s:%u", lines_file_name(l, path), number);
}
