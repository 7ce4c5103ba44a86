/* Who connected to whom, and what went wrong between them: a graph and a table of the same links. */
#include <stdlib.h>
#include <string.h>

#include "account/account.h"
#include "page/html.h"
#include "reasons/incident_words.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define PEERS_MOST 12
#define WIDTH 520
#define HEIGHT 340
#define BOX_HEIGHT 28
#define NAME_COLUMNS 22

/* All connections in one direction. */
struct link {
    uint64_t opened, bytes, failed, lost, http_errors;
    bool is_failing; /* it went on failing until the end */
};

struct graph {
    const char *name[PEERS_MOST];
    bool is_server[PEERS_MOST];
    size_t peers;
    bool is_incomplete;
    struct link link[PEERS_MOST][PEERS_MOST];
};

struct point {
    double x, y;
};

/* -1: there is no room. */
static int find_peer(struct graph *g, const char *name, bool is_server)
{
    for (size_t i = 0; i < g->peers; i++) {
        if (!strcmp(g->name[i], name))
            return (int)i;
    }
    if (g->peers == PEERS_MOST) {
        g->is_incomplete = true;
        return -1;
    }
    g->name[g->peers] = name;
    g->is_server[g->peers] = is_server;
    return (int)g->peers++;
}

static void add_incident(struct graph *g, const struct incident *i)
{
    const bool is_refusal = i->kind == INCIDENT_CALL_FAILED && i->call == SYS_connect;
    const bool is_link =
        i->kind == INCIDENT_CONNECTED || i->kind == INCIDENT_CONNECTION_LOST || i->kind == INCIDENT_HTTP_ERROR;
    if (!is_refusal && !(is_link && i->other))
        return;

    const int subject = find_peer(g, incident_actor(i->process, i->is_server), i->is_server);
    const int other =
        find_peer(g, i->other ? incident_actor(i->other, i->other_is_server) : i->text, i->other_is_server);
    if (subject < 0 || other < 0 || subject == other)
        return;

    struct link *l = i->kind == INCIDENT_HTTP_ERROR ? &g->link[other][subject] : &g->link[subject][other];
    if (i->kind == INCIDENT_CONNECTED) {
        l->opened += i->count;
        l->bytes += i->bytes;
    } else if (i->kind == INCIDENT_CONNECTION_LOST) {
        l->lost += i->count;
    } else {
        *(is_refusal ? &l->failed : &l->http_errors) += i->count;
        l->is_failing |= i->count > 2 && i->until == INCIDENT_NEVER;
    }
}

/* Servers come first, by name. */
static void build(struct graph *g, const struct incidents *all)
{
    for (const struct incident *i = NULL; (i = incidents_next(all, i, INCIDENT_LISTEN, NULL));)
        find_peer(g, incident_actor(i->process, true), true);
    qsort((void *)g->name, g->peers, sizeof *g->name, text_version_order);
    for (size_t n = 0; n < all->count; n++)
        add_incident(g, &all->item[n]);
}

static bool is_used(const struct link *l)
{
    return l->opened || l->failed || l->lost || l->http_errors;
}

/* ---- the graph ---- */

/* Newton's method; the program is not linked with libm. */
static double square_root(double x)
{
    double root = x > 1 ? x : 1;
    for (int i = 0; i < 30; i++)
        root = (root + x / root) / 2;
    return root;
}

/* On an ellipse, clockwise from the top. The Taylor series of cosine and sine are exact enough for a pixel. */
static struct point place_of(const struct graph *g, size_t peer)
{
    const double angle = 6.283185307 * (double)peer / (double)g->peers;
    double part[2] = {0, 0}, term = 1;
    for (int n = 0; n < 30; n++) {
        part[n % 2] += n % 4 < 2 ? term : -term;
        term *= angle / (n + 1);
    }
    return (struct point){WIDTH / 2.0 + part[1] * (WIDTH / 2.0 - 90), HEIGHT / 2.0 - part[0] * (HEIGHT / 2.0 - 24)};
}

static double half_width(const char *name)
{
    const size_t columns = text_columns(name);
    return 14 + 3.6 * (double)(columns < NAME_COLUMNS ? columns : NAME_COLUMNS);
}

/* How far an arrow in this direction runs inside a peer's box, with a gap. */
static double inside_box(const char *name, struct point direction)
{
    const double dx = direction.x < 0 ? -direction.x : direction.x, dy = direction.y < 0 ? -direction.y : direction.y;
    const double across = half_width(name), down = BOX_HEIGHT / 2.0;
    return 5 + (across * dy < down * dx ? across / dx : down / dy);
}

/* The two directions between two peers run side by side. */
static void put_arrow(const struct graph *g, size_t from, size_t to, FILE *out)
{
    const struct link *l = &g->link[from][to];
    const struct point a = place_of(g, from), b = place_of(g, to);
    const double length = square_root((b.x - a.x) * (b.x - a.x) + (b.y - a.y) * (b.y - a.y));
    const struct point d = {(b.x - a.x) / length, (b.y - a.y) / length};
    const double start = inside_box(g->name[from], d), stop = length - inside_box(g->name[to], d);
    const struct point tail = {a.x + d.x * start - d.y * 5, a.y + d.y * start + d.x * 5};
    const struct point tip = {a.x + d.x * stop - d.y * 5, a.y + d.y * stop + d.x * 5};
    const struct point base = {tip.x - d.x * 10, tip.y - d.y * 10};

    fprintf(out, "<g class=\"link%s%s\"><path d=\"M%.1f %.1fL%.1f %.1f\"/>", l->is_failing ? " failing" : "",
            l->opened ? "" : " never", tail.x, tail.y, base.x, base.y);
    fprintf(out, "<polygon points=\"%.1f,%.1f %.1f,%.1f %.1f,%.1f\"/></g>\n", tip.x, tip.y, base.x - d.y * 4,
            base.y + d.x * 4, base.x + d.y * 4, base.y - d.x * 4);
}

static void put_peer(const struct graph *g, size_t peer, FILE *out)
{
    const struct point at = place_of(g, peer);
    const double half = half_width(g->name[peer]);
    char *shown = text_visible(g->name[peer], strlen(g->name[peer]), NAME_COLUMNS);
    fprintf(out, "<rect class=\"peer%s\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%d\" rx=\"6\"/>",
            g->is_server[peer] ? " server" : "", at.x - half, at.y - BOX_HEIGHT / 2.0, 2 * half, BOX_HEIGHT);
    fprintf(out, "<text class=\"strong middle\" x=\"%.1f\" y=\"%.1f\">", at.x, at.y + 4);
    html_put(out, shown);
    fputs("</text>\n", out);
    free(shown);
}

static void put_graph(const struct graph *g, FILE *out)
{
    fprintf(out,
            "<svg class=\"graph\" viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"The connections of the table\">\n",
            WIDTH, HEIGHT);
    for (size_t n = 0; n < g->peers * g->peers; n++) {
        const struct link *l = &g->link[n / g->peers][n % g->peers];
        if (l->opened || l->failed)
            put_arrow(g, n / g->peers, n % g->peers, out);
    }
    for (size_t peer = 0; peer < g->peers; peer++)
        put_peer(g, peer, out);
    fputs("</svg>\n", out);
}

/* ---- the table ---- */

static void put_count(uint64_t count, FILE *out)
{
    char text[TEXT_MAX];
    fprintf(out, "<td class=\"right\">%s</td>", count ? text_count(count, text, sizeof text) : "");
}

static void put_table(const struct graph *g, FILE *out)
{
    char size[TEXT_MAX];
    fputs("<div class=\"wide\" tabindex=\"0\" role=\"group\" aria-label=\"Connections\"><table "
          "class=\"links\"><thead><tr>"
          "<th scope=\"col\">from</th><th scope=\"col\">to</th><th scope=\"col\">connections</th>"
          "<th scope=\"col\">traffic</th><th scope=\"col\">failed connects</th><th scope=\"col\">connections lost</th>"
          "<th scope=\"col\">HTTP errors</th></tr></thead>\n<tbody>\n",
          out);
    for (size_t n = 0; n < g->peers * g->peers; n++) {
        const struct link *l = &g->link[n / g->peers][n % g->peers];
        if (!is_used(l))
            continue;
        fputs(l->is_failing ? "<tr class=\"failing\"><td>" : "<tr><td>", out);
        html_put(out, g->name[n / g->peers]);
        fputs("</td><td>", out);
        html_put(out, g->name[n % g->peers]);
        fputs("</td>", out);
        put_count(l->opened, out);
        fprintf(out, "<td class=\"right\">%s</td>", l->bytes ? text_size(l->bytes, size, sizeof size) : "");
        put_count(l->failed, out);
        put_count(l->lost, out);
        put_count(l->http_errors, out);
        fputs("</tr>\n", out);
    }
    fputs("</tbody></table></div>\n", out);
}

void report_connections(const struct report *r, size_t run, FILE *out)
{
    struct graph *g = xcalloc(1, sizeof *g);
    bool has_links = false;
    const struct verdict *v = r->run[run].verdict;
    const bool is_raft_the_subject =
        v->finding || (scene_has_raft(&r->run[run].scene) && !v->account->failed && !v->stalls);
    if (r->run[run].incidents && !is_raft_the_subject)
        build(g, r->run[run].incidents);
    for (size_t n = 0; n < g->peers * g->peers; n++)
        has_links |= is_used(&g->link[n / g->peers][n % g->peers]);

    if (has_links) {
        fputs("<div class=\"network\">\n", out);
        put_graph(g, out);
        put_table(g, out);
        fprintf(
            out,
            "</div>\n<p class=\"hint\">An arrow points at the process that listens. It is red if connects or requests "
            "kept failing, and dashed if no connection was ever made.%s</p>\n",
            g->is_incomplete ? " Only the first 12 programs and addresses are shown." : "");
    }
    free(g);
}
