// HTTP requests through libcurl's multi interface. The library is loaded at run time, so that a node that downloads nothing
// doesn't need it. Only one thread may use a session and its transfers, except for starling_curl_wake.
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#pragma clang assume_nonnull begin

typedef struct starling_curl_transfer starling_curl_transfer;

// Receives the next bytes of a response body, whose `length` is -1 if it is unknown. Returning false aborts the transfer.
typedef bool (*starling_curl_receiver)(void *context, long status, int64_t length, const void *bytes, size_t count);

// Loads the library. Call it once. If it returns a problem, no other function may be called.
const char *_Nullable starling_curl_load(void);

// A session runs transfers concurrently, and keeps its connections open between them.
void *_Nullable starling_curl_session_new(void);
void starling_curl_session_free(void *session);

typedef struct {
    const void *body;
    size_t length;
    // Lines of the form "NAME: VALUE", each terminated by a null byte. An empty one ends the list.
    const char *headers;
    long timeout_ms;
} starling_curl_post;

// Starts a GET request, or a POST request, whose contents are copied. `range` is "FIRST-LAST" or "FIRST-".
starling_curl_transfer *_Nullable starling_curl_start(
    void *session, const char *url, const char *_Nullable range, const starling_curl_post *_Nullable post,
    starling_curl_receiver receiver, void *context);

// Frees a transfer, and aborts it if it is running.
void starling_curl_end(void *session, starling_curl_transfer *transfer);

// Waits for network activity, a timer or starling_curl_wake, and then advances all transfers.
void starling_curl_run(void *session);
void starling_curl_wake(void *session);

// Returns the context of the next finished transfer. `status` is 0 without a response. `problem` is null after a success, and
// is valid until starling_curl_end. `is_untrusted` says whether it is the server's certificate.
void *_Nullable starling_curl_next_finished(void *session, long *status, const char *_Nullable *_Nonnull problem, bool *is_untrusted);

#pragma clang assume_nonnull end
