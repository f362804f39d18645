// Turns a failed assertion of libngtcp2 into the end of one connection.
//
// Debian builds the library with assertions, and peers can reach some: in 0.12.1, a repeated NEW_CONNECTION_ID frame aborts
// the process. The library has no hook for them, so its imports of `abort` and `__assert_fail` are redirected to functions
// that jump back to the caller. That is sound because it has no locks or global state, and the connection is then only freed.
// A handler for SIGABRT was rejected: it would also catch the allocator's reports of corruption, and belongs to the program.

#define _GNU_SOURCE
#include "Internal.h"

#ifdef QUIC_IS_BUILT

#include <link.h>
#include <setjmp.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

static _Thread_local jmp_buf *recovery;

static void library_aborted(void) {
    if (recovery) _longjmp(*recovery, 1);
    abort();
}

static void assertion_failed(const char *condition, const char *file, unsigned line, const char *function) {
    if (!recovery) fprintf(stderr, "%s:%u: %s: assertion failed: %s\n", file, line, function, condition);
    library_aborted();
}

void quic_guarded(void (*body)(quic_call *), quic_call *call) {
    jmp_buf target, *outer = recovery;
    if (_setjmp(target) == 0) {
        recovery = &target;
        body(call);
    } else {
        call->connection->status.phase = QUIC_PHASE_FAILED;
    }
    recovery = outer;
}

// MARK: Redirection

static const Elf64_Phdr *find_segment(const struct dl_phdr_info *library, uint32_t type, uintptr_t address) {
    for (const Elf64_Phdr *segment = library->dlpi_phdr; segment < library->dlpi_phdr + library->dlpi_phnum; segment++) {
        bool contains = address - (library->dlpi_addr + segment->p_vaddr) < segment->p_memsz;
        if (segment->p_type == type && (address == 0 || contains)) return segment;
    }
    return NULL;
}

static uintptr_t dynamic_value(const struct dl_phdr_info *library, int64_t tag) {
    const Elf64_Dyn *entry = (const Elf64_Dyn *)(library->dlpi_addr + find_segment(library, PT_DYNAMIC, 0)->p_vaddr);
    while (entry->d_tag != DT_NULL && entry->d_tag != tag) entry++;
    return entry->d_tag == tag ? entry->d_un.d_val : 0;
}

// glibc relocates these addresses, and musl doesn't.
static const void *dynamic_table(const struct dl_phdr_info *library, int64_t tag) {
    uintptr_t address = dynamic_value(library, tag);
    return (const void *)(address < library->dlpi_addr ? library->dlpi_addr + address : address);
}

static bool replace_import(const struct dl_phdr_info *library, uintptr_t slot, void *function) {
    uintptr_t size = (uintptr_t)sysconf(_SC_PAGESIZE), page = slot & ~(size - 1);
    if (mprotect((void *)page, size, PROT_READ | PROT_WRITE) != 0) return false;
    *(void **)slot = function;
    // The loader protects only the pages that end inside this segment.
    return !find_segment(library, PT_GNU_RELRO, page + size - 1) || mprotect((void *)page, size, PROT_READ) == 0;
}

static bool redirect_table(const struct dl_phdr_info *library, int64_t table_tag, int64_t size_tag) {
    const Elf64_Sym *symbols = dynamic_table(library, DT_SYMTAB);
    const char *names = dynamic_table(library, DT_STRTAB);
    const Elf64_Rela *table = dynamic_table(library, table_tag);
    for (size_t index = 0; index < dynamic_value(library, size_tag) / sizeof *table; index++) {
        const char *name = names + symbols[ELF64_R_SYM(table[index].r_info)].st_name;
        void *function = strcmp(name, "abort") == 0 ? (void *)library_aborted
            : strcmp(name, "__assert_fail") == 0    ? (void *)assertion_failed
                                                    : NULL;
        if (function && !replace_import(library, library->dlpi_addr + table[index].r_offset, function)) return false;
    }
    return true;
}

// Returns 0 to continue with the next library, 1 after success, or -1.
static int redirect_library(struct dl_phdr_info *library, size_t size, void *function) {
    if (!find_segment(library, PT_LOAD, (uintptr_t)function)) return 0;
    return redirect_table(library, DT_JMPREL, DT_PLTRELSZ) && redirect_table(library, DT_RELA, DT_RELASZ) ? 1 : -1;
}

bool quic_redirect_assertions(void *function) { return dl_iterate_phdr(redirect_library, function) == 1; }

#endif
