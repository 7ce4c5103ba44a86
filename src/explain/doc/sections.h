/* The sections that follow the first screen of an explanation. */
#ifndef DRD_DOC_SECTIONS_H
#define DRD_DOC_SECTIONS_H

enum section {
    SECTION_CONTINUED, /* The line belongs to the section above it. */
#define SECTION(name, heading, title) SECTION_##name,
#include "doc/sections.def"
#undef SECTION
    SECTIONS
};

const char *section_heading(enum section section); /* "NO WAIT"; "" for SECTION_CONTINUED */
const char *section_title(enum section section);   /* "No wait helps" */

#endif
