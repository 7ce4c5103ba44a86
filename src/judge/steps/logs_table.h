/* The table of logs that `drd diff`, `drd explain` and `drd show` print. Nodes with equal cells share a column.
 *
 *        index  n1           n2 n3
 *            2  2 no-op a    2 no-op a
 *     >      3  2 "x=A" a !  2 "x=B" a !
 *        term and command; a applied, ! same term but different commands
 *
 * A table has no pointers, so it can be part of a diagnostic. Its texts may hold any byte of a recorded program. */
#ifndef DRD_STEPS_LOGS_TABLE_H
#define DRD_STEPS_LOGS_TABLE_H

#include <stdio.h>

#include "raft/properties.h"
#include "steps/step_words.h"

#define LOGS_ROWS RAFT_GRID_ROWS
#define LOGS_COLUMNS 9
#define LOGS_WIDTH 80

enum logs_sign {
    LOGS_COMMITTED = 1,
    LOGS_APPLIED = 2,
    LOGS_INFERRED = 4,
    LOGS_CONTESTED = 8,  /* Another cell has the same term, and a different command. */
    LOGS_COMPACTED = 16, /* The cell has no entry, since a snapshot covers it. */
    LOGS_ABSENT = 32,
    LOGS_DIGEST = 64, /* Only the digest tells the command from that of another cell. */
};

struct logs_cell {
    uint64_t term;     /* 0: no entry is known */
    uint64_t identity; /* tells apart the entries of one index and term in one run; 0: unknown */
    char type, text[48];
    unsigned signs;
    uint64_t digest; /* for LOGS_DIGEST */
};

struct logs_column {
    char run; /* 'A' or 'B'; 0 if the table has one run */
    bool is_stopped;
    bool is_earlier;                /* than the other columns */
    char names[2 * RAFT_NODE_NAME]; /* of as many nodes as fit */
    size_t nodes;
    char step[STEP_NAME_SIZE]; /* that appended the entry at the marked index; may be "" */
    struct logs_cell cell[LOGS_ROWS];
};

struct logs_table {
    uint64_t first, marked; /* indexes; no row is marked if that is 0 */
    size_t rows, columns;
    size_t omitted;              /* nodes */
    char moment[STEP_NAME_SIZE]; /* the event at which the logs were so; "" if the columns have several */
    struct logs_column column[LOGS_COLUMNS];
};

/* ---- logs_table.c ---- */

struct logs_cell logs_cell_of(const struct raft_cell *cell);
void logs_column_add_name(struct logs_column *column, const char *name);
/* Adds a node to the column that equals `log`, or to a new column. Ignores the names in `log`. */
void logs_table_add(struct logs_table *t, const char *name, const struct logs_column *log);
/* Whether two columns have different entries up to the marked index. */
bool logs_table_has_conflict(const struct logs_table *t);
/* Returns the model's nodes in the order of their names. To be freed. */
size_t *logs_node_order(const struct raft_model *model);

/* ---- logs_table_text.c ---- */

enum logs_line { LOGS_HEAD, LOGS_ROW, LOGS_MARKED_ROW, LOGS_LEGEND };

/* The caller sets `width`, and either `out` or `put`. */
struct logs_pen {
    size_t width; /* of a line */
    FILE *out;
    const char *bad, *plain; /* escape sequences for `out`; may be NULL */
    void (*put)(void *context, enum logs_line kind, const char *line);
    void *context;
    const char *heading; /* replaces "index"; may be NULL */
    const char *moment;  /* of the table; the legend names it if its line has room; may be NULL */

    size_t index_width, column_width[LOGS_COLUMNS], columns;
    size_t first, end; /* the columns that are being drawn */
    size_t omitted;    /* nodes */
    unsigned signs;    /* that were drawn */
};

void logs_table_draw(struct logs_pen *pen, const struct logs_table *t);
/* Draws one more row. A long table is drawn without rows, with `first` as its highest index, and then gets them so. */
void logs_row_draw(struct logs_pen *pen, uint64_t index, bool is_marked, const struct logs_cell cell[]);
/* Explains the signs in all tables that the pen has drawn. */
void logs_legend_draw(struct logs_pen *pen);

#endif
