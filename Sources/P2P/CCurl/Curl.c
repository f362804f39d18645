#include "CCurl.h"

#include <stdlib.h>
#include <string.h>

#if __has_include(<curl/curl.h>)
#include <curl/curl.h>
#endif

// curl_multi_wakeup needs 7.68.
#if defined(LIBCURL_VERSION_NUM) && LIBCURL_VERSION_NUM >= 0x074400
#include <dlfcn.h>

#define FUNCTIONS(X) \
    X(global_init) X(easy_init) X(easy_cleanup) X(easy_setopt) X(easy_getinfo) X(easy_strerror) X(multi_init) X(multi_cleanup) \
    X(multi_add_handle) X(multi_remove_handle) X(multi_perform) X(multi_poll) X(multi_wakeup) X(multi_info_read) X(slist_append) \
    X(slist_free_all)

#define DECLARE(name) __typeof__(curl_##name) *name;
static struct { FUNCTIONS(DECLARE) } curl;

struct starling_curl_transfer {
    CURL *handle;
    struct curl_slist *headers;
    // The request body, and how much of it libcurl has taken.
    char *body;
    size_t length, sent;
    starling_curl_receiver receiver;
    void *context;
    char message[CURL_ERROR_SIZE];
};

const char *starling_curl_load(void) {
    const char *names[] = {"libcurl.so.4", "libcurl-gnutls.so.4", "libcurl.4.dylib"};
    void *library = NULL;
    for (size_t index = 0; !library && index < sizeof names / sizeof *names; index++) library = dlopen(names[index], RTLD_NOW);
#define FIND(name) &&(*(void **)&curl.name = dlsym(library, "curl_" #name))
    bool is_loaded = library FUNCTIONS(FIND) && curl.global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
    return is_loaded ? NULL : "HTTP downloads and https URLs need libcurl 7.68 or newer; install the package libcurl4";
}

void *starling_curl_session_new(void) { return curl.multi_init(); }

void starling_curl_session_free(void *session) { curl.multi_cleanup(session); }

static size_t write_body(char *bytes, size_t size, size_t count, void *context) {
    starling_curl_transfer *transfer = context;
    long status = 0;
    curl_off_t length = -1;
    curl.easy_getinfo(transfer->handle, CURLINFO_RESPONSE_CODE, &status);
    curl.easy_getinfo(transfer->handle, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    return transfer->receiver(transfer->context, status, length, bytes, size * count) ? size * count : 0;
}

// libcurl discards a redirect's body without calling write_body, and would read an endless one forever.
static int limit_redirect(void *context, curl_off_t length, curl_off_t received, curl_off_t upload_length, curl_off_t sent) {
    starling_curl_transfer *transfer = context;
    long status = 0;
    curl.easy_getinfo(transfer->handle, CURLINFO_RESPONSE_CODE, &status);
    return status >= 300 && received > 256 << 10;
}

static bool configure(starling_curl_transfer *transfer, const char *url, const char *range) {
#define SET(option, value) (curl.easy_setopt(transfer->handle, CURLOPT_##option, value) == CURLE_OK)
#if LIBCURL_VERSION_NUM >= 0x075700
    // Otherwise, ending a transfer waits for its DNS lookup, which delays all others.
    (void)SET(QUICK_EXIT, 1L);
#endif
    // The curl program reads these variables, but the library doesn't.
    const char *file = getenv("SSL_CERT_FILE"), *directory = getenv("SSL_CERT_DIR");
    if (file && *file && !SET(CAINFO, file)) return false;
    if (directory && *directory && !SET(CAPATH, directory)) return false;
    // The successors of these options need 7.85, and the library may be older than its header.
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
    const long protocols = CURLPROTO_HTTP | CURLPROTO_HTTPS;
    if (!SET(PROTOCOLS, protocols) || !SET(REDIR_PROTOCOLS, protocols)) return false;
#pragma clang diagnostic pop
    return SET(URL, url) && SET(RANGE, range) && SET(USERAGENT, "Starling") && SET(FOLLOWLOCATION, 1L) && SET(MAXREDIRS, 5L)
        && SET(NOSIGNAL, 1L) && SET(FAILONERROR, 1L) && SET(CONNECTTIMEOUT, 15L) && SET(BUFFERSIZE, 65536L)
        // A server that sends less than 1,000 bytes per second for 30 seconds has stalled.
        && SET(LOW_SPEED_LIMIT, 1000L) && SET(LOW_SPEED_TIME, 30L) && SET(ERRORBUFFER, transfer->message)
        && SET(XFERINFOFUNCTION, limit_redirect) && SET(XFERINFODATA, transfer) && SET(NOPROGRESS, 0L)
        && SET(WRITEFUNCTION, write_body) && SET(WRITEDATA, transfer) && SET(PRIVATE, transfer);
}

static size_t read_body(char *bytes, size_t size, size_t count, void *context) {
    starling_curl_transfer *transfer = context;
    size_t left = transfer->length - transfer->sent, length = size * count < left ? size * count : left;
    memcpy(bytes, transfer->body + transfer->sent, length);
    transfer->sent += length;
    return length;
}

// If a reused connection closes without a response, libcurl would send the request again, which may execute it twice.
static int refuse_rewind(void *context, curl_off_t offset, int origin) { return CURL_SEEKFUNC_FAIL; }

static bool make_post(starling_curl_transfer *transfer, const starling_curl_post *post) {
    if (!(transfer->body = malloc(post->length + 1))) return false;
    memcpy(transfer->body, post->body, transfer->length = post->length);
    for (size_t at = 0; post->headers[at]; at += strlen(post->headers + at) + 1) {
        struct curl_slist *headers = curl.slist_append(transfer->headers, post->headers + at);
        if (!headers) return false;
        transfer->headers = headers;
    }
    // Released commands honour this for JSON-RPC, while downloads honour SSL_CERT_FILE even if both are set.
    const char *bundle = getenv("CURL_CA_BUNDLE");
    if (bundle && *bundle && !SET(CAINFO, bundle)) return false;
    // The body of an error is a response too, and a redirect must not receive the request's secrets.
    return SET(FAILONERROR, 0L) && SET(FOLLOWLOCATION, 0L) && SET(NOPROGRESS, 1L) && SET(LOW_SPEED_LIMIT, 0L)
        && SET(TIMEOUT_MS, post->timeout_ms) && SET(HTTPHEADER, transfer->headers)
        && SET(POST, 1L) && SET(POSTFIELDSIZE_LARGE, (curl_off_t)post->length)
        && SET(READFUNCTION, read_body) && SET(READDATA, transfer) && SET(SEEKFUNCTION, refuse_rewind);
}

static void free_transfer(starling_curl_transfer *transfer) {
    curl.easy_cleanup(transfer->handle);
    curl.slist_free_all(transfer->headers);
    free(transfer->body);
    free(transfer);
}

starling_curl_transfer *starling_curl_start(
    void *session, const char *url, const char *range, const starling_curl_post *post, starling_curl_receiver receiver, void *context) {
    starling_curl_transfer *transfer = malloc(sizeof *transfer);
    if (!transfer) return NULL;
    *transfer = (starling_curl_transfer){.handle = curl.easy_init(), .receiver = receiver, .context = context};
    bool is_ready = transfer->handle && configure(transfer, url, range) && (!post || make_post(transfer, post));
    if (is_ready && curl.multi_add_handle(session, transfer->handle) == CURLM_OK) return transfer;
    free_transfer(transfer);
    return NULL;
}

void starling_curl_end(void *session, starling_curl_transfer *transfer) {
    curl.multi_remove_handle(session, transfer->handle);
    free_transfer(transfer);
}

void starling_curl_run(void *session) {
    int running;
    curl.multi_poll(session, NULL, 0, 10000, NULL);
    curl.multi_perform(session, &running);
}

void starling_curl_wake(void *session) { curl.multi_wakeup(session); }

void *starling_curl_next_finished(void *session, long *status, const char **problem, bool *is_untrusted) {
    int remaining;
    for (CURLMsg *message; (message = curl.multi_info_read(session, &remaining));) {
        if (message->msg != CURLMSG_DONE) continue;
        char *context = NULL;
        curl.easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &context);
        curl.easy_getinfo(message->easy_handle, CURLINFO_RESPONSE_CODE, status);
        starling_curl_transfer *transfer = (starling_curl_transfer *)context;
        CURLcode code = message->data.result;
        *problem = code == CURLE_OK ? NULL : *transfer->message ? transfer->message : curl.easy_strerror(code);
        *is_untrusted = code == CURLE_PEER_FAILED_VERIFICATION;
        if (code == CURLE_ABORTED_BY_CALLBACK) *problem = "a redirect has a body of more than 256 KiB";
        return transfer->context;
    }
    return NULL;
}

#else

// A program that downloads nothing builds without the header.
const char *starling_curl_load(void) {
    return "this binary was built without libcurl; install libcurl4-openssl-dev, run 'swift package clean', and build it again";
}

void *starling_curl_session_new(void) { abort(); }
void starling_curl_session_free(void *session) { abort(); }
starling_curl_transfer *starling_curl_start(
    void *session, const char *url, const char *range, const starling_curl_post *post, starling_curl_receiver receiver, void *context) {
    abort();
}
void starling_curl_end(void *session, starling_curl_transfer *transfer) { abort(); }
void starling_curl_run(void *session) { abort(); }
void starling_curl_wake(void *session) { abort(); }
void *starling_curl_next_finished(void *session, long *status, const char **problem, bool *is_untrusted) { abort(); }

#endif
