/* Reports members whose logs end long before the log of a node that then could not reach them. */
#include "autopsy/node_logs.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "util/text.h"
#include "util/units.h"

#define EARLIER_LEAST (10 * SECOND)
#define LAST_PERIOD (10 * SECOND) /* of the survivor's log */
#define ID_SHORTEST 8

/* The place of the node's last line. Its time is 0 if the node has no log with times. */
static struct complaint_place log_end(const struct node_logs *logs, size_t node)
{
    struct complaint_place end = {0};
    for (const struct node_life *life = logs->life; life < logs->life + logs->lives; life++) {
        const uint32_t file = life->tails ? life->tail->line->at.process : 0;
        if (life->node == node && life->tails && logs->file[file].has_times && life->last > end.time)
            end = (struct complaint_place){file, 0, life->last};
    }
    return end;
}

static bool reports_unreachable(const char *line, const struct disk_peer *member)
{
    static const char *const words[] = {
        "connection refused", "unreachable",  "no route to host",          "i/o timeout",
        "connect timed out",  "no such host", "connection attempt failed", NULL};
    struct peer_address address;
    if (!text_mentions_any(line, words))
        return false;
    if (strlen(member->id) >= ID_SHORTEST && text_has_token(line, member->id))
        return true;
    char text[sizeof address.host + TEXT_MAX] = "";
    if (peer_address_read(member->address, &address))
        snprintf(text, sizeof text, "%s:%u", address.host, address.port);
    return text_has_token(line, text);
}

/* Whether the node kept complaining about the member until the end of its log. */
static bool is_unreachable(const struct node_logs *logs, size_t node, uint64_t end, const struct disk_peer *member)
{
    for (const struct complaint *c = logs->complaints.item; c < logs->complaints.item + logs->complaints.count; c++) {
        if (logs->life[c->source].node != node || c->count < COMPLAINT_REPEATS || c->is_of_shutdown)
            continue;
        for (const struct complaint_line *line = c->line; line < c->line + c->lines; line++) {
            if (line->at.time + LAST_PERIOD > end && reports_unreachable(line->raw, member))
                return true;
        }
    }
    return false;
}

void check_survivor(struct autopsy *a, const struct node_logs *logs)
{
    struct complaint_place end = {0};
    size_t node = 0;
    EACH_NODE (i, a->peers) {
        const struct complaint_place own = log_end(logs, i);
        if (own.time > end.time) {
            end = own;
            node = i;
        }
    }

    const struct disk *d = &a->disk[node];
    const char *ends = "";
    const char *members = "";
    size_t left = disk_voters(d);
    for (const struct disk_peer *p = d->peer; end.time && p < d->peer + d->peers; p++) {
        const struct disk *other = node_with_id(a, p->id);
        if (!p->is_member || !p->is_voter || other == d || !is_unreachable(logs, node, end.time, p))
            continue;
        left--;
        members = say(a, "%s%s%s%s%s", members, *members ? " or " : "", other ? other->name : p->id,
                      *p->address ? " at " : "", p->address);
        const struct complaint_place own = log_end(logs, other ? (size_t)(other - a->disk) : a->disks);
        if (other && !other->is_running && own.time && own.time + EARLIER_LEAST < end.time)
            ends = say(a, "%sThe log of %s ends%s. ", ends, other->name, say_log_time(a, logs, "at", &own));
    }
    if (*ends)
        finding_add(a, (struct finding){.kind = FINDING_OUTLIVED, .node = node},
                    "%s%s logged on%s, and its last complaints say that it could not reach %s. That leaves %zu of %zu "
                    "voters, and a majority is %zu.",
                    ends, d->name, say_log_time(a, logs, "until", &end), members, left, disk_voters(d),
                    disk_voters(d) / 2 + 1);
}
