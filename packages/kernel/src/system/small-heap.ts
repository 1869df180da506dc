/**
 * The malloc settings for Idunn's programs that mostly wait. By default, glibc keeps an arena for each thread, and
 * keeps large blocks after they are freed. That takes a fifth of the daemon's memory, and makes each fork more costly.
 */
export const SMALL_HEAP = { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: '65536' } as const;
