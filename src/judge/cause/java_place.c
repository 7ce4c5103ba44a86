#include "cause/java_place.h"

#include <string.h>

#include "source/files.h"

/* A logger or a transport comes in a jar, so the project has no source file for it. Returns `frames` if none has. */
static size_t first_with_source(const struct verdict *v, struct store *s, uint32_t process, size_t first)
{
    char path[PATH_MAX];
    while (first < v->frames && !source_find(s, process, &v->frame[first], path))
        first++;
    return first;
}

void java_place_choose(struct verdict *v, struct store *s, uint32_t process)
{
    const size_t native = replay_frames_native(v->frame, v->frames);
    if (native == v->frames)
        return;

    /* Without any source, the caller of a print still helps. A thread that only moves bytes does not. */
    size_t first = first_with_source(v, s, process, native);
    if (first == v->frames && v->is_print_stack)
        first = native;
    v->frames -= first;
    memmove(v->frame, v->frame + first, v->frames * sizeof *v->frame);
    v->frames_note[0] = '\0'; /* It asks for the symbols of the JVM's libraries. */
}
