#include "CRouters.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

// Calls `bind` or `connect` with the first address of a host.
static bool attach(int descriptor, int family, const char *host, uint16_t port, bool binds) {
    char service[8];
    snprintf(service, sizeof service, "%u", port);
    struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_DGRAM}, *found;
    if (getaddrinfo(host, service, &hints, &found) != 0) return false;
    int code = binds ? bind(descriptor, found->ai_addr, found->ai_addrlen) : connect(descriptor, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return code == 0;
}

int starling_datagram_open(bool ipv6, const char *host, uint16_t port, const char *source, char *local) {
    int family = ipv6 ? AF_INET6 : AF_INET;
    int descriptor = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return -1;
    struct sockaddr_storage own;
    socklen_t length = sizeof own;
    if ((!source || attach(descriptor, family, source, 0, true)) && attach(descriptor, family, host, port, false)
        && getsockname(descriptor, (struct sockaddr *)&own, &length) == 0
        && getnameinfo((struct sockaddr *)&own, length, local, ROUTER_ADDRESS_TEXT, NULL, 0, NI_NUMERICHOST) == 0) {
        return descriptor;
    }
    close(descriptor);
    return -1;
}

long starling_datagram_ask(int socket, const uint8_t *request, size_t length, uint8_t *response, size_t capacity) {
    for (int milliseconds = 250; milliseconds <= 1000; milliseconds *= 2) {
        if (send(socket, request, length, 0) < 0) return -1;
        if (poll(&(struct pollfd){.fd = socket, .events = POLLIN}, 1, milliseconds) > 0) {
            return recv(socket, response, capacity, MSG_DONTWAIT);
        }
    }
    return -1;
}

void starling_datagram_close(int socket) { close(socket); }

// Reads a line of the kernel's table. Returns the metric of a default route by a gateway, or -1 for any other line.
static long read_route(bool ipv6, const char *line, char *gateway) {
    char device[17], hex[33];
    unsigned target, next, metric;
    if (!ipv6) {
        if (sscanf(line, "%*s %x %x %*x %*d %*d %u", &target, &next, &metric) != 3 || target != 0 || next == 0) return -1;
        inet_ntop(AF_INET, &next, gateway, ROUTER_ADDRESS_TEXT);
        return metric;
    }
    if (sscanf(line, "%*s %x %*s %*x %32s %x %*x %*x %*x %16s", &target, hex, &metric, device) != 4 || target != 0
        || strlen(hex) != 32 || strspn(hex, "0") == 32) {
        return -1;
    }
    char *end = gateway;
    for (int group = 0; group < 8; group++) end += sprintf(end, "%s%.4s", group ? ":" : "", hex + 4 * group);
    if (strncmp(hex, "fe80", 4) == 0) sprintf(end, "%%%s", device);
    return metric;
}

bool starling_default_gateway(bool ipv6, char *gateway) {
    FILE *table = fopen(ipv6 ? "/proc/net/ipv6_route" : "/proc/net/route", "re");
    if (!table) return false;
    char line[256], candidate[ROUTER_ADDRESS_TEXT];
    long least = -1;
    while (fgets(line, sizeof line, table)) {
        long metric = read_route(ipv6, line, candidate);
        if (metric < 0 || (least >= 0 && metric >= least)) continue;
        least = metric;
        strcpy(gateway, candidate);
    }
    fclose(table);
    return least >= 0;
}
