#define _GNU_SOURCE
#include <dlfcn.h>
#include <link.h>
#include <stdio.h>
#include "pair.h"
/* Counts the words of the program's writable data that hold the address of a function of libc. */
static int scan(struct dl_phdr_info *program, size_t size, void *function)
{
    void **start = 0, **end = 0;
    for (const ElfW(Phdr) *part = program->dlpi_phdr; part < program->dlpi_phdr + program->dlpi_phnum; part++) {
        void **first = (void **)(program->dlpi_addr + part->p_vaddr), **last = first + part->p_memsz / sizeof *first;
        if (part->p_type == PT_LOAD && part->p_flags & PF_W) start = first, end = last;
    }
    int found = 0;
    FILE *maps = fopen("/proc/self/maps", "r");
    unsigned long low, high;
    char mode[5];
    while (fscanf(maps, "%lx-%lx %4s %*[^\n]", &low, &high, mode) == 3)
        for (void **word = start; mode[1] == 'w' && word < end; word++)
            found += (unsigned long)word >= low && (unsigned long)word < high && *word == function;
    printf("%d writable\n", found);
    return 1;
}
int main(int argc, char **argv)
{
    if (argc < 2) return count_twice(), 0;
    dl_iterate_phdr(scan, dlsym(RTLD_NEXT, argv[1]));
    return 0;
}
