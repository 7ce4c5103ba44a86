/* Go's encoder and protoc wrote the binary samples. */
#include <stdio.h>
#include <string.h>

#include "fuzz/trees_input.h"
#include "lib/check.h"

#define TEXT 2048
#define BYTES(literal) (const uint8_t *)(literal), sizeof(literal) - 1

static uint8_t sample[TEXT];
static char shown[TEXT];

static size_t sample_load(const char *name)
{
    char path[TEXT];
    snprintf(path, sizeof path, DRD_SOURCE_DIR "/tests/fuzz/corpus/trees/%s", name);
    FILE *f = fopen(path, "rb");
    assert_non_null(f);
    const size_t size = fread(sample, 1, sizeof sample - 1, f);
    sample[size] = 0;
    fclose(f);
    return size;
}

/* Without quotes, which would make the expected texts hard to read. */
static void tree_show(json_t *tree)
{
    char *text = json_dumps(tree, JSON_COMPACT | JSON_SORT_KEYS);
    for (const char *p = text ?: "?"; *p; p++) {
        if (*p != '"')
            strcat(shown, (char[]){*p, 0});
    }
    free(text);
    json_decref(tree);
}

static void message_show(void *context, const struct tree_message *m)
{
    (void)context;
    json_t *first = json_array_get(json_object_get(m->tree, "Entries"), 0);
    json_object_del(json_object_get(first, "Command"), "At"); /* It is binary. */
    sprintf(strchr(shown, 0), " %s%c%d", m->label, m->is_answer ? '<' : '>', (int)m->call);
    tree_show(tree_unwrap(m->tree));
}

static const char *trees_of(const uint8_t *data, size_t size)
{
    *shown = 0;
    trees_find(data, size, message_show, NULL);
    return shown;
}

static void framing_does_not_matter(void **state)
{
    (void)state;
    assert_string_equal(trees_of(BYTES("\0\0\0{{\"a\":1}\nVOTE { \"b\":\"}\"}{\"cut\":[{\"c\":3}")),
                        " >0{a:1} VOTE>0{b:}}");
    assert_string_equal(trees_of(BYTES("POST /v?x HTTP/1.1\r\ncontent-length: 7\r\n\r\n{\"a\":1}")), " /v>1{a:1}");
    assert_string_equal(trees_of(sample, sample_load("http")), " <2{term:1} <3{term:2} <4{term:3}");
}

#define OK "HTTP/1.1 200 OK\r\n"
#define NEXT_ANSWER OK "Content-Length: 7\r\n\r\n{\"b\":2}"

static void an_answer_keeps_its_number(void **state)
{
    (void)state;
    assert_string_equal(trees_of(BYTES(OK "Content-Length: 20\r\n\r\n" NEXT_ANSWER)), " <2{b:2}"); /* after HEAD */
    assert_string_equal(
        trees_of(BYTES(OK "Transfer-Encoding: chunked\r\n\r\n7\r\n{\"a\":1}\r\n0\r\nSum: 1\r\n\r\n" NEXT_ANSWER)),
        " <1{a:1} <2{b:2}");
}

static void a_compressed_body_is_read(void **state)
{
    (void)state;
    static const char answers[] = OK "Content-Encoding: gzip\r\nContent-Length: 27\r\n\r\n"
                                     "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\xab\x56\x4a\x54\xb2\x32\xac\x05\x00\xaf"
                                     "\xac\x1b\x56\x07\x00\x00\x00" NEXT_ANSWER;
    assert_string_equal(trees_of(BYTES(answers)), " <1{a:1} <2{b:2}");
}

static void numbers_may_be_infinite(void **state)
{
    (void)state;
    assert_string_equal(trees_of(BYTES("{\"a\":NaN,\"b\":\"NaN\",\"c\":-Infinity}{\"d\":1}")),
                        " >0{a:0,b:NaN,c:0} >0{d:1}");
}

static void gob_has_zeros_and_interfaces(void **state)
{
    (void)state;
    assert_string_equal(
        trees_of(sample, sample_load("rpc")),
        " Append>1{@type:Args,Entries:[{Command:{@type:Op,Key:k,Tags:{a:1},Value:v},Term:1},{Command:7,Term:2},"
        "{Command:null,Term:3}],PrevLogIndex:-1,PrevLogTerm:0,Term:300,Urgent:false}"
        " Append>2{@type:Args,Entries:null,PrevLogIndex:0,PrevLogTerm:0,Term:2,Urgent:true}");
}

static void values_are_found_in_their_encodings(void **state)
{
    (void)state;
    struct buffer flat = {0};
    json_t *tree =
        json_loads("{\"c\":\"v0000012abcd\",\"b\":[104,105],\"a\":\"a2V5PXZhbHVlMQ==\",\"d\":{\"e\":7}}", 0, NULL);
    tree_flatten(tree, &flat);
    buffer_add(&flat, "", 1);
    assert_string_equal((char *)flat.data, "key=value1 hi v0000012abcd 7");
    free(flat.data);
    json_decref(tree);
}

static const char *decoded(json_t *schema, bool is_answer, const uint8_t *data, size_t size)
{
    *shown = 0;
    tree_show(schema_decode(&(struct schema_call){schema, NULL, "/lab.v1.Peer/Send", is_answer}, data, size));
    return shown;
}

static void each_source_gives_the_same_schema(void **state)
{
    (void)state;
    static const char *const sources[] = {"proto", "descriptor", "descriptor_gzip"};
    for (size_t i = 0; i < sizeof sources / sizeof *sources; i++) {
        json_t *schema = json_object();
        schema_add_embedded(schema, sample, sample_load(sources[i]));
        schema_add_text(schema, i ? "" : (char *)sample);
        json_object_del(json_object_get(schema, ".lab.v1.Letter"), "5"); /* Only a descriptor lists the map. */
        assert_string_equal(
            decoded(schema, false,
                    BYTES("\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x12\x02\x08\x03\x1a\x01x\x30\x01")),
            "{items:[{ok:false,term:-2}],kind:#1,low:-1,text:x,zero:0}");
        assert_string_equal(decoded(schema, true, BYTES("")), "{ok:false,term:0}");
        assert_string_equal(decoded(schema, true, BYTES("\x0a\x01x")), "?");

        schema_add_text(schema, "package lab.v1; message Letter { int32 low = 2; }");
        assert_string_equal(decoded(schema, false, BYTES("")), "?");
        json_decref(schema);
    }
}

static void damaged_samples_are_survived(void **state)
{
    (void)state;
    static const char *const names[] = {"rpc", "http", "talk", "proto", "descriptor", "descriptor_gzip"};
    unsigned seed = 1;
    size_t messages = 0;
    for (size_t round = 0; round < 3000; round++) {
        const size_t size = sample_load(names[round % (sizeof names / sizeof *names)]);
        uint8_t *copy = xmemdup(sample, size);
        for (int i = rand_r(&seed) % 4; size && i >= 0; i--) {
            const size_t at = (size_t)rand_r(&seed) % size;
            copy[at] = i % 2 ? (uint8_t)rand_r(&seed) : sample[(size_t)rand_r(&seed) % size];
        }
        messages += trees_input(copy, size);
        free(copy);
    }
    assert_true(messages > 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(framing_does_not_matter),           cmocka_unit_test(an_answer_keeps_its_number),
        cmocka_unit_test(a_compressed_body_is_read),         cmocka_unit_test(numbers_may_be_infinite),
        cmocka_unit_test(gob_has_zeros_and_interfaces),      cmocka_unit_test(values_are_found_in_their_encodings),
        cmocka_unit_test(each_source_gives_the_same_schema), cmocka_unit_test(damaged_samples_are_survived),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
