// Makes a program believe that the machine has one processor. Swift then runs one task at a time, which `taskset` does
// not bring about.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <unistd.h>

long sysconf(int name) {
  if (name == _SC_NPROCESSORS_CONF || name == _SC_NPROCESSORS_ONLN) return 1;
  long (*real)(int) = dlsym(RTLD_NEXT, "sysconf");
  return real(name);
}
