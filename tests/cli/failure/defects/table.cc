// A comment marks the line that DRD must name.
#include <cassert>
#include <thread>

static void compact(const int *size)
{
    const int now = *size; // fault
    assert(now >= 0);      // assertion
}

int table_size(const int *size)
{
    return *size;
}

void table_compact(const int *size)
{
    std::thread(compact, size).join();
}
