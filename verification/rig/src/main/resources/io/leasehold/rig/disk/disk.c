/* Preloaded into a JVM, this turns the directory $LEASEHOLD_DISK/files into a disk that can fail, and records what each sync has made
 * durable. Disk.java sets the faults, and Medium.java describes the record. No sync of these files reaches the real disk.
 *
 * A sync covers only what was written before it began. If the process is killed in a sync, the record holds some whole pages of it,
 * as a disk might. A write by a call that is not replaced here may count as never synced, so it cannot hide a loss. */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum fault { NONE, SLOW, HUNG, HUNG_DIRECTORIES, FAILING, FULL, WINDOWS };
enum { SLOTS = 1024, POLL_MICROS = 2000 };

/* The file `control`. The amount is the delay of SLOW in milliseconds, or how many syncs HUNG still lets pass. */
static struct { atomic_int fault, amount, hits; } *control;
static const char *disk;
static char files[PATH_MAX];

/* The bytes of a file that have changed since its last sync, so that a sync need not copy megabytes of a log. A file without a slot
 * counts as changed throughout. */
static struct slot { pthread_mutex_t syncing, changing; ino_t inode; off_t from, to; } slots[SLOTS];
/* Held while names change or are recorded. */
static pthread_mutex_t naming = PTHREAD_MUTEX_INITIALIZER;

/* With a wrong record, the trial would blame the program. */
static void require(bool condition, const char *what) {
    if (!condition) {
        fprintf(stderr, "the simulated disk cannot %s: %m\n", what);
        _exit(70);
    }
}

static char *format(char path[PATH_MAX], const char *directory, const char *name) {
    require(snprintf(path, PATH_MAX, "%s/%s", directory, name) < PATH_MAX, "use so long a path");
    return path;
}

static char *record_of(char path[PATH_MAX], const char *part, ino_t inode) {
    char name[64];
    snprintf(name, sizeof name, "record/%s/%ju", part, (uintmax_t) inode);
    return format(path, disk, name);
}

static char *link_of(char path[PATH_MAX], int fd) {
    snprintf(path, PATH_MAX, "/proc/self/fd/%d", fd);
    return path;
}

__attribute__((constructor)) static void attach(void) {
    char path[PATH_MAX];
    require((disk = getenv("LEASEHOLD_DISK")) != NULL, "find $LEASEHOLD_DISK");
    require(realpath(format(path, disk, "files"), files) != NULL, "find its files");
    for (int i = 0; i < SLOTS; i++) {
        pthread_mutex_init(&slots[i].syncing, NULL);
        pthread_mutex_init(&slots[i].changing, NULL);
    }
    int fd = open(format(path, disk, "control"), O_RDWR);
    control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    require(control != MAP_FAILED, "map its control file");
    close(fd);
}

static bool is_inside(const char *real) {
    size_t length = strlen(files);
    return control && strncmp(real, files, length) == 0 && (real[length] == '/' || real[length] == '\0');
}

static bool is_ours(int fd, struct stat *status) {
    char link[PATH_MAX], real[PATH_MAX];
    if (fstat(fd, status) != 0 || !(S_ISREG(status->st_mode) || S_ISDIR(status->st_mode))) return false;
    ssize_t length = readlink(link_of(link, fd), real, sizeof real - 1);
    real[length < 0 ? 0 : length] = '\0';
    return is_inside(real);
}

/* A second link keeps the contents of a file that is deleted, and its inode number from being used again. */
static bool pin(int directory, const char *name, ino_t inode) {
    char path[PATH_MAX];
    if (linkat(directory, name, AT_FDCWD, record_of(path, "pins", inode), AT_SYMLINK_FOLLOW) == 0) return true;
    require(errno == EEXIST || errno == ENOENT, "pin a file");
    return errno == EEXIST;
}

/* Returns where the line begins. */
static off_t append(ino_t directory, const char *line) {
    char path[PATH_MAX];
    int fd = open(record_of(path, "names", directory), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    off_t position = lseek(fd, 0, SEEK_END);
    require(dprintf(fd, "\n%s/.", line) > 0, "record names");
    close(fd);
    return position + 1;
}

/* Records the names that a directory has now, and returns the position of that version. The caller holds `naming`. */
static off_t note_names(const char *path) {
    DIR *directory = opendir(path);
    struct stat status;
    char *line;
    size_t length;
    if (!directory) return 0;
    FILE *out = open_memstream(&line, &length);
    fputs("names", out);
    for (struct dirent *entry; (entry = readdir(directory));) {
        const char *name = entry->d_name;
        if (strcmp(name, ".") && strcmp(name, "..") && fstatat(dirfd(directory), name, &status, 0) == 0
                && (S_ISDIR(status.st_mode) || pin(dirfd(directory), name, status.st_ino))) {
            fprintf(out, "/%c%ju %s", S_ISDIR(status.st_mode) ? 'd' : 'f', (uintmax_t) status.st_ino, name);
        }
    }
    fclose(out);
    require(fstat(dirfd(directory), &status) == 0, "examine a directory");
    off_t position = append(status.st_ino, line);
    free(line);
    closedir(directory);
    return position;
}

/* Makes a sync suffer the fault that is set, and returns whether it succeeds. */
static bool suffer(bool is_directory) {
    int fault = control->fault;
    if (fault == NONE || fault == FULL || fault == WINDOWS || (fault == HUNG && control->amount-- > 0)
            || (fault == HUNG_DIRECTORIES && !is_directory)) {
        return true;
    }
    control->hits++;
    if (fault == SLOW) usleep(control->amount * 1000);
    while ((fault == HUNG || fault == HUNG_DIRECTORIES) && control->fault == fault) usleep(POLL_MICROS);
    return fault != FAILING;
}

static bool sync_directory(int fd, ino_t inode) {
    char text[PATH_MAX];
    pthread_mutex_lock(&naming);
    off_t version = note_names(link_of(text, fd));
    pthread_mutex_unlock(&naming);
    if (!suffer(true)) return false;
    snprintf(text, sizeof text, "synced/%jd", (intmax_t) version);
    pthread_mutex_lock(&naming);
    append(inode, text);
    pthread_mutex_unlock(&naming);
    return true;
}

/* As on Linux, a later sync does not make up for one that has failed. */
static bool sync_file(int fd, ino_t inode) {
    char path[PATH_MAX];
    struct slot *slot = &slots[inode % SLOTS];
    struct stat status;
    link_of(path, fd);
    /* Closing a second descriptor drops the process's locks on the file, so there is one only if the first cannot read. */
    int source = (fcntl(fd, F_GETFL) & O_ACCMODE) == O_WRONLY ? open(path, O_RDONLY | O_CLOEXEC) : fd;
    pthread_mutex_lock(&slot->syncing);
    pthread_mutex_lock(&slot->changing);
    require(fstat(source, &status) == 0, "examine a file");
    off_t from = slot->inode == inode ? slot->from : 0;
    off_t to = slot->inode == inode && slot->to < status.st_size ? slot->to : status.st_size;
    ssize_t length = from < to ? to - from : 0;
    char *bytes = malloc(length + 1);
    require(bytes && (length == 0 || (length = pread(source, bytes, length, from)) >= 0), "read a file");
    slot->inode = inode;
    slot->from = INT64_MAX;
    slot->to = 0;
    pthread_mutex_unlock(&slot->changing);
    bool is_pinned = pin(AT_FDCWD, path, inode);
    bool succeeds = suffer(false);
    if (succeeds && is_pinned) {
        int image = open(record_of(path, "images", inode), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        require(length == 0 || syscall(SYS_pwrite64, image, bytes, length, from) == length, "record a sync");
        require(syscall(SYS_ftruncate, image, status.st_size) == 0, "record a size");
        close(image);
    }
    pthread_mutex_unlock(&slot->syncing);
    free(bytes);
    if (source != fd) close(source);
    return succeeds;
}

int fsync(int fd) {
    struct stat status;
    if (!is_ours(fd, &status)) return syscall(SYS_fsync, fd);
    /* A directory too is open only for reading. */
    if (control->fault == WINDOWS && (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY) control->hits++;
    else if (S_ISDIR(status.st_mode) ? sync_directory(fd, status.st_ino) : sync_file(fd, status.st_ino)) return 0;
    errno = EIO;
    return -1;
}

int fdatasync(int fd) {
    return fsync(fd);
}

/* Makes a system call that changes `length` bytes of a file at `offset`, or at the descriptor's position if that is negative. */
static long change(long call, int fd, long second, long third, off_t offset, size_t length) {
    struct stat status;
    if (!is_ours(fd, &status)) return syscall(call, fd, second, third, offset);
    off_t from = offset >= 0 ? offset : fcntl(fd, F_GETFL) & O_APPEND ? status.st_size : lseek(fd, 0, SEEK_CUR);
    off_t to = from + length;
    if (control->fault == FULL && to > status.st_size) {
        control->hits++;
        errno = ENOSPC;
        return -1;
    }
    struct slot *slot = &slots[status.st_ino % SLOTS];
    pthread_mutex_lock(&slot->changing);
    long result = syscall(call, fd, second, third, offset);
    if (slot->inode == status.st_ino) {
        /* A hole before the bytes replaces what the file had there before it was cut. */
        if (status.st_size < from) from = status.st_size;
        if (from < slot->from) slot->from = from;
        if (to > slot->to) slot->to = to;
    }
    pthread_mutex_unlock(&slot->changing);
    return result;
}

ssize_t write(int fd, const void *bytes, size_t length) {
    return change(SYS_write, fd, (long) bytes, length, -1, length);
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t offset) {
    return change(SYS_pwrite64, fd, (long) bytes, length, offset, length);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    size_t length = 0;
    for (int i = 0; i < count; i++) length += parts[i].iov_len;
    return change(SYS_writev, fd, (long) parts, count, -1, length);
}

int ftruncate64(int fd, off64_t size) {
    return change(SYS_ftruncate, fd, size, 0, size, 0);
}

/* Finds the directory that holds a name, and returns whether that is on this disk. */
static bool find_parent(int directory, const char *name, char parent[PATH_MAX]) {
    char link[PATH_MAX], path[PATH_MAX];
    format(path, name[0] == '/' ? "" : directory == AT_FDCWD ? "." : link_of(link, directory), name);
    return realpath(dirname(path), parent) && is_inside(parent);
}

static bool is_open(const char *path) {
    struct stat file, held;
    bool is_found = false;
    if (stat(path, &file) != 0) return false;
    DIR *descriptors = opendir("/proc/self/fd");
    require(descriptors != NULL, "list the open files");
    for (struct dirent *entry; !is_found && (entry = readdir(descriptors));) {
        is_found = fstatat(dirfd(descriptors), entry->d_name, &held, 0) == 0 && held.st_dev == file.st_dev && held.st_ino == file.st_ino;
    }
    closedir(descriptors);
    return is_found;
}

int rename(const char *from, const char *to) {
    char source[PATH_MAX], target[PATH_MAX];
    struct stat left, entered;
    if (!find_parent(AT_FDCWD, from, source) || !find_parent(AT_FDCWD, to, target)) return renameat(AT_FDCWD, from, AT_FDCWD, to);
    if (control->fault == WINDOWS && is_open(to)) {
        control->hits++;
        errno = EACCES;
        return -1;
    }
    pthread_mutex_lock(&naming);
    note_names(source);
    off_t version = note_names(target);
    if (stat(source, &left) == 0 && stat(target, &entered) == 0 && left.st_ino != entered.st_ino) {
        snprintf(source, sizeof source, "moved/%ju/%jd", (uintmax_t) entered.st_ino, (intmax_t) version);
        append(left.st_ino, source);
    }
    int result = renameat(AT_FDCWD, from, AT_FDCWD, to), error = errno;
    note_names(target);
    pthread_mutex_unlock(&naming);
    errno = error;
    return result;
}

static bool is_empty_directory(int parent, const char *name, struct stat *status) {
    DIR *directory = fdopendir(openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    int count = 0;
    if (!directory) return false;
    while (readdir(directory)) count++;
    require(fstat(dirfd(directory), status) == 0, "examine a directory");
    closedir(directory);
    return count <= 2;
}

int unlinkat(int directory, const char *name, int flags) {
    char path[PATH_MAX];
    struct stat status;
    if (!find_parent(directory, name, path)) return syscall(SYS_unlinkat, directory, name, flags);
    pthread_mutex_lock(&naming);
    note_names(path);
    /* A directory can have no second link, so it moves to the pins itself. */
    int result = flags & AT_REMOVEDIR && is_empty_directory(directory, name, &status)
            ? renameat(directory, name, AT_FDCWD, record_of(path, "pins", status.st_ino)) : syscall(SYS_unlinkat, directory, name, flags);
    pthread_mutex_unlock(&naming);
    return result;
}

int unlink(const char *path) {
    return unlinkat(AT_FDCWD, path, 0);
}

int rmdir(const char *path) {
    return unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

int remove(const char *path) {
    return unlink(path) == 0 ? 0 : errno == EISDIR ? rmdir(path) : -1;
}
