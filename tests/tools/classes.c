/* The classes of root causes as the table of docs/classes.md, from raft_classes[]. */
#include <stdio.h>

#include "raft/rule.h"

int main(void)
{
    puts("| class | what went wrong |\n| --- | --- |");
    for (int i = RAFT_T01; i < RAFT_CLASS_COUNT; i++) {
        const struct raft_class_row *row = &raft_classes[i];
        printf("| %s | %s |\n", row->id, row->title);
    }
    return 0;
}
