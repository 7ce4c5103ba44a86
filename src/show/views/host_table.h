/* The hosts of a merged run and the offsets of their clocks, for `drd merge` and `drd show`. */
#ifndef DRD_VIEWS_HOST_TABLE_H
#define DRD_VIEWS_HOST_TABLE_H

#include "util/json.h"
#include "views/run_view.h"

void host_table_print(const struct run_view *v, bool color);
/* The member "hosts" of an object. It is empty unless the run was merged. */
void host_table_json(const struct run_view *v, struct json_writer *j);

#endif
