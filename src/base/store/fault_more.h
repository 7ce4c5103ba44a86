#include "store/fault.h"
#define FAULT_LAG_WRITES 12000
bool fault_is_repair(const struct fault *f);
#define WORKLOAD_COMPACTION "compaction"
