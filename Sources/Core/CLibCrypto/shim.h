#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/kdf.h>
#include <openssl/obj_mac.h>
#include <openssl/rand.h>
#include <openssl/ripemd.h>
#include <openssl/sha.h>

// Hashes without a provider and without a context on the heap, which are faster. OpenSSL calls them deprecated, but its default
// provider has RIPEMD-160 from 3.0.7 on only.
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wdeprecated-declarations"

static inline void starling_ripemd160(const unsigned char *bytes, size_t count, unsigned char *digest) {
    RIPEMD160(bytes, count, digest);
}

static inline void starling_sha256_init(SHA256_CTX *context) { SHA256_Init(context); }

static inline void starling_sha256_update(SHA256_CTX *context, const void *bytes, size_t count) {
    SHA256_Update(context, bytes, count);
}

static inline void starling_sha256_final(SHA256_CTX *context, unsigned char *digest) { SHA256_Final(digest, context); }

#pragma clang diagnostic pop
