/* HotSpot describes its own structures for debuggers: src/hotspot/share/runtime/vmStructs.cpp. */
#include "waits/java_throw.h"

#include <string.h>

#include "util/text.h"

#define ENTRIES_MOST 4096
#define REGISTER_SI 4
#define OBJECT_CLASS 8 /* after the mark word; compact object headers have no such field */

struct entry {
    uint64_t type, field, field_type, is_static, offset, address;
};

static void text_read(struct inspector *in, uint64_t address, char *out, size_t size)
{
    out[tracer_read(in->tracer, address, out, size - 1)] = '\0';
}

static void entry_take(struct java_layout *l, const char *type, const char *field, const struct entry *e)
{
    const bool is_encoding = !strcmp(type, "CompressedKlassPointers") || text_starts(field, "_narrow_klass.");
    if (is_encoding && text_ends(field, "_base"))
        l->base = e->address;
    else if (is_encoding && text_ends(field, "_shift"))
        l->shift = e->address;
    else if (!strcmp(type, "Klass") && !strcmp(field, "_name"))
        l->name = e->offset;
    else if (!strcmp(type, "Symbol") && !strcmp(field, "_length"))
        l->length = e->offset;
    else if (!strcmp(type, "Symbol") && !strcmp(field, "_body"))
        l->body = e->offset;
}

bool java_layout_read(struct inspector *in, uint64_t table, struct java_layout *out)
{
    const uint64_t first = inspector_word(in, table);
    *out = (struct java_layout){0};
    for (size_t i = 0; first && i < ENTRIES_MOST; i++) {
        struct entry e;
        char type[64], field[64];
        if (tracer_read(in->tracer, first + i * sizeof e, &e, sizeof e) != sizeof e || !e.type)
            break;
        text_read(in, e.type, type, sizeof type);
        text_read(in, e.field, field, sizeof field);
        entry_take(out, type, field, &e);
    }
    return out->base && out->shift && out->name && out->body;
}

void java_thrown_class(struct inspector *in, const struct java_layout *layout, char out[JAVA_CLASS_NAME])
{
    const uint64_t object = inspector_word(in, inspector_register(in, REGISTER_SI));
    const uint64_t compressed = (uint32_t)inspector_word(in, object + OBJECT_CLASS);
    const uint64_t class = inspector_word(in, layout->base) + (compressed << (inspector_word(in, layout->shift) & 31));
    const uint64_t symbol = inspector_word(in, class + layout->name);
    const size_t length = (uint16_t)inspector_word(in, symbol + layout->length);

    char name[JAVA_CLASS_NAME] = "";
    if (length < sizeof name)
        text_read(in, symbol + layout->body, name, length + 1);
    text_copy(text_base_name(name), out, JAVA_CLASS_NAME);
}
