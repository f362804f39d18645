#include "CText.h"

#include <arpa/inet.h>
#include <locale.h>
#include <string.h>
#include <time.h>

size_t text_parse_ip(const char *text, uint8_t bytes[16]) {
    return inet_pton(AF_INET, text, bytes) == 1 ? 4 : inet_pton(AF_INET6, text, bytes) == 1 ? 16 : 0;
}

size_t text_format_ip(const uint8_t *bytes, size_t count, uint8_t *text, size_t capacity) {
    return inet_ntop(count == 4 ? AF_INET : AF_INET6, bytes, (char *)text, capacity) ? strlen((char *)text) : 0;
}

size_t text_format_time(int64_t seconds, const char *format, uint8_t *text, size_t capacity) {
    time_t time = seconds;
    struct tm fields;
    locale_t locale = gmtime_r(&time, &fields) ? newlocale(LC_ALL_MASK, "C", NULL) : NULL;
    if (!locale) return 0;
    size_t length = strftime_l((char *)text, capacity, format, &fields, locale);
    freelocale(locale);
    return length;
}
