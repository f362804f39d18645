// t += xb, the row of which long multiplication consists. `t` has a limb more than `b`, and room for the sum.

#ifndef STARLING_ROWS_H
#define STARLING_ROWS_H

#include <stdint.h>

#define ALWAYS_INLINE static inline __attribute__((always_inline))

typedef unsigned __int128 uint128;

#define ROW_PORTABLE(limbs)                                                                                            \
    ALWAYS_INLINE void add_row_portable##limbs(uint64_t *t, const uint64_t *b, uint64_t x) {                           \
        uint64_t carry = 0;                                                                                            \
        for (int i = 0; i < limbs; i++) {                                                                              \
            uint128 sum = (uint128)x * b[i] + t[i] + carry;                                                            \
            t[i] = (uint64_t)sum;                                                                                      \
            carry = sum >> 64;                                                                                         \
        }                                                                                                              \
        t[limbs] += carry;                                                                                             \
    }
ROW_PORTABLE(4)
ROW_PORTABLE(6)

#if defined(__x86_64__)

// Two chains of carries at once: low halves of the products through CF, high halves through OF. Compilers write no such
// code, and assemblers know the instructions whatever the compiler's target is.
#define STEP(i, next)                                                                                                  \
    "mulxq 8*" #i "(%[b]), %[low], %[high]\n"                                                                          \
    "adcxq %[low], %[t" #i "]\n"                                                                                       \
    "adoxq %[high], %[t" #next "]\n"
#define LAST_CARRY(last) "adcxq %[zero], %[t" #last "]\n"

ALWAYS_INLINE void add_row_adx4(uint64_t *t, const uint64_t *b, uint64_t x) {
    uint64_t low, high;
    __asm__("xorl %k[low], %k[low]\n" STEP(0, 1) STEP(1, 2) STEP(2, 3) STEP(3, 4) LAST_CARRY(4)
            : [t0] "+&r"(t[0]), [t1] "+&r"(t[1]), [t2] "+&r"(t[2]), [t3] "+&r"(t[3]), [t4] "+&r"(t[4]),
              [low] "=&r"(low), [high] "=&r"(high)
            : [b] "r"(b), "d"(x), [zero] "r"((uint64_t)0), "m"(*(const uint64_t(*)[4])b)
            : "cc");
}

ALWAYS_INLINE void add_row_adx6(uint64_t *t, const uint64_t *b, uint64_t x) {
    uint64_t low, high;
    __asm__("xorl %k[low], %k[low]\n" STEP(0, 1) STEP(1, 2) STEP(2, 3) STEP(3, 4) STEP(4, 5) STEP(5, 6) LAST_CARRY(6)
            : [t0] "+&r"(t[0]), [t1] "+&r"(t[1]), [t2] "+&r"(t[2]), [t3] "+&r"(t[3]), [t4] "+&r"(t[4]),
              [t5] "+&r"(t[5]), [t6] "+&r"(t[6]), [low] "=&r"(low), [high] "=&r"(high)
            : [b] "r"(b), "d"(x), [zero] "r"((uint64_t)0), "m"(*(const uint64_t(*)[6])b)
            : "cc");
}

#undef STEP
#undef LAST_CARRY
#endif

#endif
