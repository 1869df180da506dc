import { readFileSync } from 'node:fs';

/** Reads this process's limit on open files. Node has already raised the soft limit to the hard limit. */
function openFilesLimit(): number {
  try {
    return Number(/^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}

/**
 * How many held requests the limit on open files allows. Each needs one descriptor, and a second after the switch. The
 * last third of the limit is left for everything else.
 */
export const AFFORDABLE_REQUESTS = Math.floor(openFilesLimit() / 3);
