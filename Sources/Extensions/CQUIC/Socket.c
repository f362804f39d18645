// Sends with system calls of its own: SwiftNIO would allocate for every packet, and closes a socket after errors that
// concern a single destination.

#define _GNU_SOURCE
#include "Internal.h"

#ifdef QUIC_IS_BUILT

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <sys/socket.h>
#include <unistd.h>

// The kernel reduces it to net.core.rmem_max and wmem_max.
enum { KERNEL_BUFFER = 4 << 20 };

static int set_option(int descriptor, int level, int name, int value) {
    return setsockopt(descriptor, level, name, &value, sizeof value);
}

// Each option is an optimization or applies to one address family, so failures are ignored.
static void configure(quic_socket *self) {
    set_option(self->descriptor, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    set_option(self->descriptor, SOL_SOCKET, SO_RCVBUF, KERNEL_BUFFER);
    set_option(self->descriptor, SOL_SOCKET, SO_SNDBUF, KERNEL_BUFFER);
    // Path MTU discovery needs packets that are never fragmented.
    set_option(self->descriptor, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
    set_option(self->descriptor, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
    self->has_gso = set_option(self->descriptor, IPPROTO_UDP, UDP_SEGMENT, 0) == 0;
}

quic_socket *quic_socket_open(quic_address address, const void *reset_key, int *reader, int *error) {
    quic_socket *self = malloc(sizeof *self);
    *error = ENOMEM;
    if (!self) return NULL;
    memcpy(self->reset_key, reset_key, sizeof self->reset_key);
    quic_random(self->retry_key, sizeof self->retry_key);
    int family = address.length == sizeof(struct sockaddr_in) ? AF_INET : AF_INET6;
    self->descriptor = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (self->descriptor >= 0) {
        configure(self);
        if (bind(self->descriptor, (struct sockaddr *)address.words, address.length) == 0
            && (*reader = fcntl(self->descriptor, F_DUPFD_CLOEXEC, 0)) >= 0) {
            return self;
        }
    }
    *error = errno;
    quic_socket_close(self);
    return NULL;
}

void quic_socket_close(quic_socket *self) {
    if (self->descriptor >= 0) close(self->descriptor);
    free(self);
}

ngtcp2_path quic_path_view(const quic_path *path) {
    return (ngtcp2_path){
        .local = {(ngtcp2_sockaddr *)path->local.words, path->local.length},
        .remote = {(ngtcp2_sockaddr *)path->remote.words, path->remote.length},
    };
}

static void add_control(struct msghdr *message, int level, int type, const void *value, size_t length) {
    struct cmsghdr *control = (struct cmsghdr *)((char *)message->msg_control + message->msg_controllen);
    *control = (struct cmsghdr){.cmsg_len = CMSG_LEN(length), .cmsg_level = level, .cmsg_type = type};
    memcpy(CMSG_DATA(control), value, length);
    message->msg_controllen += CMSG_SPACE(length);
}

// On a host with several addresses, a response must come from the one that the client has dialed.
static void add_source(struct msghdr *message, const ngtcp2_addr *local) {
    if (local->addrlen == sizeof(struct sockaddr_in)) {
        struct sockaddr_in address;
        memcpy(&address, local->addr, sizeof address);
        struct in_pktinfo info = {.ipi_spec_dst = address.sin_addr};
        if (address.sin_addr.s_addr != INADDR_ANY) add_control(message, IPPROTO_IP, IP_PKTINFO, &info, sizeof info);
    } else {
        struct sockaddr_in6 address;
        memcpy(&address, local->addr, sizeof address);
        struct in6_pktinfo info = {.ipi6_addr = address.sin6_addr};
        if (!IN6_IS_ADDR_UNSPECIFIED(&info.ipi6_addr)) add_control(message, IPPROTO_IPV6, IPV6_PKTINFO, &info, sizeof info);
    }
}

// Returns false if the packets must be sent separately.
static bool send_segmented(quic_socket *self, struct msghdr message, uint16_t segment) {
    add_control(&message, IPPROTO_UDP, UDP_SEGMENT, &segment, sizeof segment);
    if (sendmsg(self->descriptor, &message, 0) >= 0 || errno == EAGAIN) return true;
    // The network device can't compute checksums. Other errors may concern only this destination.
    if (errno == EIO) self->has_gso = false;
    return false;
}

void quic_socket_send(quic_socket *self, const ngtcp2_path *path, const uint8_t *bytes, size_t length, size_t segment) {
    _Alignas(struct cmsghdr) char controls[CMSG_SPACE(sizeof(struct in6_pktinfo)) + CMSG_SPACE(sizeof(uint16_t))] = {0};
    struct iovec whole = {(void *)bytes, length};
    struct msghdr message = {
        .msg_name = path->remote.addr, .msg_namelen = path->remote.addrlen, .msg_iov = &whole, .msg_iovlen = 1,
        .msg_control = controls,
    };
    add_source(&message, &path->local);
    if (length > segment && self->has_gso && send_segmented(self, message, (uint16_t)segment)) return;
    struct iovec parts[QUIC_MAX_BATCH];
    struct mmsghdr messages[QUIC_MAX_BATCH];
    unsigned count = 0;
    for (size_t offset = 0; offset < length && count < QUIC_MAX_BATCH; offset += segment, count++) {
        parts[count] = (struct iovec){(void *)(bytes + offset), length - offset < segment ? length - offset : segment};
        messages[count].msg_hdr = message;
        messages[count].msg_hdr.msg_iov = &parts[count];
    }
    sendmmsg(self->descriptor, messages, count, 0);
}

#endif
