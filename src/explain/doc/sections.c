#include "doc/sections.h"

static const struct {
    const char *heading, *title;
} sections[SECTIONS] = {
    {"", ""},
#define SECTION(name, heading, title) {heading, title},
#include "doc/sections.def"
#undef SECTION
};

const char *section_heading(enum section section)
{
    return sections[section].heading;
}

const char *section_title(enum section section)
{
    return sections[section].title;
}
