#include "util/checksum.h"

#include <pthread.h>

#include "util/bytes.h"

/* --- CRCs, eight bytes per step --- */

/* Row N holds the CRC of one byte that N zero bytes follow. */
struct crc_table {
    uint64_t row[8][256];
};

static struct crc_table castagnoli, ecma, msb_first;
static pthread_once_t tables_once = PTHREAD_ONCE_INIT;

static uint64_t reflected_byte(uint64_t polynomial, uint64_t crc)
{
    for (int bit = 0; bit < 8; bit++)
        crc = crc >> 1 ^ (crc & 1 ? polynomial : 0);
    return crc;
}

/* With its bytes swapped, a CRC that shifts left can use the same loop as the others. */
static uint64_t swapped_byte(uint32_t polynomial, uint32_t byte)
{
    uint32_t crc = byte << 24;
    for (int bit = 0; bit < 8; bit++)
        crc = crc << 1 ^ (crc >> 31 ? polynomial : 0);
    return __builtin_bswap32(crc);
}

static void table_extend(struct crc_table *t)
{
    for (int row = 1; row < 8; row++) {
        for (int byte = 0; byte < 256; byte++)
            t->row[row][byte] = t->row[row - 1][byte] >> 8 ^ t->row[0][t->row[row - 1][byte] & 255];
    }
}

static void tables_make(void)
{
    for (uint32_t byte = 0; byte < 256; byte++) {
        castagnoli.row[0][byte] = reflected_byte(0x82f63b78, byte);
        ecma.row[0][byte] = reflected_byte(0xc96c5795d7870f42, byte);
        msb_first.row[0][byte] = swapped_byte(0x04c11db7, byte);
    }
    table_extend(&castagnoli);
    table_extend(&ecma);
    table_extend(&msb_first);
}

static uint64_t crc_update(const struct crc_table *t, uint64_t crc, const uint8_t *p, size_t length)
{
    pthread_once(&tables_once, tables_make);
    for (; length >= 8; p += 8, length -= 8) {
        crc ^= le64(p);
        crc = t->row[7][crc & 255] ^ t->row[6][crc >> 8 & 255] ^ t->row[5][crc >> 16 & 255] ^
              t->row[4][crc >> 24 & 255] ^ t->row[3][crc >> 32 & 255] ^ t->row[2][crc >> 40 & 255] ^
              t->row[1][crc >> 48 & 255] ^ t->row[0][crc >> 56];
    }
    for (; length; p++, length--)
        crc = crc >> 8 ^ t->row[0][(crc ^ *p) & 255];
    return crc;
}

uint32_t checksum_crc32c(uint32_t crc, const void *data, size_t length)
{
    return ~(uint32_t)crc_update(&castagnoli, (uint32_t)~crc, data, length);
}

uint64_t checksum_crc64(uint64_t crc, const void *data, size_t length)
{
    return ~crc_update(&ecma, ~crc, data, length);
}

uint32_t checksum_crc32_msb(uint32_t crc, const void *data, size_t length)
{
    return __builtin_bswap32((uint32_t)crc_update(&msb_first, __builtin_bswap32(crc), data, length));
}
