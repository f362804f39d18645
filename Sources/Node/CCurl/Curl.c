#include "CCurl.h"

#include <dlfcn.h>
#include <stdint.h>

// The values in curl.h, which are part of libcurl's stable ABI. Repeating them spares users the development package.
enum {
    OPTION_LOW_SPEED_LIMIT = 19, OPTION_LOW_SPEED_TIME = 20, OPTION_NOPROGRESS = 43, OPTION_FAILONERROR = 45,
    OPTION_FOLLOWLOCATION = 52, OPTION_MAXREDIRS = 68, OPTION_CONNECTTIMEOUT = 78, OPTION_NOSIGNAL = 99, OPTION_PROTOCOLS = 181,
    OPTION_REDIR_PROTOCOLS = 182, OPTION_WRITEDATA = 10001, OPTION_URL = 10002, OPTION_RANGE = 10007, OPTION_ERRORBUFFER = 10010,
    OPTION_USERAGENT = 10018, OPTION_XFERINFODATA = 10057, OPTION_WRITEFUNCTION = 20011, OPTION_XFERINFOFUNCTION = 20219,
    INFO_RESPONSE_CODE = 0x200002, HTTP_AND_HTTPS = 3, GLOBAL_DEFAULT = 3,
};

static struct {
    int (*global_init)(long);
    void *(*easy_init)(void);
    void (*easy_cleanup)(void *);
    void (*easy_reset)(void *);
    int (*easy_setopt)(void *, int, ...);
    int (*easy_getinfo)(void *, int, ...);
    int (*easy_perform)(void *);
} curl;

typedef struct {
    starling_curl_receiver receiver;
    void *context;
} transfer;

bool starling_curl_load(void) {
    const char *names[] = {"libcurl.so.4", "libcurl-gnutls.so.4", "libcurl.4.dylib"};
    void *library = NULL;
    for (size_t index = 0; !library && index < sizeof names / sizeof *names; index++) library = dlopen(names[index], RTLD_NOW);
#define FIND(name) (*(void **)&curl.name = dlsym(library, "curl_" #name))
    return library && FIND(global_init) && FIND(easy_init) && FIND(easy_cleanup) && FIND(easy_reset) && FIND(easy_setopt)
        && FIND(easy_getinfo) && FIND(easy_perform) && curl.global_init(GLOBAL_DEFAULT) == 0;
}

void *starling_curl_session_new(void) { return curl.easy_init(); }

void starling_curl_session_free(void *session) { curl.easy_cleanup(session); }

static size_t write_body(char *bytes, size_t size, size_t count, transfer *active) {
    return active->receiver(active->context, bytes, size * count) ? size * count : 0;
}

static int report_progress(transfer *active, int64_t expected, int64_t received, int64_t to_send, int64_t sent) {
    return !active->receiver(active->context, NULL, 0);
}

bool starling_curl_get(
    void *session, const char *url, const char *range, starling_curl_receiver receiver, void *context, long *status,
    char message[CURL_MESSAGE_LENGTH]) {
    transfer active = {receiver, context};
    const long numbers[][2] = {
        {OPTION_PROTOCOLS, HTTP_AND_HTTPS}, {OPTION_REDIR_PROTOCOLS, HTTP_AND_HTTPS}, {OPTION_FOLLOWLOCATION, 1},
        {OPTION_MAXREDIRS, 5}, {OPTION_FAILONERROR, 1}, {OPTION_NOSIGNAL, 1}, {OPTION_NOPROGRESS, 0}, {OPTION_CONNECTTIMEOUT, 15},
        // A server that sends less than 1,000 bytes per second for 30 seconds has stalled.
        {OPTION_LOW_SPEED_LIMIT, 1000}, {OPTION_LOW_SPEED_TIME, 30},
    };
    int code = curl.easy_setopt(session, OPTION_URL, url);
    for (size_t index = 0; index < sizeof numbers / sizeof *numbers; index++) {
        code |= curl.easy_setopt(session, (int)numbers[index][0], numbers[index][1]);
    }
    curl.easy_setopt(session, OPTION_RANGE, range);
    curl.easy_setopt(session, OPTION_USERAGENT, "Starling");
    curl.easy_setopt(session, OPTION_ERRORBUFFER, message);
    curl.easy_setopt(session, OPTION_WRITEFUNCTION, write_body);
    curl.easy_setopt(session, OPTION_WRITEDATA, &active);
    curl.easy_setopt(session, OPTION_XFERINFOFUNCTION, report_progress);
    curl.easy_setopt(session, OPTION_XFERINFODATA, &active);
    if (code == 0) code = curl.easy_perform(session);
    curl.easy_getinfo(session, INFO_RESPONSE_CODE, status);
    curl.easy_reset(session);
    return code == 0;
}
