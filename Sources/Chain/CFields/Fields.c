// Products by Montgomery's method: after each row of the long multiplication, a multiple of the modulus clears the lowest
// limb, which then drops out. All moduli leave the highest bit free, so no sum needs more than a limb above theirs.

#include "CFields.h"
#include "Inversion.h"
#include "Rows.h"

#if defined(__x86_64__)
// False until the constructor has run, which is before main: from then on only read, but for tests.
static bool has_adx = false;

bool starling_fields_use_adx(bool allowed) {
    __builtin_cpu_init();
    has_adx = allowed && __builtin_cpu_supports("adx") && __builtin_cpu_supports("bmi2");
    return has_adx;
}

__attribute__((constructor)) static void choose_rows(void) { starling_fields_use_adx(true); }
#else
bool starling_fields_use_adx(bool allowed) { return false; }
#endif

#define JOIN(a, b) a##b
#define WIDE(name, limbs) JOIN(name, limbs)

#define FIELD starling_bn254
#define LIMBS 4
#define PARTS 5
#define NEGATIVE_INVERSE 0x87d20782e4866389
#define R_SQUARED {0xf32cfc5b538afa89, 0xb5e71911d44501fb, 0x47ab1eff0a417ff6, 0x06d89f71cab8351f}
#define XI 9
#include "Products.h"
#include "Pairs.h"
#include "End.h"

#define FIELD starling_bls12381
#define LIMBS 6
#define PARTS 7
#define NEGATIVE_INVERSE 0x89f3fffcfffcfffd
#define R_SQUARED                                                                                                      \
    {0xf4df1f341c341746, 0x0a76e6a609d104f1, 0x8de5476c4c95b6d5,                                                       \
     0x67eb88a9939d83c0, 0x9a793e85b519952d, 0x11988fe592cae3aa}
#define XI 1
#include "Products.h"
#include "Pairs.h"
#include "End.h"

#define FIELD starling_bls12381_scalar
#define LIMBS 4
#define PARTS 5
#define NEGATIVE_INVERSE 0xfffffffeffffffff
#define R_SQUARED {0xc999e990f3f29c6d, 0x2b6cedcb87925c23, 0x05d314967254398f, 0x0748d9d99f59ff11}
#include "Products.h"
#include "End.h"
