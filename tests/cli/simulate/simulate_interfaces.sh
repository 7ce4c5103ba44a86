#!/bin/sh
# The simulated machine lists its interfaces.
. "$(dirname "$0")/../lib.sh"

cat >list.c <<'END'
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>

int main(void)
{
    struct ifaddrs *all;
    if (getifaddrs(&all))
        return 3;
    for (struct ifaddrs *i = all; i; i = i->ifa_next) {
        char text[64];
        if (!getnameinfo(i->ifa_addr, sizeof(struct sockaddr_in6), text, sizeof text, NULL, 0, NI_NUMERICHOST))
            printf("%u:%s=%s\n", if_nametoindex(i->ifa_name), i->ifa_name, text);
    }

    struct addrinfo *found;
    return getaddrinfo("127.0.0.1", "80", &(struct addrinfo){.ai_flags = AI_ADDRCONFIG, .ai_family = AF_INET}, &found) ||
           getaddrinfo("::1", "80", &(struct addrinfo){.ai_flags = AI_ADDRCONFIG, .ai_family = AF_INET6}, &found);
}
END
cc -o list list.c

addresses="1:lo=127.0.0.1 1:lo=::1 2:eth0=10.0.0.2 2:eth0=fd00::2"
expect 0 "$drd" simulate --seed 1 -o plain.drd -- ./list
[ "$(xargs <out)" = "$addresses" ] || wrong "other addresses"
expect 0 "$drd" replay plain.drd

DRD_STORE=$scratch/store expect 0 "$drd" explore --runs 2 --jobs 1 -- ./list
leave
