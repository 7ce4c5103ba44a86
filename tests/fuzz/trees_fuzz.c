/* Fuzz target: JSON, gob, msgpack, HTTP/1 and protobuf's schemas, and the generic adapter over them. */
#include "fuzz/trees_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    trees_input(data, size);
    return 0;
}
