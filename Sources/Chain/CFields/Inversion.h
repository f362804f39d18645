// Inverses by the division steps of Bernstein and Yang, "Fast constant-time gcd computation and modular inversion"
// (2019), in variable time: 62 steps at once on the lowest limbs give a matrix, which is then applied to whole numbers.

#ifndef STARLING_INVERSION_H
#define STARLING_INVERSION_H

#include "Rows.h"

typedef __int128 int128;

// 62 bits a limb, so that sums of two products fit; the last limb has the sign. 7 limbs have room for 381 bits.
#define MAX_PARTS 7
#define PART_BITS 62
#define PART_MASK (UINT64_MAX >> 2)

typedef struct {
    int64_t parts[MAX_PARTS];
} signed_number;

// 2^62 (f, g) after 62 steps = (uf + vg, qf + rg) before them.
typedef struct {
    int64_t u, v, q, r;
} steps_matrix;

// `delta` is the difference of the bounds for the lengths of g and f, as in the paper.
static inline int64_t take_steps(int64_t delta, uint64_t f, uint64_t g, steps_matrix *matrix) {
    uint64_t u = 1, v = 0, q = 0, r = 1;
    int left = PART_BITS;
    while (1) {
        int zeros = __builtin_ctzll(g | (UINT64_MAX << left));
        g >>= zeros;
        u <<= zeros;
        v <<= zeros;
        delta += zeros;
        left -= zeros;
        if (left == 0) {
            break;
        }
        if (delta > 0) {
            uint64_t old_f = f, old_u = u, old_v = v;
            f = g, g = -old_f;
            u = q, q = -old_u;
            v = r, r = -old_v;
            delta = -delta;
        }
        // Until delta is positive again, only multiples of f are added to g: the ones for the next 6 steps at once.
        int64_t run = 1 - delta;
        int bits = run > left ? left : (int)run;
        uint64_t mask = bits >= 6 ? 63 : (UINT64_MAX >> (64 - bits));
        uint64_t multiple = g * f * (f * f - 2) & mask;
        g += f * multiple;
        q += u * multiple;
        r += v * multiple;
    }
    *matrix = (steps_matrix){(int64_t)u, (int64_t)v, (int64_t)q, (int64_t)r};
    return delta;
}

ALWAYS_INLINE void apply_exactly(signed_number *f, signed_number *g, const steps_matrix *m, int count) {
    int128 sum_f = 0, sum_g = 0;
    for (int i = 0; i < count; i++) {
        int64_t x = f->parts[i], y = g->parts[i];
        sum_f += (int128)m->u * x + (int128)m->v * y;
        sum_g += (int128)m->q * x + (int128)m->r * y;
        if (i > 0) {
            f->parts[i - 1] = (int64_t)((uint64_t)sum_f & PART_MASK);
            g->parts[i - 1] = (int64_t)((uint64_t)sum_g & PART_MASK);
        }
        sum_f >>= PART_BITS;
        sum_g >>= PART_BITS;
    }
    f->parts[count - 1] = (int64_t)sum_f;
    g->parts[count - 1] = (int64_t)sum_g;
}

// As `apply_exactly`, modulo p: multiples of p make the sums divisible. From and to numbers between -2p and p.
ALWAYS_INLINE void apply_modulo(
    signed_number *d, signed_number *e, const steps_matrix *m, const signed_number *p, uint64_t negative_inverse,
    int count) {
    int64_t d_sign = d->parts[count - 1] >> 63, e_sign = e->parts[count - 1] >> 63;
    int64_t p_in_d = (m->u & d_sign) + (m->v & e_sign), p_in_e = (m->q & d_sign) + (m->r & e_sign);
    uint64_t low_d = (uint64_t)m->u * (uint64_t)d->parts[0] + (uint64_t)m->v * (uint64_t)e->parts[0];
    uint64_t low_e = (uint64_t)m->q * (uint64_t)d->parts[0] + (uint64_t)m->r * (uint64_t)e->parts[0];
    p_in_d -= (int64_t)(((uint64_t)p_in_d - negative_inverse * low_d) & PART_MASK);
    p_in_e -= (int64_t)(((uint64_t)p_in_e - negative_inverse * low_e) & PART_MASK);
    int128 sum_d = 0, sum_e = 0;
    for (int i = 0; i < count; i++) {
        int64_t x = d->parts[i], y = e->parts[i];
        sum_d += (int128)m->u * x + (int128)m->v * y + (int128)p_in_d * p->parts[i];
        sum_e += (int128)m->q * x + (int128)m->r * y + (int128)p_in_e * p->parts[i];
        if (i > 0) {
            d->parts[i - 1] = (int64_t)((uint64_t)sum_d & PART_MASK);
            e->parts[i - 1] = (int64_t)((uint64_t)sum_e & PART_MASK);
        }
        sum_d >>= PART_BITS;
        sum_e >>= PART_BITS;
    }
    d->parts[count - 1] = (int64_t)sum_d;
    e->parts[count - 1] = (int64_t)sum_e;
}

ALWAYS_INLINE signed_number to_parts(const uint64_t *limbs, int limb_count, int count) {
    signed_number number = {{0}};
    for (int i = 0; i < count; i++) {
        int bit = i * PART_BITS, limb = bit / 64, shift = bit % 64;
        uint64_t part = limb < limb_count ? limbs[limb] >> shift : 0;
        if (shift > 2 && limb + 1 < limb_count) {
            part |= limbs[limb + 1] << (64 - shift);
        }
        number.parts[i] = (int64_t)(part & PART_MASK);
    }
    return number;
}

// a + factor * b, with parts in range again.
ALWAYS_INLINE signed_number add_multiple(signed_number a, int64_t factor, const signed_number *b, int count) {
    int64_t carry = 0;
    for (int i = 0; i < count; i++) {
        int64_t sum = a.parts[i] + factor * b->parts[i] + carry;
        a.parts[i] = i + 1 < count ? (int64_t)((uint64_t)sum & PART_MASK) : sum;
        carry = sum >> PART_BITS;
    }
    return a;
}

// `number` becomes its inverse modulo the odd prime `modulus`, or stays zero.
ALWAYS_INLINE void invert_number(
    uint64_t *number, const uint64_t *modulus, uint64_t negative_inverse, int limb_count, int count) {
    const signed_number p = to_parts(modulus, limb_count, count), zero = {{0}};
    signed_number f = p, g = to_parts(number, limb_count, count), d = zero, e = {{1}};
    int64_t delta = 1;
    while (1) {
        int64_t any = 0;
        for (int i = 0; i < count; i++) {
            any |= g.parts[i];
        }
        if (any == 0) {
            break;
        }
        steps_matrix matrix;
        delta = take_steps(delta, (uint64_t)f.parts[0], (uint64_t)g.parts[0], &matrix);
        apply_modulo(&d, &e, &matrix, &p, negative_inverse, count);
        apply_exactly(&f, &g, &matrix, count);
    }
    // f is 1 or -1, and d is the inverse times f.
    if (d.parts[count - 1] < 0) {
        d = add_multiple(d, 1, &p, count);
    }
    if (f.parts[count - 1] < 0) {
        d = add_multiple(zero, -1, &d, count);
    }
    if (d.parts[count - 1] < 0) {
        d = add_multiple(d, 1, &p, count);
    }
    for (int i = 0; i < limb_count; i++) {
        int bit = i * 64, part = bit / PART_BITS, shift = bit % PART_BITS;
        uint64_t limb = (uint64_t)d.parts[part] >> shift;
        number[i] = limb | (uint64_t)d.parts[part + 1] << (PART_BITS - shift);
    }
}

#endif
