// For LD_PRELOAD: no sync ends while the file that STALL_FILE names is there.
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int stalled(long call, int descriptor) {
  while (access(getenv("STALL_FILE"), F_OK) == 0) usleep(20000);
  return syscall(call, descriptor);
}

int fsync(int descriptor) { return stalled(SYS_fsync, descriptor); }
int fdatasync(int descriptor) { return stalled(SYS_fdatasync, descriptor); }
