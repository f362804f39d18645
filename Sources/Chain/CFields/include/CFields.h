// The prime fields of the curves bn254 and BLS12-381. In C because no installed library has both, because of carries,
// which Swift has no word for, and because C can pick the instruction set at run time.
//
// An element is a number below the modulus p in Montgomery form: a is held as aR mod p with R = 2^(64 LIMBS), the lowest
// limb first. A pair is an element c0 + c1 u of the quadratic extension with u² = -1; ξ is XI + u there.
//
// Nothing here is secret: the time of inversions depends on their input.

#ifndef STARLING_CFIELDS_H
#define STARLING_CFIELDS_H

#include <stdbool.h>
#include <stdint.h>

// The field of bn254's coordinates (EIP-196).
#define FIELD starling_bn254
#define LIMBS 4
#define MODULUS {0x3c208c16d87cfd47, 0x97816a916871ca8d, 0xb85045b68181585d, 0x30644e72e131a029}
#define XI 9
#include "Field.h"

// The field of BLS12-381's coordinates (EIP-2537).
#define FIELD starling_bls12381
#define LIMBS 6
#define MODULUS                                                                                                        \
    {0xb9feffffffffaaab, 0x1eabfffeb153ffff, 0x6730d2a0f6b0f624,                                                       \
     0x64774b84f38512bf, 0x4b1ba7b6434bacd7, 0x1a0111ea397fe69a}
#define XI 1
#include "Field.h"

// Numbers modulo the order of BLS12-381's groups.
#define FIELD starling_bls12381_scalar
#define LIMBS 4
#define MODULUS {0xffffffff00000001, 0x53bda402fffe5bfe, 0x3339d80809a1d805, 0x73eda753299d7d48}
#include "Field.h"

// Whether products use the carry chains of ADX; `allowed` false makes them portable, for tests that compare both.
bool starling_fields_use_adx(bool allowed);

#endif
