import { readFileSync, statSync } from 'node:fs';

/** The byte of the WAL index that SQLite locks for its single writer (WAL_WRITE_LOCK). */
const WRITE_LOCK_BYTE = 120;

/**
 * Parses /proc/locks for the pids that hold a WAL database's write lock. Locks from other pid namespaces have no pid
 * and are skipped. `device` and `inode` identify the `-shm` file.
 */
export function writersIn(
  locks: string,
  { device, inode }: { readonly device: { major: number; minor: number }; readonly inode: number },
): readonly number[] {
  return locks.split('\n').flatMap((line) => {
    // 1: POSIX  ADVISORY  WRITE 4711 fe:00:123456 120 120
    const [, , , kind, pid = '', file = '', from = '', to = ''] = line.trim().split(/\s+/);
    const [major = '', minor = '', lockedInode = ''] = file.split(':');
    const isSameFile =
      Number.parseInt(major, 16) === device.major &&
      Number.parseInt(minor, 16) === device.minor &&
      Number(lockedInode) === inode;
    const coversWriteByte = Number(from) <= WRITE_LOCK_BYTE && (to === 'EOF' || Number(to) >= WRITE_LOCK_BYTE);
    return kind === 'WRITE' && isSameFile && coversWriteByte && Number(pid) > 0 ? [Number(pid)] : [];
  });
}

/** The pids that hold this database's write lock; empty if unknown. */
export function writersOf(path: string): readonly number[] {
  try {
    const { dev, ino } = statSync(`${path}-shm`);
    const device = { major: (dev >> 8) & 0xfff, minor: (dev & 0xff) | ((dev >> 12) & 0xfff00) };
    return writersIn(readFileSync('/proc/locks', 'utf8'), { device, inode: ino });
  } catch {
    return [];
  }
}
