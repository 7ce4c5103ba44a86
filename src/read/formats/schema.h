/* The names that protobuf leaves out of its bytes.
 *
 * A schema is a JSON object, so that a run can keep it. It maps ".package.Message" to fields by number, and
 * ".package.Service.Method" to the fields 1 (request) and 2 (answer). A field has a "name", a "type" as a .proto file
 * writes it, and "is_list". A name with two different definitions maps to null. */
#ifndef DRD_FORMATS_SCHEMA_H
#define DRD_FORMATS_SCHEMA_H

#include "formats/tree.h"

void schema_add_text(json_t *schema, const char *proto);
/* Adds the descriptors that protoc has embedded in a program, plain or with gzip. */
void schema_add_embedded(json_t *schema, const uint8_t *data, size_t length);
void schema_add_program(json_t *schema, const char *path);
/* Adds the .proto files and Python's compiled _pb2 modules in the directory, or in the repository around it. */
void schema_add_project(json_t *schema, const char *directory);

struct schema_call {
    json_t *schema;
    json_t *used;     /* gets the definitions that were needed; may be NULL */
    const char *path; /* "/package.Service/Method" */
    bool is_answer;
};
/* NULL: the schema lacks the method, or does not fit the bytes. */
json_t *schema_decode(const struct schema_call *call, const uint8_t *data, size_t length);

#endif
