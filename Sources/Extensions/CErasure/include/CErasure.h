// Matrix arithmetic over GF(256) with the polynomial 0x11d, the field of ISA-L. Matrices are stored row by row.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Whether ISA-L (libisal.so.2) is installed. The first call loads it.
bool erasure_has_isal(void);

/// The multiplicative inverse of a nonzero element.
uint8_t erasure_reciprocal(uint8_t element);

/// Multiplies `matrix` (rows x columns, each at most 255) by `input` (columns x length) into `output` (rows x length).
/// Uses ISA-L if `accelerated` is set and the library is installed.
void erasure_multiply(
    const uint8_t *matrix, int rows, int columns, const uint8_t *input, int length, uint8_t *output, bool accelerated);

/// Writes the inverse of `matrix` (size x size) to `inverse`, and overwrites `matrix`. Returns false if it is singular.
bool erasure_invert(uint8_t *matrix, int size, uint8_t *inverse);
