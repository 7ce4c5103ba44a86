/* What a failed run shows about the product, for scripts:
 *
 *   defect RUN          KIND PLACE
 */
#include <stdio.h>

#include "conclude/defect.h"

int main(int argc, char **argv)
{
    static const char *const names[] = {[DEFECT_NONE] = "none",
                                        [DEFECT_CRASH] = "crash",
                                        [DEFECT_DATA_RACE] = "race",
                                        [DEFECT_HANG] = "hang",
                                        [DEFECT_TEST_DATA_RACE] = "test-race"};
    struct defect_found found;
    if (argc != 2) {
        fputs("usage: defect RUN\n", stderr);
        return 2;
    }
    defect_read(&found, argv[1]);
    printf("%s%s%s\n", names[found.kind], *found.place ? " " : "", found.place);
    return 0;
}
