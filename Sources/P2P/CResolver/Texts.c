#include "CResolver.h"
#include "Deadline.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>
#include <string.h>

// Enough for two rounds of UDP queries to three name servers.
enum { TIMEOUT_SECONDS = 10 };

struct query {
    res_state state;
    const char *name;
    uint8_t answer[16384];
    // The length of the answer; 0 if there are no such records, and -1 if no server answered.
    int length;
};

static void *look_up(void *context) {
    struct query *query = context;
    int length = res_nquery(query->state, query->name, ns_c_in, ns_t_txt, query->answer, sizeof query->answer);
    int reason = query->state->res_h_errno;
    query->length = length < 0 && (reason == HOST_NOT_FOUND || reason == NO_DATA) ? 0 : length;
    return NULL;
}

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
    struct query query = {.state = &state, .name = name, .length = -1};
    starling_resolver_run(look_up, &query, TIMEOUT_SECONDS);
    res_nclose(&state);
    if (query.length <= 0) return query.length;
    ns_msg message;
    if ((size_t)query.length > sizeof query.answer || ns_initparse(query.answer, query.length, &message) != 0) return -1;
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
