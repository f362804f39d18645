#include "CTrustedSetup.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const uint8_t points[starling_trusted_setup_size] = {
#embed "trusted-setup"
};

const uint8_t *starling_trusted_setup(void) { return points; }
