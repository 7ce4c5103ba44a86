#include "launch/plan_file.h"

#include <stdlib.h>
#include <string.h>

#include "cli/cmd.h"
#include "util/text.h"
#include "util/textfile.h"

void plan_file_note_release(const char *name)
{
    fputs("drd: note: ", stderr);
    text_plain(name, stderr);
    fputs(" is from another release of DRD, whose simulator may have given other runs\n", stderr);
}

char *plan_file_text(const char *path, struct drd_error *e)
{
    return textfile_read(path, DRD_EXIT_USAGE, e);
}

const char *plan_file_name(const char *path)
{
    return strcmp(path, "-") ? path : "standard input";
}

bool model_file_read(struct model *model, const char *path, struct drd_error *e)
{
    char *text = plan_file_text(path, e);
    bool ok = text && (model_read(model, text, e) || error_wrap(e, "%s", plan_file_name(path)));
    if (ok && *model->bare)
        cmd_warn("%s: %s; add a unit, because a plan reads a bare number as seconds", plan_file_name(path), model->bare);
    free(text);
    return ok;
}
