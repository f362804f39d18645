#include "CErasure.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

static pthread_once_t once = PTHREAD_ONCE_INIT;
static uint8_t products[256][256], reciprocals[256];
static void (*isal_init_tables)(int columns, int rows, const uint8_t *matrix, uint8_t *tables);
static void (*isal_encode)(int length, int columns, int rows, uint8_t *tables, const uint8_t **input, uint8_t **output);

static void initialize(void) {
    for (int a = 1; a < 256; a++) {
        for (int b = 1; b < 256; b++) {
            // a * b = 2 * (a * (b >> 1)) + a * (b & 1)
            int half = products[a][b >> 1];
            products[a][b] = (uint8_t)((half << 1) ^ (half & 0x80 ? 0x11d : 0) ^ (b & 1 ? a : 0));
            if (products[a][b] == 1) reciprocals[a] = (uint8_t)b;
        }
    }
    void *library = dlopen("libisal.so.2", RTLD_NOW);
    if (!library) return;
    isal_init_tables = dlsym(library, "ec_init_tables");
    isal_encode = dlsym(library, "ec_encode_data");
}

bool erasure_has_isal(void) {
    pthread_once(&once, initialize);
    return isal_init_tables && isal_encode;
}

uint8_t erasure_reciprocal(uint8_t element) {
    pthread_once(&once, initialize);
    return reciprocals[element];
}

/// target += factor * source
static void add_multiple(uint8_t *restrict target, const uint8_t *restrict source, uint8_t factor, int length) {
    if (factor == 0) return;
    const uint8_t *table = products[factor];
    for (int index = 0; index < length; index++) target[index] ^= table[source[index]];
}

void erasure_multiply(
    const uint8_t *matrix, int rows, int columns, const uint8_t *input, int length, uint8_t *output, bool accelerated) {
    if (rows == 0 || length == 0) return;
    // ISA-L expands each coefficient to a table of 32 bytes.
    uint8_t *tables = erasure_has_isal() && accelerated ? malloc((size_t)32 * rows * columns) : NULL;
    if (tables) {
        const uint8_t *sources[255];
        uint8_t *targets[255];
        for (int column = 0; column < columns; column++) sources[column] = input + (size_t)column * length;
        for (int row = 0; row < rows; row++) targets[row] = output + (size_t)row * length;
        isal_init_tables(columns, rows, matrix, tables);
        isal_encode(length, columns, rows, tables, sources, targets);
        free(tables);
        return;
    }
    memset(output, 0, (size_t)rows * length);
    for (int row = 0; row < rows; row++) {
        for (int column = 0; column < columns; column++) {
            add_multiple(
                output + (size_t)row * length, input + (size_t)column * length, matrix[row * columns + column], length);
        }
    }
}

// Gauss-Jordan elimination.
bool erasure_invert(uint8_t *matrix, int size, uint8_t *inverse) {
    pthread_once(&once, initialize);
    memset(inverse, 0, (size_t)size * size);
    for (int row = 0; row < size; row++) inverse[row * size + row] = 1;
    for (int pivot = 0; pivot < size; pivot++) {
        uint8_t *left = matrix + pivot * size, *right = inverse + pivot * size;
        // Adding a later row fills a zero pivot as well as swapping would.
        for (int row = pivot + 1; left[pivot] == 0; row++) {
            if (row == size) return false;
            add_multiple(left, matrix + row * size, 1, size);
            add_multiple(right, inverse + row * size, 1, size);
        }
        const uint8_t *scale = products[reciprocals[left[pivot]]];
        for (int column = 0; column < size; column++) {
            left[column] = scale[left[column]];
            right[column] = scale[right[column]];
        }
        for (int row = 0; row < size; row++) {
            if (row == pivot) continue;
            uint8_t factor = matrix[row * size + pivot];
            add_multiple(matrix + row * size, left, factor, size);
            add_multiple(inverse + row * size, right, factor, size);
        }
    }
    return true;
}
