/* Options of sockets: socket(7), tcp(7). All are kept, although most change nothing here. */
#include "simulate/socket_internal.h"
#include "simulate/user.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/param.h>
#include <sys/time.h>

#define OPTION_MOST 64 /* tcp(7) has none above */

static struct timeval span(uint64_t ns)
{
    return (struct timeval){(time_t)(ns / SECOND), (suseconds_t)(ns % SECOND / 1000)};
}

/* Linux's defaults and limits. The send buffer is that of a connection on the loopback. */
#define TCP_SEND_BUFFER 2626560
#define TCP_RECEIVE_BUFFER 131072
#define BUFFER_LEAST 2304
#define BUFFER_MOST (4 << 20)

static const struct tcp_option {
    int name, usual, least, most;
} tcp_options[] = {
    {TCP_KEEPIDLE, 7200, 1, 32767}, {TCP_KEEPINTVL, 75, 1, 32767},     {TCP_KEEPCNT, 9, 1, 127},
    {TCP_SYNCNT, 6, 1, 127},        {TCP_USER_TIMEOUT, 0, 0, INT_MAX}, {TCP_MAXSEG, 32768, 0, 32767},
};

static const struct tcp_option *tcp_option_find(const struct socket *s, int level, int name)
{
    for (size_t i = 0; socket_is_tcp(s) && level == IPPROTO_TCP && i < sizeof tcp_options / sizeof *tcp_options; i++)
        if (tcp_options[i].name == name)
            return &tcp_options[i];
    return NULL;
}

static bool is_buffer(int level, int name)
{
    return level == SOL_SOCKET && (name == SO_SNDBUF || name == SO_RCVBUF);
}

static int option_default(const struct socket *s, int level, int name)
{
    if (is_buffer(level, name))
        return !socket_is_tcp(s) ? (int)WINDOW : name == SO_SNDBUF ? TCP_SEND_BUFFER : TCP_RECEIVE_BUFFER;
    if (level == SOL_SOCKET && name == SO_PROTOCOL && socket_is_ip(s))
        return s->type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP;
    const struct tcp_option *o = tcp_option_find(s, level, name);
    return o ? o->usual : 0;
}

int option_value(const struct socket *s, int level, int name)
{
    for (unsigned i = 0; i < s->options; i++)
        if (s->option[i].level == level && s->option[i].name == name)
            return s->option[i].value;
    return s->is_strict ? option_default(s, level, name) : 0;
}

void options_inherit(struct socket *s, const struct socket *listener)
{
    memcpy(s->option, listener->option, sizeof s->option);
    s->options = listener->options;
    s->linger = listener->linger;
    s->receive_longest = listener->receive_longest;
    s->send_longest = listener->send_longest;
}

static void info_fill(const struct machine *m, const struct socket *s, struct tcp_info *info)
{
    memset(info, 0, sizeof *info);
    info->tcpi_state = (uint8_t)tcp_state(m, s);
    info->tcpi_snd_mss = info->tcpi_rcv_mss = (uint32_t)option_default(s, IPPROTO_TCP, TCP_MAXSEG);
    info->tcpi_rtt = (uint32_t)((m->network.least + m->network.most) / 1000);
    info->tcpi_unacked = s->tcp.unacknowledged != 0;
    if (s->state == SOCKET_LISTENING) { /* Linux reports the queue in these fields. */
        info->tcpi_unacked = s->waits;
        info->tcpi_sacked = s->backlog - 1;
    }
}

static void option_keep(struct socket *s, int level, int name, int value)
{
    unsigned i = 0;
    while (i < s->options && (s->option[i].level != level || s->option[i].name != name))
        i++;
    if (i == (s->is_strict ? sizeof s->option / sizeof *s->option : 16))
        return;
    s->options += i == s->options;
    s->option[i].level = level, s->option[i].name = name, s->option[i].value = value;
}

long option_get(struct machine *m, struct task *t, struct socket *s)
{
    int value = 0;
    uint32_t room;
    uint32_t cred[3] = {0, m->user, m->user};
    struct timeval longest;
    struct tcp_info info;
    const void *from = &value;
    uint32_t size = sizeof value;
    if (!user_get(m, t, &room, t->arg[4], 4))
        return -EFAULT;
    connect_look(m, s);
    if (t->arg[1] == SOL_SOCKET && t->arg[2] == SO_PEERNAME && s->is_strict) {
        if (room > s->remote_size)
            return s->remote_size ? -EINVAL : -ENOTCONN;
        from = &s->remote;
        size = room;
    } else if (t->arg[1] == SOL_SOCKET) {
        switch (t->arg[2]) {
        case SO_ERROR: /* While it connects, `error` is the result that is still to come. */
            value = s->state == SOCKET_CONNECTING ? 0 : s->error;
            if (value || !s->is_strict)
                s->error = 0;
            break;
        case SO_TYPE: value = s->type; break;
        case SO_DOMAIN: value = s->family; break;
        case SO_ACCEPTCONN: value = s->state == SOCKET_LISTENING; break;
        case SO_SNDBUF: case SO_RCVBUF: value = s->is_strict ? option_value(s, SOL_SOCKET, (int)t->arg[2]) : (int)WINDOW; break;
        case SO_LINGER: from = &s->linger; size = sizeof s->linger; break;
        case SO_PEERCRED: cred[0] = s->peer ? s->peer->owner_pid : s->owner_pid; from = cred; size = sizeof cred; break;
        case SO_RCVTIMEO: longest = span(s->receive_longest); from = &longest; size = sizeof longest; break;
        case SO_SNDTIMEO: longest = span(s->send_longest); from = &longest; size = sizeof longest; break;
        default: value = option_value(s, SOL_SOCKET, (int)t->arg[2]);
        }
    } else if (t->arg[1] == IPPROTO_TCP && t->arg[2] == TCP_INFO && socket_is_tcp(s)) {
        info_fill(m, s, &info);
        from = &info;
        size = sizeof info;
    } else if (t->arg[1] == IPPROTO_TCP && (t->arg[2] == TCP_INFO || t->arg[2] > OPTION_MOST)) {
        return -ENOPROTOOPT;
    } else {
        value = option_value(s, (int)t->arg[1], (int)t->arg[2]);
    }
    size = room < size ? room : size;
    return user_put(m, t, t->arg[3], from, size) && user_put(m, t, t->arg[4], &size, 4) ? 0 : -EFAULT;
}

static long longest_set(struct machine *m, const struct task *t, uint64_t *longest)
{
    struct timeval tv;
    if ((uint64_t)t->arg[4] < sizeof tv)
        return -EINVAL;
    if (!user_get(m, t, &tv, t->arg[3], sizeof tv))
        return -EFAULT;
    if (tv.tv_usec < 0 || tv.tv_usec >= 1000000)
        return -EDOM;
    *longest = tv.tv_sec < 0 ? 0 : (uint64_t)tv.tv_sec * SECOND + (uint64_t)tv.tv_usec * 1000;
    return 0;
}

long option_set(struct machine *m, struct task *t, struct socket *s)
{
    int value, level = (int)t->arg[1], name = (int)t->arg[2];
    if (level == SOL_SOCKET && name == SO_RCVTIMEO)
        return longest_set(m, t, &s->receive_longest);
    if (level == SOL_SOCKET && name == SO_SNDTIMEO)
        return longest_set(m, t, &s->send_longest);
    if (level == SOL_SOCKET && name == SO_LINGER)
        return (uint64_t)t->arg[4] < sizeof s->linger ? -EINVAL : user_get(m, t, &s->linger, t->arg[3], sizeof s->linger) ? 0 : -EFAULT;
    if (level == IPPROTO_TCP && name > OPTION_MOST)
        return -ENOPROTOOPT;
    if ((uint64_t)t->arg[4] < sizeof value)
        return level == SOL_SOCKET ? -EINVAL : 0;
    if (!user_get(m, t, &value, t->arg[3], sizeof value))
        return -EFAULT;
    const struct tcp_option *o = tcp_option_find(s, level, name);
    if (o && (value < o->least || value > o->most))
        return -EINVAL;
    if (s->is_strict && is_buffer(level, name)) {
        value = 2 * (int)MAX(MIN((unsigned)value, BUFFER_MOST), BUFFER_LEAST);
        socket_told(name == SO_SNDBUF ? s : s->peer);
    }
    option_keep(s, level, name, level == SOL_SOCKET && name < SO_SNDBUF ? !!value : value);
    tcp_watch(m, s);
    return 0;
}
