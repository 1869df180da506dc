import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  lchownSync,
  linkSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isSparse } from '../../copy/sparse.ts';
import { applyMetadata, metadataOf } from '../metadata.ts';
import { bytesOf, rawPath } from '../names.ts';
import { walkTree } from '../walk.ts';

/** Fills a new directory with one of each thing that a container may leave in a volume. */
export function plantOddTree(top: string): void {
  mkdirSync(join(top, 'db/empty'), { recursive: true });
  writeFileSync(join(top, 'db/table'), Buffer.alloc(600_000, 'row'));
  writeFileSync(join(top, 'db/sparse'), 'head');
  truncateSync(join(top, 'db/sparse'), 3_000_000);
  writeFileSync(bytesOf(`${rawPath(top)}/caf\xe9`), 'not UTF-8');
  writeFileSync(join(top, '\uFFFD61'), 'looks encoded');
  writeFileSync(join(top, 'one'), 'linked');
  linkSync(join(top, 'one'), join(top, 'db/two'));
  symlinkSync('/nowhere', join(top, 'out'));
  symlinkSync(bytesOf('caf\xe9'), join(top, 'odd-link'));
  execFileSync('mkfifo', [join(top, 'pipe')]);
  writeFileSync(join(top, 'tool'), '#!');
  const owner = process.geteuid?.() === 0 ? { uid: 1_000_123_456, gid: 999 } : null;
  if (owner !== null) lchownSync(join(top, 'db'), 70, 70);
  chmodSync(join(top, 'db'), 0o2750);
  const [uid, gid, attributes] = [process.geteuid?.() ?? 0, process.getegid?.() ?? 0, new Map([['user.a=b', 'AP8=']])];
  applyMetadata(Buffer.from(join(top, 'tool')), { uid, gid, ...owner, mode: 0o4755, mtimeMs: 1_234_567, attributes });
}

/** All that an exact copy must keep, as values to compare. */
export const describeTree = (top: string): readonly object[] =>
  Array.from(walkTree(dirname(top), basename(top)), ({ path, file, status }) => ({
    path: path.slice(basename(top).length),
    type: status.mode >> 12,
    ...metadataOf(file, status),
    ...(status.isFile() && { bytes: readFileSync(file), links: status.nlink, hasHoles: isSparse(status) }),
    ...(status.isSymbolicLink() && { aim: readlinkSync(file, 'latin1') }),
  }));
