// The points of Ethereum's trusted setup for KZG proofs; README.md says where they are from.

#ifndef STARLING_CTRUSTEDSETUP_H
#define STARLING_CTRUSTEDSETUP_H

#include <stddef.h>
#include <stdint.h>

// 4,096 points of G1, 48 bytes each: the powers of τ from 0 on. Then two points of G2, 96 bytes each: τ and τ^64.
enum { starling_trusted_setup_size = 4096 * 48 + 2 * 96 };

const uint8_t *_Nonnull starling_trusted_setup(void);

#endif
