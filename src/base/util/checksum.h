/* The checksums that other programs put into their files. Each CRC takes the result for the preceding bytes, or 0. */
#ifndef DRD_UTIL_CHECKSUM_H
#define DRD_UTIL_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

uint32_t checksum_crc32c(uint32_t crc, const void *data, size_t length); /* Castagnoli, as in Go's hash/crc32 */
uint64_t checksum_crc64(uint64_t crc, const void *data, size_t length);  /* ECMA, as in Go's hash/crc64 */
/* The polynomial of CRC-32 with the most significant bit first, and no inversion: byteCrc32 of libraft. */
uint32_t checksum_crc32_msb(uint32_t crc, const void *data, size_t length);

#endif
