// A field, declared for each FIELD of CFields.h that includes this. What calls would cost more than they do is inline.

#define STARLING_JOIN(a, b) a##_##b
#define STARLING_NAME(field, name) STARLING_JOIN(field, name)
#define NAME(name) STARLING_NAME(FIELD, name)

typedef struct {
    uint64_t limbs[LIMBS];
} FIELD;

static const FIELD NAME(modulus) = {MODULUS};

void NAME(multiply_to)(FIELD *_Nonnull result, const FIELD *_Nonnull a, const FIELD *_Nonnull b);

// The inverse; zero for zero.
FIELD NAME(invert)(FIELD a);

// From a number below the modulus, and back.
FIELD NAME(from_number)(FIELD number);
FIELD NAME(to_number)(FIELD a);

// The same with 8 LIMBS bytes, the highest first. `read` returns false if the number isn't below the modulus.
bool NAME(read)(FIELD *_Nonnull result, const uint8_t *_Nonnull bytes);
void NAME(write)(FIELD a, uint8_t *_Nonnull bytes);

static inline FIELD NAME(multiply)(FIELD a, FIELD b) {
    FIELD result;
    NAME(multiply_to)(&result, &a, &b);
    return result;
}

// `a` less the modulus, if it isn't below it.
static inline FIELD NAME(reduce_once)(FIELD a) {
    FIELD less;
    unsigned long long borrow = 0;
    for (int i = 0; i < LIMBS; i++) {
        less.limbs[i] = __builtin_subcll(a.limbs[i], NAME(modulus).limbs[i], borrow, &borrow);
    }
    for (int i = 0; i < LIMBS; i++) {
        less.limbs[i] = borrow ? a.limbs[i] : less.limbs[i];
    }
    return less;
}

// Twice the modulus fits into the limbs.
static inline FIELD NAME(add)(FIELD a, FIELD b) {
    unsigned long long carry = 0;
    for (int i = 0; i < LIMBS; i++) {
        a.limbs[i] = __builtin_addcll(a.limbs[i], b.limbs[i], carry, &carry);
    }
    return NAME(reduce_once)(a);
}

static inline FIELD NAME(subtract)(FIELD a, FIELD b) {
    unsigned long long borrow = 0, carry = 0;
    for (int i = 0; i < LIMBS; i++) {
        a.limbs[i] = __builtin_subcll(a.limbs[i], b.limbs[i], borrow, &borrow);
    }
    uint64_t mask = -(uint64_t)borrow;
    for (int i = 0; i < LIMBS; i++) {
        a.limbs[i] = __builtin_addcll(a.limbs[i], NAME(modulus).limbs[i] & mask, carry, &carry);
    }
    return a;
}

static inline bool NAME(is_equal)(FIELD a, FIELD b) {
    uint64_t difference = 0;
    for (int i = 0; i < LIMBS; i++) {
        difference |= a.limbs[i] ^ b.limbs[i];
    }
    return difference == 0;
}

#ifdef XI

typedef struct {
    FIELD c0, c1;
} NAME(pair);

static inline NAME(pair) NAME(pair_add)(NAME(pair) a, NAME(pair) b) {
    return (NAME(pair)){NAME(add)(a.c0, b.c0), NAME(add)(a.c1, b.c1)};
}

static inline NAME(pair) NAME(pair_subtract)(NAME(pair) a, NAME(pair) b) {
    return (NAME(pair)){NAME(subtract)(a.c0, b.c0), NAME(subtract)(a.c1, b.c1)};
}

void NAME(pair_multiply_to)(NAME(pair) *_Nonnull result, const NAME(pair) *_Nonnull a, const NAME(pair) *_Nonnull b);
// a0 b0 + a1 b1 + a2 b2.
void NAME(pair_add_products_to)(
    NAME(pair) *_Nonnull result, const NAME(pair) *_Nonnull a0, const NAME(pair) *_Nonnull b0,
    const NAME(pair) *_Nonnull a1, const NAME(pair) *_Nonnull b1, const NAME(pair) *_Nonnull a2,
    const NAME(pair) *_Nonnull b2);
void NAME(pair_square_to)(NAME(pair) *_Nonnull result, const NAME(pair) *_Nonnull a);
void NAME(pair_times_xi_to)(NAME(pair) *_Nonnull result, const NAME(pair) *_Nonnull a);

// By value, for Swift: what remains of them are the calls above.
static inline NAME(pair) NAME(pair_multiply)(NAME(pair) a, NAME(pair) b) {
    NAME(pair) result;
    NAME(pair_multiply_to)(&result, &a, &b);
    return result;
}

static inline NAME(pair) NAME(pair_add_products)(
    NAME(pair) a0, NAME(pair) b0, NAME(pair) a1, NAME(pair) b1, NAME(pair) a2, NAME(pair) b2) {
    NAME(pair) result;
    NAME(pair_add_products_to)(&result, &a0, &b0, &a1, &b1, &a2, &b2);
    return result;
}

static inline NAME(pair) NAME(pair_square)(NAME(pair) a) {
    NAME(pair) result;
    NAME(pair_square_to)(&result, &a);
    return result;
}

static inline NAME(pair) NAME(pair_times_xi)(NAME(pair) a) {
    NAME(pair) result;
    NAME(pair_times_xi_to)(&result, &a);
    return result;
}

#undef XI

#endif

#undef NAME
#undef FIELD
#undef LIMBS
#undef MODULUS
