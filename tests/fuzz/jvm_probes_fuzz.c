/* Fuzz target: a probe file for a JVM. */
#include <stdlib.h>
#include <string.h>

#include "jvm/file.h"
#include "util/alloc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct jvm_file file;
    char *text = xasprintf("%.*s", (int)size, (const char *)data);
    const bool is_right = jvm_file_parse(&file, text);
    for (size_t i = 0; is_right && i < file.places; i++) {
        const struct jvm_place *place = &file.place[i];
        const bool is_named = *place->method.name && strchr(place->class_signature, ';');
        if (!is_named || place->first_statement + place->statements > file.statements)
            abort();
    }
    free(text);
    return 0;
}
