// Preloaded into a node, it imitates a system that lacks something. A lack lasts while the file $LEASEHOLD_LACKS/<its name> exists, and
// each call that meets it adds a byte to that file.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

static int lacks(const char *name, int error) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", getenv("LEASEHOLD_LACKS"), name);
    int file = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (file < 0) return 0;
    int is_counted = write(file, ".", 1) == 1;
    close(file);
    errno = error;
    return is_counted;
}

// As gVisor does, it accepts the seal against writes and does not enforce it.
static int lacking_fcntl(int file, int command, long argument) {
    return fcntl(file, command, command == F_ADD_SEALS && lacks("seal", 0) ? argument & ~F_SEAL_FUTURE_WRITE : argument);
}

static int lacking_init(int flags) {
    return lacks("instances", EMFILE) ? -1 : inotify_init1(flags);
}

static int lacking_watch(int instance, const char *path, uint32_t mask) {
    if (lacks("watches", ENOSPC)) return -1;
    return inotify_add_watch(instance, lacks("ends", 0) ? "/" : path, mask);
}

// The JDK looks functions up in the C library itself, and so would pass by those of a preloaded one.
void *dlsym(void *library, const char *name) {
    if (!strcmp(name, "fcntl")) return lacking_fcntl;
    if (!strcmp(name, "inotify_init1")) return lacking_init;
    if (!strcmp(name, "inotify_add_watch")) return lacking_watch;
    static const char *const versions[] = {"GLIBC_2.34", "GLIBC_2.17", "GLIBC_2.2.5"};
    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        void *(*usual)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", versions[i]);
        if (usual) return usual(library, name);
    }
    abort();
}
