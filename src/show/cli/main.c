#include "cli/cmd.h"
#include "cli/own_crash.h"
#include "runner/runner.h"

int main(int argc, char **argv)
{
    if (argc && runner_capture_is_called(argv[0]))
        return runner_capture_main(argv);
    own_crash_report();
    return cmd_main(argc, argv);
}
