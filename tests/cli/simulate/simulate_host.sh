#!/bin/sh
# The simulated machine has a loopback and an Ethernet interface, and knows its own name.
#   simulate_host.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

cat >host.c <<'END'
#include <arpa/inet.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>
int main(void)
{
    char name[100];
    struct ifreq found[4], other = {.ifr_name = "eth1"};
    struct ifconf list = {0};
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    if (gethostname(name, sizeof name) || ioctl(fd, SIOCGIFCONF, &list) || list.ifc_len != 2 * sizeof *found)
        return 1;
    list.ifc_req = found;
    if (ioctl(fd, SIOCGIFCONF, &list) || ioctl(fd, SIOCGIFFLAGS, found) || !ioctl(fd, SIOCGIFFLAGS, &other))
        return 2;
    printf("%s %s %u %d ", found[0].ifr_name, found[1].ifr_name, if_nametoindex("lo"), found->ifr_flags & IFF_LOOPBACK);
    struct hostent *host = gethostbyname(name);
    return !host || puts(inet_ntoa(*(struct in_addr *)host->h_addr)) < 0;
}
END
cc -o host host.c
expect 0 "$drd" simulate -o host.drd -- ./host
[ "$(cat out)" = 'lo eth0 1 8 127.0.0.1' ] || wrong "the interfaces or the name"
expect 0 "$drd" replay host.drd
leave
