// HTTP downloads through libcurl, which is loaded at run time, so that a node that downloads nothing doesn't need it.
#include <stdbool.h>
#include <stddef.h>

#define CURL_MESSAGE_LENGTH 256

// Receives the next bytes of the response body. It is also called with no bytes, at least once a second. Returning false
// aborts the request.
typedef bool (*starling_curl_receiver)(void *_Nonnull context, const void *_Nullable bytes, size_t count);

// Loads the library, and returns whether that succeeded. Call it once, before the other functions.
bool starling_curl_load(void);

// A session keeps its connections open between requests. Only one thread may use it at a time.
void *_Nullable starling_curl_session_new(void);
void starling_curl_session_free(void *_Nonnull session);

// Performs a GET request, and returns whether it succeeded. `range` is "FIRST-LAST". `status` is 0 without a response.
bool starling_curl_get(
    void *_Nonnull session, const char *_Nonnull url, const char *_Nullable range, starling_curl_receiver _Nonnull receiver,
    void *_Nonnull context, long *_Nonnull status, char message[_Nonnull CURL_MESSAGE_LENGTH]);
