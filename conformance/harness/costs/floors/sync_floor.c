// The least that one replica does: it receives batches from a socket, appends each to the file of its partition, and makes each group
// of batches durable in one of several ways.
//
//     sync_floor WAY PARTITIONS BATCH_BYTES GROUP_BATCHES GROUPS < SOCKET
//
// It works in the current directory, and prints its CPU-seconds and the seconds that have passed.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { BLOCK = 4096, JOURNAL_BYTES = 64 << 20 };

static double seconds(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

static void must(int holds, const char *what) {
    if (!holds) err(1, "%s", what);
}

// Every block is written once, so that a later sync has no metadata to commit.
static int written_journal(char *buffer, size_t bytes) {
    int journal = open("journal", O_CREAT | O_WRONLY | O_DIRECT, 0600);
    must(journal >= 0, "open");
    for (size_t at = 0; at < JOURNAL_BYTES + bytes; at += bytes) must(write(journal, buffer, bytes) == (ssize_t)bytes, "write");
    must(fsync(journal) == 0, "fsync");
    return journal;
}

int main(int count, char **words) {
    if (count != 6) errx(2, "usage: sync_floor none|each|started|syncfs|journal PARTITIONS BATCH_BYTES GROUP_BATCHES GROUPS");
    int starts = !strcmp(words[1], "started"), each = starts || !strcmp(words[1], "each");
    int all = !strcmp(words[1], "syncfs"), has_journal = !strcmp(words[1], "journal");
    size_t partitions = atol(words[2]), batch_bytes = atol(words[3]), batches = atol(words[4]), groups = atol(words[5]);
    size_t group_bytes = batch_bytes * batches, padded_bytes = (group_bytes + BLOCK - 1) / BLOCK * BLOCK;
    char *buffer = aligned_alloc(BLOCK, padded_bytes), name[32];
    int *files = calloc(partitions, sizeof *files);
    must(buffer && files, "alloc");
    memset(buffer, 0, padded_bytes);
    for (size_t index = 0; index < partitions; index++) {
        snprintf(name, sizeof name, "%zu", index);
        must((files[index] = open(name, O_CREAT | O_WRONLY | O_APPEND, 0600)) >= 0, "open");
    }
    int journal = has_journal ? written_journal(buffer, padded_bytes) : -1;
    must(syncfs(files[0]) == 0, "syncfs");

    double cpu = seconds(CLOCK_PROCESS_CPUTIME_ID), begun = seconds(CLOCK_MONOTONIC);
    for (size_t group = 0, position = 0; group < groups; group++) {
        must(recv(STDIN_FILENO, buffer, group_bytes, MSG_WAITALL) == (ssize_t)group_bytes, "recv");
        size_t first = group * batches;
        for (size_t at = 0; at < batches; at++)
            must(write(files[(first + at) % partitions], buffer + at * batch_bytes, batch_bytes) == (ssize_t)batch_bytes, "write");
        for (size_t at = 0; starts && at < batches && at < partitions; at++)
            must(sync_file_range(files[(first + at) % partitions], 0, 0, SYNC_FILE_RANGE_WRITE) == 0, "sync_file_range");
        for (size_t at = 0; each && at < batches && at < partitions; at++)
            must(fdatasync(files[(first + at) % partitions]) == 0, "fdatasync");
        if (has_journal) {
            must(pwrite(journal, buffer, padded_bytes, position) == (ssize_t)padded_bytes && fdatasync(journal) == 0, "journal");
            position += padded_bytes;
        }
        // A journal can begin again only when the segments have all that it holds.
        if (all || position >= JOURNAL_BYTES) {
            must(syncfs(files[0]) == 0, "syncfs");
            position = 0;
        }
    }
    printf("%f %f\n", seconds(CLOCK_PROCESS_CPUTIME_ID) - cpu, seconds(CLOCK_MONOTONIC) - begun);
}
