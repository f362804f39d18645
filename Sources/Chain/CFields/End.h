// Forgets the FIELD, for the next one.

#undef NAME
#undef CLEAR_LOWEST
#undef MULTIPLY
#undef FIELD
#undef LIMBS
#undef PARTS
#undef NEGATIVE_INVERSE
#undef R_SQUARED
