#include "util/sha256.h"

#include "util/digits.h"

void sha256_of(const void *data, size_t length, uint8_t out[SHA256_SIZE])
{
    struct sha256_ctx hash;
    sha256_init(&hash);
    sha256_update(&hash, length, data);
    sha256_digest(&hash, SHA256_SIZE, out);
}

void sha256_text(const uint8_t digest[SHA256_SIZE], char out[SHA256_TEXT])
{
    hex_write(digest, SHA256_SIZE, out);
}
