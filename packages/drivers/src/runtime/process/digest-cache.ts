import {
  appendFileSync,
  closeSync,
  constants,
  fstatSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { type Clock, isDigest } from '@idunn/kernel';
import { type KeptDigests, REMEMBERED_FILES } from './file-digests.ts';

/**
 * A file changed this recently could change again within one kernel clock tick without a new timestamp, so it is not
 * cached.
 */
const SETTLED_NS = 100_000_000n;
/** Lines that do not match are foreign or truncated, and are ignored. */
const LINE = /^=(\d+:\d+:\d+:\d+:\d+) (\S+)$/;

/**
 * A cache of file digests that survives a daemon restart, but not a reboot. The first line is the boot id; each other
 * line is a file's fingerprint and digest. It starts over when full. It is as trusted as the tickets beside it, and any
 * defect only causes files to be read again.
 */
export function digestCache(file: string, clock: Pick<Clock, 'bootId' | 'wallMs'>): KeptDigests {
  const header = `${clock.bootId}\n`;
  const text = readOwn(file);
  const lines = text?.startsWith(header) === true ? text.slice(header.length).split('\n') : null;
  const usable = lines !== null && lines.length <= REMEMBERED_FILES ? lines : null;
  let hasHeader = usable !== null;
  let lineCount = usable?.length ?? 0;
  return {
    known: (usable ?? []).flatMap((line) => {
      const [, stamp, digest] = LINE.exec(line) ?? [];
      return stamp !== undefined && digest !== undefined && isDigest(digest) ? [[stamp, digest] as const] : [];
    }),
    keep(stamp, digest, changedNs) {
      const ageNs = BigInt(Math.round(clock.wallMs())) * 1_000_000n - changedNs;
      if (ageNs < SETTLED_NS) return;
      try {
        if (!hasHeader || lineCount >= REMEMBERED_FILES) {
          rmSync(file, { force: true });
          writeFileSync(file, header, { mode: 0o600, flag: 'wx' });
          hasHeader = true;
          lineCount = 0;
        }
        appendFileSync(file, `=${stamp} ${digest}\n`);
        lineCount += 1;
      } catch {
        // On a full disk, the next daemon just reads the file again.
      }
    },
  };
}

/** The text of a plain file that only this user can write; `null` for anything else. */
function readOwn(file: string): string | null {
  try {
    const descriptor = openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const { uid, mode } = fstatSync(descriptor);
      const isPrivate =
        uid === process.geteuid?.() && (mode & constants.S_IFMT) === constants.S_IFREG && (mode & 0o077) === 0;
      return isPrivate ? readFileSync(descriptor, 'utf8') : null;
    } finally {
      closeSync(descriptor);
    }
  } catch {
    return null;
  }
}
