#pragma once

struct addrinfo;

typedef int (*host_lookup)(const char *_Nullable, const char *_Nullable, const struct addrinfo *_Nullable, struct addrinfo *_Nullable *_Nonnull);

/// Redirects every `getaddrinfo` call in the process to `lookup`, which has a time limit. Call it before starting threads.
///
/// libcurl and SwiftNIO call that function themselves. libcurl abandons the thread of a lookup that doesn't end, and has no option for
/// another resolver, so the executable overrides the symbol. Until this call, the override changes nothing.
void host_lookups_redirect(host_lookup _Nonnull lookup);
