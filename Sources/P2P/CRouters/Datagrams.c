#include "CRouters.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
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
