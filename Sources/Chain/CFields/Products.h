// The products of a field, defined for each FIELD of Fields.c that includes this.

#define NAME(name) STARLING_NAME(FIELD, name)

// One step of the reduction: t = (t + mp) / 2^64. The limbs move from the top down, because compilers make a call of
// memmove of the other order, which costs a third of the speed.
#define CLEAR_LOWEST(add_row)                                                                                          \
    add_row(t, NAME(modulus).limbs, t[0] * NEGATIVE_INVERSE);                                                          \
    for (uint64_t j = LIMBS + 1, above = 0; j-- > 0;) {                                                                \
        uint64_t limb = t[j];                                                                                          \
        t[j] = above;                                                                                                  \
        above = limb;                                                                                                  \
    }

#define MULTIPLY(add_row)                                                                                              \
    _Pragma("clang loop unroll(full)") for (int i = 0; i < LIMBS; i++) {                                               \
        add_row(t, b->limbs, a->limbs[i]);                                                                             \
        CLEAR_LOWEST(add_row)                                                                                          \
    }

static inline FIELD NAME(lowest)(const uint64_t *t) {
    FIELD sum;
    for (int i = 0; i < LIMBS; i++) {
        sum.limbs[i] = t[i];
    }
    return NAME(reduce_once)(sum);
}

void NAME(multiply_to)(FIELD *result, const FIELD *a, const FIELD *b) {
    uint64_t t[LIMBS + 1] = {0};
#if defined(__x86_64__)
    if (__builtin_expect(has_adx, 1)) {
        MULTIPLY(WIDE(add_row_adx, LIMBS))
        *result = NAME(lowest)(t);
        return;
    }
#endif
    MULTIPLY(WIDE(add_row_portable, LIMBS))
    *result = NAME(lowest)(t);
}

static const FIELD NAME(r_squared) = {R_SQUARED};

FIELD NAME(from_number)(FIELD number) { return NAME(multiply)(number, NAME(r_squared)); }

FIELD NAME(to_number)(FIELD a) { return NAME(multiply)(a, (FIELD){{1}}); }

bool NAME(read)(FIELD *result, const uint8_t *bytes) {
    FIELD number = {{0}};
    for (int i = 0; i < 8 * LIMBS; i++) {
        uint64_t *limb = &number.limbs[LIMBS - 1 - i / 8];
        *limb = *limb << 8 | bytes[i];
    }
    if (NAME(is_equal)(number, NAME(reduce_once)(number))) {
        *result = NAME(from_number)(number);
        return true;
    }
    return false;
}

void NAME(write)(FIELD a, uint8_t *bytes) {
    FIELD number = NAME(to_number)(a);
    for (int i = 0; i < 8 * LIMBS; i++) {
        bytes[i] = (uint8_t)(number.limbs[LIMBS - 1 - i / 8] >> (56 - i % 8 * 8));
    }
}

FIELD NAME(invert)(FIELD a) {
    // 1 / aR, which two conversions make R / a.
    invert_number(a.limbs, NAME(modulus).limbs, NEGATIVE_INVERSE, LIMBS, PARTS);
    return NAME(from_number)(NAME(from_number)(a));
}
