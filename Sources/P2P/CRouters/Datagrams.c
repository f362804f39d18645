#define _GNU_SOURCE
#include "CRouters.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

// Calls `bind` or `connect` with an IP address.
static bool attach(int descriptor, int family, const char *host, uint16_t port, bool binds) {
    char service[8];
    snprintf(service, sizeof service, "%u", port);
    struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_family = family, .ai_socktype = SOCK_DGRAM}, *found;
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

bool starling_datagram_send(
    int socket, const uint8_t *source, size_t source_length, const void *destination, size_t destination_length,
    const uint8_t *bytes, size_t length) {
    if (source_length == 0) return sendto(socket, bytes, length, MSG_DONTWAIT, destination, (socklen_t)destination_length) >= 0;
    struct in6_pktinfo v6 = {0};
    struct in_pktinfo v4 = {0};
    bool ipv4 = source_length == sizeof v4.ipi_spec_dst;
    if (!ipv4 && source_length != sizeof v6.ipi6_addr) return false;
    memcpy(ipv4 ? (void *)&v4.ipi_spec_dst : (void *)&v6.ipi6_addr, source, source_length);
    size_t size = ipv4 ? sizeof v4 : sizeof v6;
    _Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof v6)] = {0};
    struct msghdr message = {
        .msg_name = (void *)destination, .msg_namelen = (socklen_t)destination_length,
        .msg_iov = &(struct iovec){(void *)bytes, length}, .msg_iovlen = 1,
        .msg_control = control, .msg_controllen = CMSG_SPACE(size)};
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = ipv4 ? IPPROTO_IP : IPPROTO_IPV6;
    header->cmsg_type = ipv4 ? IP_PKTINFO : IPV6_PKTINFO;
    header->cmsg_len = CMSG_LEN(size);
    memcpy(CMSG_DATA(header), ipv4 ? (void *)&v4 : (void *)&v6, size);
    return sendmsg(socket, &message, MSG_DONTWAIT) >= 0;
}
