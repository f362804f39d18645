// The C library's text forms of IP addresses and dates. Sans-IO modules import these instead of the whole library, which also has
// sockets and clocks.
#pragma once

#include <stddef.h>
#include <stdint.h>

/// Parses an IPv4 or IPv6 address. Returns the number of bytes written: 4, 16, or 0 for any other text.
size_t text_parse_ip(const char *text, uint8_t bytes[16]);

/// Writes an address of 4 or 16 bytes as text, which needs a capacity of 46. Returns the length.
size_t text_format_ip(const uint8_t *bytes, size_t count, uint8_t *text, size_t capacity);

/// Writes a Unix time in UTC with a format of `strftime`, in the C locale. Returns the length, or 0 on overflow.
size_t text_format_time(int64_t seconds, const char *format, uint8_t *text, size_t capacity);
