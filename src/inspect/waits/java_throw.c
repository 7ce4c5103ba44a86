#include "waits/java_throw.h"

#include "util/text.h"

#define REGISTER_SI 4
#define OBJECT_CLASS 8 /* after the mark word; compact object headers have no such field */

enum { BASE, SHIFT, NAME, LENGTH, BODY, SLOTS };

static const struct hotspot_row rows[] = {
    {BASE, "Universe", "_narrow_klass._base"},
    {BASE, "CompressedKlassPointers", "_narrow_klass._base"},
    {BASE, "CompressedKlassPointers", "_base"},
    {SHIFT, "Universe", "_narrow_klass._shift"},
    {SHIFT, "CompressedKlassPointers", "_narrow_klass._shift"},
    {SHIFT, "CompressedKlassPointers", "_shift"},
    {NAME, "Klass", "_name"},
    {LENGTH, "Symbol", "_length"},
    {BODY, "Symbol", "_body"},
};

static void text_read(struct inspector *in, uint64_t address, char *out, size_t size)
{
    out[tracer_read(in->tracer, address, out, size - 1)] = '\0';
}

bool java_layout_read(struct inspector *in, uint64_t table, struct java_layout *out)
{
    uint64_t at[SLOTS];
    hotspot_layout_read(&(struct hotspot){tracer_memory(in->tracer), .fields = table}, rows, sizeof rows / sizeof *rows,
                        at);
    for (size_t slot = 0; slot < SLOTS; slot++) {
        if (at[slot] == HOTSPOT_ABSENT)
            return false;
    }
    *out = (struct java_layout){at[BASE], at[SHIFT], at[NAME], at[LENGTH], at[BODY]};
    return true;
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
