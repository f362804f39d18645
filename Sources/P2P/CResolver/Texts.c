#include "CResolver.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>
#include <string.h>

// Appends a record, if it fits. A TXT record is a sequence of strings, each with a length of one byte before it.
static size_t append(const uint8_t *data, size_t length, uint8_t *records, size_t used, size_t capacity) {
    size_t start = used;
    used += 2;
    for (size_t at = 0; at < length;) {
        size_t count = data[at++];
        if (count > length - at || used > capacity || count > capacity - used) return start;
        memcpy(records + used, data + at, count);
        used += count;
        at += count;
    }
    if (used > capacity || used - start - 2 > UINT16_MAX) return start;
    records[start] = (uint8_t)((used - start - 2) >> 8);
    records[start + 1] = (uint8_t)(used - start - 2);
    return used;
}

int starling_resolver_texts(const char *name, uint32_t server, uint16_t port, uint8_t *records, size_t capacity) {
    struct __res_state state;
    memset(&state, 0, sizeof state);
    if (res_ninit(&state) != 0) return -1;
    state.retrans = 2;
    state.retry = 2;
    if (port != 0) {
        state.nscount = 1;
        state.nsaddr_list[0].sin_family = AF_INET;
        state.nsaddr_list[0].sin_addr.s_addr = server;
        state.nsaddr_list[0].sin_port = htons(port);
    }
    uint8_t answer[16384];
    int length = res_nquery(&state, name, ns_c_in, ns_t_txt, answer, sizeof answer);
    int reason = state.res_h_errno;
    res_nclose(&state);
    if (length < 0) return reason == HOST_NOT_FOUND || reason == NO_DATA ? 0 : -1;
    ns_msg message;
    if ((size_t)length > sizeof answer || ns_initparse(answer, length, &message) != 0) return -1;
    size_t used = 0;
    for (int index = 0; index < ns_msg_count(message, ns_s_an); index++) {
        ns_rr record;
        if (ns_parserr(&message, ns_s_an, index, &record) != 0) return -1;
        if (ns_rr_type(record) == ns_t_txt) {
            used = append(ns_rr_rdata(record), ns_rr_rdlen(record), records, used, capacity);
        }
    }
    return (int)used;
}
