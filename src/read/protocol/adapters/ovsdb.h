/* What ovsdb.c shares with ovsdb_stored.c: the records of the log file. */
#ifndef DRD_PROTOCOL_ADAPTERS_OVSDB_H
#define DRD_PROTOCOL_ADAPTERS_OVSDB_H

#include <jansson.h>

#include "protocol/adapter.h"

#define OVSDB_MAGIC "OVSDB CLUSTER "
#define SHA1_TEXT 41 /* hex digits and a zero */

/* The line before each record: "OVSDB CLUSTER <length> <SHA-1>\n". */
struct ovsdb_header {
    size_t size;     /* of this line */
    uint64_t length; /* of the JSON text after it */
    char sha1[SHA1_TEXT];
};

/* 1: there is a header, 0: there is none, -1: more bytes are needed. */
int ovsdb_header_read(const uint8_t *data, size_t length, struct ovsdb_header *header);
/* `term` is the highest term of the file's records so far. */
void ovsdb_record_facts(struct walk *w, uint64_t *term, const json_t *record);

#endif
