/* The sections of an explanation as rows. Their text is raw, and may hold any byte of a recorded program. Only the
 * functions of doc/draw.h escape, wrap and color it. */
#ifndef DRD_DOC_DOC_H
#define DRD_DOC_DOC_H

#include "doc/sections.h"
#include "source/excerpt.h"

#define DOC_ROW 69 /* of 80 columns, after the heading */

enum doc_style {
    DOC_PLAIN,
    DOC_FAINT,
    DOC_BAD,
    DOC_WARN,
    DOC_GOOD,
    DOC_EXTRA,       /* It is faint, and only Markdown and HTML have room for it. */
    DOC_COMMAND,     /* It is quoted for a shell, and never wrapped. */
    DOC_GRID,        /* Its blanks align it with the rows beside it. It is never wrapped. */
    DOC_GRID_MARKED, /* likewise, and it is the row that matters */
};

struct doc_row {
    enum section section; /* that begins here, or SECTION_CONTINUED */
    enum doc_style style;
    unsigned indent;
    char *lead;  /* a cell before the text, such as a time or the number of a step; may be NULL */
    char *text;  /* "": the row has only its excerpt */
    char *event; /* may be "" */
    const struct store_process *writer; /* The text is a line that this process printed; otherwise NULL. */
    const struct excerpt *excerpt;      /* Shown below the text; may be NULL. A replay fills it before it is drawn. */
    const struct excerpt_line *shown;   /* The first screen has the line of that excerpt already; otherwise NULL. */
};

/* A document begins as {0}, and owns the strings of its rows. */
struct doc {
    struct doc_row *row;
    size_t rows;
    enum section next;
};

/* The next row begins this section. A section without a row does not appear. */
void doc_section(struct doc *d, enum section section);
/* The same, unless the last row is in such a section already. */
void doc_section_continue(struct doc *d, enum section section);
/* Adds a row. `event` may be NULL. The result is valid until another row is added. */
struct doc_row *doc_say(struct doc *d, enum doc_style style, const char *event, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* The same for a plain row without an event. */
#define doc_line(d, ...) doc_say(d, DOC_PLAIN, NULL, __VA_ARGS__)

/* These three extend the last row. */
void doc_append(struct doc *d, const char *format, ...) __attribute__((format(printf, 2, 3)));
void doc_append_word(struct doc *d, const char *word);    /* of a command: a blank, and the quoted word */
void doc_excerpt(struct doc *d, const struct excerpt *x); /* accepts NULL */

/* Adds the rows of another document, from `first` to before `end`. */
void doc_copy(struct doc *d, const struct doc *from, size_t first, size_t end);
/* The same, as DOC_EXTRA. */
void doc_copy_extra(struct doc *d, const struct doc *from, size_t first, size_t end);
/* The row after the last row of the section that holds `row`. */
size_t doc_section_end(const struct doc *d, size_t row);
bool doc_row_is_literal(const struct doc_row *row); /* a command, or a row of a grid */
void doc_fini(struct doc *d);

#endif
