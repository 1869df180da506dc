/**
 * The environment of our programs that mostly wait. By default glibc keeps an arena for each thread, and keeps large
 * blocks after they were freed: a fifth of the daemon's memory, which each of its forks pays for again.
 */
export const SMALL_HEAP = { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: '65536' } as const;
