#include "CRouters.h"

#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

// Sends RTM_GETROUTE, like `ip route get`. Unlike /proc/net/route, this honours longer prefixes and policy routing.
static long ask_kernel(const uint8_t *destination, size_t length, void *response, size_t capacity) {
    struct {
        struct nlmsghdr header;
        struct rtmsg route;
        struct rtattr attribute;
        uint8_t destination[16];
    } request = {
        .header = {.nlmsg_len = NLMSG_LENGTH(sizeof(struct rtmsg)) + RTA_LENGTH(length), .nlmsg_type = RTM_GETROUTE, .nlmsg_flags = NLM_F_REQUEST},
        .route = {.rtm_family = length == 4 ? AF_INET : AF_INET6, .rtm_dst_len = 8 * length},
        .attribute = {.rta_len = RTA_LENGTH(length), .rta_type = RTA_DST},
    };
    memcpy(request.destination, destination, length);
    int descriptor = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (descriptor < 0) return -1;
    // The kernel queues its response before `send` returns.
    long count = send(descriptor, &request, request.header.nlmsg_len, 0) < 0 ? -1 : recv(descriptor, response, capacity, MSG_DONTWAIT);
    close(descriptor);
    return count;
}

bool starling_route(const uint8_t *destination, size_t length, uint8_t *gateway, uint8_t *source, uint32_t *interface) {
    union {
        struct nlmsghdr header;
        char bytes[4096];
    } response;
    if (length != 4 && length != 16) return false;
    long count = ask_kernel(destination, length, &response, sizeof response);
    if (count < (long)NLMSG_LENGTH(sizeof(struct rtmsg)) || response.header.nlmsg_len > count
        || response.header.nlmsg_type != RTM_NEWROUTE) {
        return false;
    }
    struct rtmsg *route = NLMSG_DATA(&response.header);
    if (route->rtm_type != RTN_UNICAST && route->rtm_type != RTN_LOCAL) return false;
    int rest = RTM_PAYLOAD(&response.header);
    for (struct rtattr *attribute = RTM_RTA(route); RTA_OK(attribute, rest); attribute = RTA_NEXT(attribute, rest)) {
        size_t size = RTA_PAYLOAD(attribute);
        if (attribute->rta_type == RTA_GATEWAY && size == length) memcpy(gateway, RTA_DATA(attribute), size);
        if (attribute->rta_type == RTA_PREFSRC && size == length) memcpy(source, RTA_DATA(attribute), size);
        if (attribute->rta_type == RTA_OIF && size == sizeof *interface) memcpy(interface, RTA_DATA(attribute), size);
    }
    return true;
}
