import { isUtf8 } from 'node:buffer';
import { foldedName, type ObjectFormat, unsafePath } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';

const MODES = ['40000', '100644', '100755', '120000', '160000'] as const;
export type Mode = (typeof MODES)[number];

export interface TreeLine {
  readonly mode: Mode;
  readonly id: string;
  /** From the root of the whole tree. */
  readonly path: string;
}

/**
 * Parses one tree object, a sequence of `MODE SPACE NAME NUL ID`. Git's own parsers are lenient: they normalize invalid
 * modes, and accept duplicate or unsorted names. This parser refuses such trees, because a copy of one could never have
 * its id. `base` is the directory's path, with a trailing slash unless it is the root.
 */
export function parseTree(
  bytes: Buffer,
  base: string,
  format: ObjectFormat,
  collidingNames: 'refuse' | 'keep',
): Outcome<readonly TreeLine[]> {
  const idBytes = format === 'sha1' ? 20 : 32;
  const where = base === '' ? 'The root directory' : `The directory ${JSON.stringify(base)}`;
  const malformed = (why: string): Outcome<never> =>
    refused(refusal('source-tree-malformed', `${where} of the tree ${why}.`));

  const lines: TreeLine[] = [];
  const folded = new Map<string, string>();
  const names = new Set<string>();
  let previousSortKey: Buffer | null = null;
  for (let offset = 0; offset < bytes.length;) {
    const space = bytes.indexOf(0x20, offset);
    const end = bytes.indexOf(0, space);
    if (space === -1 || end === -1 || end + 1 + idBytes > bytes.length)
      return malformed('ends in the middle of an entry');
    const mode = parseMode(bytes.toString('latin1', offset, space));
    const nameBytes = bytes.subarray(space + 1, end);
    const shown = JSON.stringify(nameBytes.toString('utf8'));
    if (mode === null)
      return malformed(`gives ${shown} the mode ${bytes.toString('latin1', offset, space)}, which is invalid`);
    if (nameBytes.length === 0) return malformed('holds an entry without a name');
    if (nameBytes.includes(0x2f)) return malformed(`holds the name ${shown}, which has a slash in it`);

    const name = nameBytes.toString('utf8');
    const why = isUtf8(nameBytes) ? unsafePath(base + name) : 'it is not valid UTF-8';
    if (why !== null) {
      return refused(
        refusal('source-path-unsafe', `The path ${JSON.stringify(base + name)} cannot be copied: ${why}.`),
      );
    }
    if (names.has(name)) return malformed(`holds the name ${shown} twice`);
    names.add(name);

    // Git sorts a directory as if its name ended in a slash.
    const sortKey = mode === '40000' ? Buffer.concat([nameBytes, Buffer.from('/')]) : nameBytes;
    if (previousSortKey !== null && Buffer.compare(previousSortKey, sortKey) >= 0)
      return malformed(`holds the name ${shown} out of order`);
    previousSortKey = sortKey;
    if (collidingNames === 'refuse') {
      const other = folded.get(foldedName(name));
      if (other !== undefined) return refuseCollision(base, other, name);
      folded.set(foldedName(name), name);
    }

    lines.push({ mode, id: bytes.toString('hex', end + 1, end + 1 + idBytes), path: base + name });
    offset = end + 1 + idBytes;
  }
  return ok(lines);
}

const parseMode = (text: string): Mode | null => MODES.find((mode) => mode === text) ?? null;

/** Non-ASCII characters are shown as code points, because the names may look identical. */
function refuseCollision(base: string, first: string, second: string): Outcome<never> {
  const shown = (name: string): string => JSON.stringify(base + name).replace(/[^\x20-\x7e]/gu, escaped);
  const reason = `${shown(first)} and ${shown(second)} collide on file systems that fold case or normalize names.`;
  return refused(refusal('source-names-collide', reason));
}

const escaped = (character: string): string => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
