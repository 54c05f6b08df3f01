/*
 * A preloaded library that stops its process before the Nth sync, rename or unlink, so that a power cut can land inside
 * a short procedure. All processes of a round share one counter, in the file that POWER_TRAP names; see trap.ts.
 * With POWER_SKIP_SYNCS, syncs succeed without doing anything, which must lose data.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define TEXT_BYTES 1024
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static struct {
  /* The number of the call to stop at. Nothing is counted while it is 0. */
  uint32_t stop_at;
  uint32_t calls;
  /* Only the calls on paths that begin with this are counted. */
  char prefix[TEXT_BYTES];
  char stopped_before[TEXT_BYTES];
} *trap;
static int skips_syncs;

__attribute__((constructor)) static void map_trap(void) {
  int fd = open(getenv("POWER_TRAP"), O_RDWR);
  trap = mmap(NULL, sizeof *trap, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (trap == MAP_FAILED) abort();
  close(fd);
  skips_syncs = getenv("POWER_SKIP_SYNCS") != NULL;
}

static void before(const char *call, const char *path) {
  uint32_t stop_at = __atomic_load_n(&trap->stop_at, __ATOMIC_SEQ_CST);
  if (stop_at == 0 || strncmp(path, trap->prefix, strlen(trap->prefix)) != 0) return;
  if (__atomic_add_fetch(&trap->calls, 1, __ATOMIC_SEQ_CST) != stop_at) return;
  snprintf(trap->stopped_before, TEXT_BYTES, "%s %.900s", call, path);
  for (;;) raise(SIGSTOP);
}

static int sync_with(int (*real)(int), const char *call, int fd) {
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) > 0) before(call, path);
  return skips_syncs ? 0 : real(fd);
}

int fsync(int fd) { return sync_with(REAL(fsync), "fsync", fd); }

int fdatasync(int fd) { return sync_with(REAL(fdatasync), "fdatasync", fd); }

int rename(const char *from, const char *to) {
  before("rename", from);
  return REAL(rename)(from, to);
}

int unlink(const char *path) {
  before("unlink", path);
  return REAL(unlink)(path);
}

/* From Node 24 on, rmSync calls this. */
int remove(const char *path) {
  before("remove", path);
  return REAL(remove)(path);
}
