#include "export/export.h"

#include <string.h>

#include "export/words.h"
#include "verdict/verdict.h"

#define FORMAT(name, help) extern const struct export_format export_##name;
#include "export/formats.def"
#undef FORMAT

const struct export_format *const export_formats[] = {
#define FORMAT(name, help) &export_##name,
#include "export/formats.def"
    NULL,
};

const struct export_format *export_find(const char *name)
{
    for (size_t i = 0; export_formats[i]; i++)
        if (!strcmp(export_formats[i]->name, name))
            return export_formats[i];
    return NULL;
}

const char *export_step(const struct verdict *v, size_t i, char *out, size_t size)
{
    const struct chain_step *step = &v->cause.step[i];
    return words_clean(sentence_predicate(&step->says, v->model->node[step->at.node].name, out, size));
}
