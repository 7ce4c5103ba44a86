/* HTTP/1: whole, cut off at each byte, and damaged. */
#include "formats/http.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/check.h"

#define BYTES(text) at_page_end(text, strlen(text)), strlen(text)

#define HEAD "HTTP/1.1 404 Not Found\r\nX-Name: x\r\nname: \t one two\r\nName: again\r\nEmpty:\r\n\r\n"
#define CHUNKS "1\r\na\r\nA;x=y\r\n0123\r\n6789\r\n0\r\n"

/* A copy that lasts until the next call. A read beyond its end is a fault. */
static const void *at_page_end(const char *text, size_t length)
{
    static char *end;
    if (!end) {
        const size_t page = (size_t)getpagesize();
        char *pages = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        assert_true(pages != MAP_FAILED);
        end = pages + page;
        assert_int_equal(mprotect(end, page, PROT_NONE), 0);
    }
    return memcpy(end - length, text, length);
}

static void a_target_ends_before_its_query(void **state)
{
    (void)state;
    assert_int_equal(http_target_length(BYTES("GET /a/b?c HTTP/1.1\r\n")), strlen("GET /a/b"));
    assert_int_equal(http_target_length(BYTES("PUT /a")), strlen("PUT /a"));
    assert_int_equal(http_target_length(BYTES("GET ")), 0);
    assert_int_equal(http_target_length(BYTES("GET key\r\n")), 0);
    assert_int_equal(http_target_length(NULL, 100), 0);
}

static void a_status_needs_three_digits(void **state)
{
    (void)state;
    for (size_t length = 0; length <= strlen(HEAD); length++)
        assert_int_equal(http_status(at_page_end(HEAD, length), length), length < strlen("HTTP/1.1 404") ? 0 : 404);
    assert_int_equal(http_status(BYTES("HTTP/1.0 200\r\n")), 200);
    assert_int_equal(http_status(BYTES("HTTP/1.1 20 OK\r\n")), 0);
    assert_int_equal(http_status(BYTES("HTTP/1.1\r\n200\r\n")), 0);
    assert_int_equal(http_status(BYTES("NATS/1.0 503\r\n")), 0);
    assert_int_equal(http_status(NULL, 100), 0);
}

static void a_head_ends_with_an_empty_line(void **state)
{
    (void)state;
    static const char answer[] = HEAD "body\r\n\r\n";
    for (size_t length = 0; length <= strlen(answer); length++) {
        const size_t wanted = length < strlen(HEAD) ? 0 : strlen(HEAD);
        assert_int_equal(http_head_length(at_page_end(answer, length), length), wanted);
        assert_int_equal(http_loose_head_length(at_page_end(answer, length), length), wanted);
    }
    assert_int_equal(http_head_length(BYTES("HTTP/1.0 200 OK\n\nbody")), 0);
    assert_int_equal(http_loose_head_length(BYTES("HTTP/1.0 200 OK\n\nbody")), strlen("HTTP/1.0 200 OK\n\n"));
}

static void headers_are_found_by_their_whole_name(void **state)
{
    (void)state;
    char value[16];
    assert_true(http_header_copy(BYTES(HEAD), "Name", value, sizeof value));
    assert_string_equal(value, "one two");
    assert_true(http_header_copy(BYTES(HEAD), "Name", value, sizeof "one"));
    assert_string_equal(value, "one");
    assert_false(http_header_copy(BYTES(HEAD), "Nam", value, sizeof value));
    assert_string_equal(value, "");
    assert_true(http_header_copy(BYTES(HEAD), "Empty", value, sizeof value));
    assert_string_equal(value, "");
    assert_false(http_has_header(BYTES("Name: first line\r\n\r\n"), "Name"));

    const size_t colon = (size_t)(strstr(HEAD, "name:") - HEAD) + strlen("name");
    for (size_t length = 0; length <= strlen(HEAD); length++) {
        const void *head = at_page_end(HEAD, length);
        assert_int_equal(http_has_header(head, length, "Name"), length > colon);
        assert_int_equal(http_header_copy(head, length, "Name", value, sizeof value), length > colon);
        assert_memory_equal(value, "one two", strlen(value));
    }
}

static void headers_describe_the_body(void **state)
{
    (void)state;
    assert_int_equal(http_content_length(BYTES("PUT / HTTP/1.1\r\ncontent-length:12\r\n\r\n"), 7), 12);
    assert_int_equal(http_content_length(BYTES("PUT / HTTP/1.1\r\nContent-Length: 0"), 7), 0);
    assert_int_equal(http_content_length(BYTES(HEAD), 7), 7);
    assert_true(http_is_chunked(BYTES("PUT / HTTP/1.1\r\ntransfer-encoding: Chunked\r\n\r\n")));
    assert_false(http_is_chunked(BYTES("PUT / HTTP/1.1\r\nTransfer-Encoding: chunke")));
    assert_false(http_is_chunked(BYTES(HEAD)));
}

static void a_size_counts_when_its_line_is_whole(void **state)
{
    (void)state;
    struct http_chunk_line line = http_chunk_line_read(BYTES("3F;a\r\nrest"));
    assert_true(line.length == 6 && line.digits == 2 && line.size == 0x3f);
    line = http_chunk_line_read(BYTES("3f"));
    assert_true(!line.length && !line.digits && !line.size);
    line = http_chunk_line_read(BYTES("\r\n12"));
    assert_true(line.length == 2 && !line.digits && !line.size);
    assert_true(http_chunk_line_read(BYTES("10000000000000000\r\n")).size == SIZE_MAX);
}

static void only_whole_chunks_are_joined(void **state)
{
    (void)state;
    static const char chunks[] = CHUNKS "Trailer: 1\r\n\r\n";
    const size_t first = strlen("1\r\na"), second = strlen(CHUNKS) - strlen("\r\n0\r\n");
    for (size_t length = 0; length <= strlen(chunks); length++) {
        struct buffer body = {0};
        const struct http_chunks joined = http_chunks_join(at_page_end(chunks, length), length, &body);
        assert_string_equal(buffer_text(&body), length < first ? "" : length < second ? "a" : "a0123\r\n6789");
        assert_int_equal(joined.content_end, length < first ? 0 : length < second ? first : second);
        assert_int_equal(joined.trailers, length < strlen(CHUNKS) ? 0 : strlen(CHUNKS));
        free(body.data);
    }
}

static void damaged_chunks_have_no_end(void **state)
{
    (void)state;
    struct buffer body = {0};
    assert_int_equal(http_chunks_join(BYTES("1\r\na\r\nx\r\n0\r\n"), &body).trailers, 0);
    assert_int_equal(http_chunks_join(BYTES("ffffffffffffffff\r\nb\r\n0\r\n"), &body).trailers, 0);
    assert_string_equal(buffer_text(&body), "a");
    free(body.data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_target_ends_before_its_query), cmocka_unit_test(a_status_needs_three_digits),
        cmocka_unit_test(a_head_ends_with_an_empty_line), cmocka_unit_test(headers_are_found_by_their_whole_name),
        cmocka_unit_test(headers_describe_the_body),      cmocka_unit_test(a_size_counts_when_its_line_is_whole),
        cmocka_unit_test(only_whole_chunks_are_joined),   cmocka_unit_test(damaged_chunks_have_no_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
