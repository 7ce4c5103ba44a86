/* Names of C++ functions, as people write them. */
#ifndef DRD_PROGRAM_CXX_H
#define DRD_PROGRAM_CXX_H

#include <stdbool.h>
#include <stddef.h>

/* "raft::Server::grant" of "_ZN4raft6ServerISt6vectorIiSaIiEEE5grantEm", without the arguments of the function and of
 * templates. False if it is none of C++. */
bool cxx_name(const char *symbol, char *out, size_t size);
/* Whether the function, or its class, is an instance of a template. */
bool cxx_is_template(const char *symbol);

#endif
