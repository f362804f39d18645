// The quadratic extension of a field, defined for those that towers start from. Their moduli are below R / 4, so a sum of two
// products needs one reduction.

#define MULTIPLY_BOTH(add_row)                                                                                         \
    _Pragma("clang loop unroll(full)") for (int i = 0; i < LIMBS; i++) {                                               \
        add_row(t, b->limbs, a->limbs[i]);                                                                             \
        add_row(t, d->limbs, c->limbs[i]);                                                                             \
        CLEAR_LOWEST(add_row)                                                                                          \
    }

static void NAME(multiply_both)(FIELD *result, const FIELD *a, const FIELD *b, const FIELD *c, const FIELD *d) {
    uint64_t t[LIMBS + 1] = {0};
#if defined(__x86_64__)
    if (__builtin_expect(has_adx, 1)) {
        MULTIPLY_BOTH(WIDE(add_row_adx, LIMBS))
        *result = NAME(lowest)(t);
        return;
    }
#endif
    MULTIPLY_BOTH(WIDE(add_row_portable, LIMBS))
    *result = NAME(lowest)(t);
}

// Whether `count` times the modulus doesn't fit into its limbs.
#define IS_ABOVE(count) ((count) * ((NAME(modulus).limbs[LIMBS - 1] >> 32) + 1) >> 32 != 0)

// Six rows and the one that clears the lowest limb may add up to more than fits into `t`. Then the highest limb has become
// smaller by adding to it.
#define MULTIPLY_SIX(add_row)                                                                                          \
    _Pragma("clang loop unroll(full)") for (int i = 0; i < LIMBS; i++) {                                               \
        uint64_t above = 0, top;                                                                                       \
        _Pragma("clang loop unroll(full)") for (int j = 0; j < 6; j++) {                                               \
            top = t[LIMBS];                                                                                            \
            add_row(t, a[j]->limbs, b[j]->limbs[i]);                                                                   \
            above += IS_ABOVE(j + 1) && t[LIMBS] < top;                                                                \
        }                                                                                                              \
        top = t[LIMBS];                                                                                                \
        CLEAR_LOWEST(add_row)                                                                                          \
        t[LIMBS] = above + (IS_ABOVE(7) && t[LIMBS - 1] < top);                                                        \
    }

// The sum of six products. It is below the modulus p times 1 + 6 p / R, which can be more than 2 p.
static void NAME(add_products)(FIELD *result, const FIELD *const *a, const FIELD *const *b) {
    uint64_t t[LIMBS + 1] = {0};
#if defined(__x86_64__)
    if (__builtin_expect(has_adx, 1)) {
        MULTIPLY_SIX(WIDE(add_row_adx, LIMBS))
        *result = IS_ABOVE(6) ? NAME(reduce_once)(NAME(lowest)(t)) : NAME(lowest)(t);
        return;
    }
#endif
    MULTIPLY_SIX(WIDE(add_row_portable, LIMBS))
    *result = IS_ABOVE(6) ? NAME(reduce_once)(NAME(lowest)(t)) : NAME(lowest)(t);
}

// Factors of products may be twice as large as reduced elements, because their moduli leave two bits free.
static inline FIELD NAME(add_unreduced)(FIELD a, FIELD b) {
    unsigned long long carry = 0;
    for (int i = 0; i < LIMBS; i++) {
        a.limbs[i] = __builtin_addcll(a.limbs[i], b.limbs[i], carry, &carry);
    }
    return a;
}

// a + p - b.
static inline FIELD NAME(subtract_unreduced)(FIELD a, FIELD b) {
    unsigned long long borrow = 0;
    for (int i = 0; i < LIMBS; i++) {
        b.limbs[i] = __builtin_subcll(NAME(modulus).limbs[i], b.limbs[i], borrow, &borrow);
    }
    return NAME(add_unreduced)(a, b);
}

static inline FIELD NAME(negative)(FIELD a) { return NAME(subtract_unreduced)((FIELD){{0}}, a); }

void NAME(pair_multiply_to)(NAME(pair) *result, const NAME(pair) *a, const NAME(pair) *b) {
    FIELD negative = NAME(negative)(b->c1), c0;
    NAME(multiply_both)(&c0, &a->c0, &b->c0, &a->c1, &negative);
    NAME(multiply_both)(&result->c1, &a->c0, &b->c1, &a->c1, &b->c0);
    result->c0 = c0;
}

void NAME(pair_add_products_to)(
    NAME(pair) *result, const NAME(pair) *a0, const NAME(pair) *b0, const NAME(pair) *a1, const NAME(pair) *b1,
    const NAME(pair) *a2, const NAME(pair) *b2) {
    const FIELD n0 = NAME(negative)(b0->c1), n1 = NAME(negative)(b1->c1), n2 = NAME(negative)(b2->c1);
    const FIELD *a[] = {&a0->c0, &a0->c1, &a1->c0, &a1->c1, &a2->c0, &a2->c1};
    FIELD c0;
    NAME(add_products)(&c0, a, (const FIELD *[]){&b0->c0, &n0, &b1->c0, &n1, &b2->c0, &n2});
    NAME(add_products)(&result->c1, a, (const FIELD *[]){&b0->c1, &b0->c0, &b1->c1, &b1->c0, &b2->c1, &b2->c0});
    result->c0 = c0;
}

void NAME(pair_square_to)(NAME(pair) *result, const NAME(pair) *a) {
    FIELD sum = NAME(add_unreduced)(a->c0, a->c1), difference = NAME(subtract_unreduced)(a->c0, a->c1);
    FIELD twice = NAME(add_unreduced)(a->c0, a->c0);
    NAME(multiply_to)(&result->c1, &twice, &a->c1);
    NAME(multiply_to)(&result->c0, &sum, &difference);
}

// A small multiple of `a`, with its highest limb apart.
static inline FIELD NAME(multiple)(FIELD a, uint64_t factor, uint64_t *highest) {
    uint64_t carry = 0;
    for (int i = 0; i < LIMBS; i++) {
        uint128 product = (uint128)a.limbs[i] * factor + carry;
        a.limbs[i] = (uint64_t)product;
        carry = product >> 64;
    }
    *highest = carry;
    return a;
}

// XI a + b, for XI below 10 and `b` up to the modulus.
static inline FIELD NAME(add_xi_times)(FIELD a, FIELD b) {
    if (XI == 1) {
        return NAME(add)(a, b);
    }
    uint64_t highest, unused;
    FIELD sum = NAME(multiple)(a, XI, &highest);
    unsigned long long carry = 0, borrow = 0;
    for (int i = 0; i < LIMBS; i++) {
        sum.limbs[i] = __builtin_addcll(sum.limbs[i], b.limbs[i], carry, &carry);
    }
    // The quotient by the modulus, or one less: from the highest 32 bits of the modulus and those above the same place.
    uint64_t top = (highest + carry) << 32 | sum.limbs[LIMBS - 1] >> 32;
    FIELD multiple = NAME(multiple)(NAME(modulus), top / ((NAME(modulus).limbs[LIMBS - 1] >> 32) + 1), &unused);
    for (int i = 0; i < LIMBS; i++) {
        sum.limbs[i] = __builtin_subcll(sum.limbs[i], multiple.limbs[i], borrow, &borrow);
    }
    return NAME(reduce_once)(sum);
}

void NAME(pair_times_xi_to)(NAME(pair) *result, const NAME(pair) *a) {
    FIELD c0 = NAME(add_xi_times)(a->c0, NAME(negative)(a->c1));
    result->c1 = NAME(add_xi_times)(a->c1, a->c0);
    result->c0 = c0;
}

#undef XI
#undef MULTIPLY_BOTH
#undef MULTIPLY_SIX
#undef IS_ABOVE
