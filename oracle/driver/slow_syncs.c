/* A library for LD_PRELOAD that delays and times each fsync and fdatasync, and delays each msync that waits.
 *
 * The file $SYNC_DELAY holds the delay in milliseconds, and is read for each call. The file $SYNC_LOG gets one line
 * for each call: the microseconds that it took without the delay, the wall clock at its end, and the path.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long long microseconds(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

static FILE *open_named(const char *variable, const char *mode) {
    const char *path = getenv(variable);
    return path ? fopen(path, mode) : NULL;
}

static void delay(void) {
    FILE *file = open_named("SYNC_DELAY", "r");
    long ms = 0;
    if (!file) return;
    if (fscanf(file, "%ld", &ms) != 1) ms = 0;
    fclose(file);
    struct timespec left = {ms / 1000, ms % 1000 * 1000000};
    while (ms > 0 && nanosleep(&left, &left) != 0 && errno == EINTR) {}
}

static void record(int fd, long long duration) {
    FILE *file = open_named("SYNC_LOG", "a");
    char link[32], path[4096] = "";
    if (!file) return;
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) < 0) path[0] = '?';
    fprintf(file, "%lld %lld %s\n", duration, microseconds(CLOCK_REALTIME), path);
    fclose(file);
}

static int slowly(long call, int fd) {
    delay();
    long long began = microseconds(CLOCK_MONOTONIC);
    int result = (int)syscall(call, fd), error = errno;
    record(fd, microseconds(CLOCK_MONOTONIC) - began);
    errno = error;
    return result;
}

int fsync(int fd) { return slowly(SYS_fsync, fd); }

int fdatasync(int fd) { return slowly(SYS_fdatasync, fd); }

/* Kafka 3.9 flushes the indexes of a segment this way. */
int msync(void *address, size_t length, int flags) {
    if (flags & MS_SYNC) delay();
    return (int)syscall(SYS_msync, address, length, flags);
}
