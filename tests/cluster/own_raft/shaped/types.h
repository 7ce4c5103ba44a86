/* The beginning of a shaped server. shapes.py defines a macro for each setting, such as LOG_DEQUE. */
#include <assert.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifdef __cplusplus
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

extern "C" {
#include <wire.h>
}
#else
#include <wire.h>
#endif

#if NUMBERS_WIDE
typedef uint64_t term_t;
typedef int64_t index_t;
#else
typedef int term_t;
typedef int index_t;
#endif

struct log_record {
#if ENTRY_INDEX_YES
    index_t index;
#endif
    term_t term;
#if COMMAND_CHARS
    char command[16];
#elif COMMAND_TEXT
    char *cmd;
#elif COMMAND_BUFFER
    void *data;
    size_t len;
#elif COMMAND_NUMBER
    int value;
#elif COMMAND_STRUCT
    struct {
        char key[4];
        int value;
    } op;
#elif COMMAND_STRING
    std::string command;
#elif COMMAND_BYTES
    std::vector<uint8_t> payload;
#endif
};
