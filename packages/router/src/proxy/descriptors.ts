import { readFileSync } from 'node:fs';

/** Node has raised its soft limit to the hard one. */
function openFilesLimit(): number {
  try {
    return Number(/^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}

/**
 * A held request needs one descriptor, and a second after the switch. A third of the limit is left for everything else.
 */
export const AFFORDABLE_REQUESTS = Math.floor(openFilesLimit() / 3);
