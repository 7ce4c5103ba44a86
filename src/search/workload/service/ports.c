/* The TCP ports on which a node listens. The simulator lists them, and in a real run the kernel does. */
#include "workload/service/service.h"

#include <arpa/inet.h>
#include <glob.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/file.h"
#include "util/map.h"
#include "util/text.h"

/* A container's loopback may lack IPv6. A listener on "::" accepts IPv4 too, unless it has asked not to. */
static bool has_ipv6_loopback(const struct service *s)
{
    if (s->is_simulated)
        return true;
    const struct sockaddr_in6 address = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    const int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    const bool has = !bind(fd, (const struct sockaddr *)&address, sizeof address);
    close(fd);
    return has;
}

/* Keeps the ports in ascending order. A listener on all addresses is asked on the loopback. */
static void port_add(struct node *n, struct port p)
{
    if (text_is(p.host, "0.0.0.0") || text_is(p.host, "::"))
        text_copy(*p.host == ':' && has_ipv6_loopback(n->service) ? "::1" : "127.0.0.1", p.host, sizeof p.host);
    size_t at = 0;
    while (at < n->ports && n->port[at].number < p.number)
        at++;
    if (n->ports == PORTS_MOST || (at < n->ports && n->port[at].number == p.number))
        return;
    memmove(&n->port[at + 1], &n->port[at], (n->ports++ - at) * sizeof p);
    n->port[at] = port_unmap(p);
    n->has_listened = true;
}

static void simulator_ask(struct node *n)
{
    char question[CONTROL_LINE];
    char answer[CONTROL_LINE] = "";
    snprintf(question, sizeof question, "listeners %s", n->line->name);
    cluster_ask(question, answer, sizeof answer, NULL);
    n->seeks_peer = text_starts(answer, "ok refused");
    struct port p;
    for (const char *at = answer; (at = strchr(at, ',')); at++) {
        if (sscanf(at, ",%45s %u %u", p.host, &p.number, &p.peers) == 3)
            port_add(n, p);
    }
}

/* Each line of the Procfile has its own process group. */
static void sockets_list(struct node *n, struct map *inodes)
{
    glob_t processes = {0};
    glob("/proc/[0-9]*", GLOB_NOSORT, NULL, &processes);
    for (size_t i = 0; i < processes.gl_pathc; i++) {
        if (getpgid((pid_t)strtol(text_base_name(processes.gl_pathv[i]), NULL, 10)) != n->group)
            continue;
        glob_t files = {0};
        char *pattern = xasprintf("%s/fd/*", processes.gl_pathv[i]);
        glob(pattern, GLOB_NOSORT, NULL, &files);
        for (size_t k = 0; k < files.gl_pathc; k++) {
            char link[TEXT_MAX] = "";
            if (file_link_read(files.gl_pathv[k], link, sizeof link) && text_starts(link, "socket:["))
                map_put(inodes, strtoull(link + strlen("socket:["), NULL, 10), n);
        }
        free(pattern);
        globfree(&files);
    }
    globfree(&processes);
}

/* The kernel lists listeners before connections. */
static void table_read(struct node *n, const struct map *inodes, const char *path, int family)
{
    char line[CONTROL_LINE];
    FILE *in = fopen(path, "re");
    while (in && fgets(line, sizeof line, in)) {
        struct port p = {0};
        uint32_t address[4];
        unsigned state;
        unsigned long inode;
        if (sscanf(line, "%*s %32[^:]:%x %*s %x %*s %*s %*s %*s %*s %lu", p.host, &p.number, &state, &inode) != 4)
            continue;
        for (size_t i = 0; state != TCP_LISTEN && i < n->ports; i++)
            n->port[i].peers += n->port[i].number == p.number && state == TCP_ESTABLISHED;
        if (state != TCP_LISTEN || !map_get(inodes, inode))
            continue;
        if (sscanf(p.host, "%8x%8x%8x%8x", address, address + 1, address + 2, address + 3) > 0 &&
            inet_ntop(family, address, p.host, sizeof p.host))
            port_add(n, p);
    }
    if (in)
        fclose(in);
}

void ports_read(struct node *n)
{
    n->ports = 0;
    if (n->service->is_simulated) {
        simulator_ask(n);
    } else if (n->group) {
        struct map inodes = {0};
        sockets_list(n, &inodes);
        table_read(n, &inodes, "/proc/net/tcp", AF_INET);
        table_read(n, &inodes, "/proc/net/tcp6", AF_INET6);
        map_fini(&inodes);
    }
}

static int by_peers(const void *left, const void *right)
{
    const struct port *a = left;
    const struct port *b = right;
    if (a->peers != b->peers)
        return (int)a->peers - (int)b->peers;
    return a->is_favoured != b->is_favoured ? b->is_favoured - a->is_favoured : (int)a->number - (int)b->number;
}

/* A client's request may crash the reader of Raft's messages, so ports that peers use come last. Nobody may have
 * connected to the leader, but nodes with equally many ports have them in the same order. */
void ports_rank(struct service *s)
{
    unsigned peers[PORTS_MOST + 1][PORTS_MOST] = {0};
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        ports_read(n);
        for (size_t i = 0; i < n->ports; i++)
            peers[n->ports][i] += n->port[i].peers;
    }
    for (struct node *n = s->node; n < s->node + s->nodes; n++) {
        for (size_t i = 0; i < n->ports; i++) {
            n->port[i].peers = peers[n->ports][i];
            n->port[i].is_favoured = !s->has_script && n->port[i].number == procfile_port(&s->procfile, n->line);
        }
        qsort(n->port, n->ports, sizeof *n->port, by_peers);
    }
}

/* Few clients can read an IPv6 address in HOST:PORT. */
struct port port_unmap(struct port p)
{
    struct in6_addr address;
    if (inet_pton(AF_INET6, p.host, &address) != 1 || !IN6_IS_ADDR_V4MAPPED(&address))
        return p;
    const struct in_addr ipv4 = {address.s6_addr32[3] ?: htonl(INADDR_LOOPBACK)};
    inet_ntop(AF_INET, &ipv4, p.host, sizeof p.host);
    return p;
}
