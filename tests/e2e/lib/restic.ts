import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, chown, link, mkdir, symlink, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';

const INSTALLED = join(import.meta.dirname, '../../../node_modules/.cache/restic/bin');
const PATH = [INSTALLED, process.env['PATH'] ?? []].flat().join(delimiter);

/** The reason to skip, or `false`. */
export const NO_RESTIC: string | false =
  !PATH.split(delimiter).some((place) => existsSync(join(place, 'restic'))) &&
  'restic is not on PATH, and micromamba brought none';

/** Daemons that start from now on find restic, and do not install their own. */
export function putResticOnPath(): void {
  process.env['PATH'] = [INSTALLED, process.env['PATH'] ?? []].flat().join(delimiter);
}

/** Makes files that a careless backup would change. `isExact` adds what only a project's keeps, and needs root. */
export async function addAwkwardFiles(directory: string, { isExact = false } = {}): Promise<void> {
  const at = (name: string): string => join(directory, name);
  await mkdir(at('empty földer'), { recursive: true, mode: 0o750 });
  await writeFile(at('my photo ü.jpg'), randomBytes(3 * 2 ** 20), { mode: 0o640 });
  await writeFile(at('-run.sh'), '#!/bin/sh\r\n', { mode: 0o755 });
  await symlink('my photo ü.jpg', at('newest'));
  if (!isExact) return;
  await chown(at('my photo ü.jpg'), 999, 70);
  await chown(at('empty földer'), 300_000, 33);
  await chmod(at('-run.sh'), 0o4755);
  await link(at('my photo ü.jpg'), at('second name'));
  await writeFile(Buffer.concat([Buffer.from(at('latin')), Buffer.from([0xe9])]), 'no UTF-8');
  execFileSync('mkfifo', [at('pipe')]);
}

/** Each entry's name, type, mode, owner and link, and each file's digest. */
export function treeOf(directory: string): string[] {
  const find = (...words: string[]): string[] =>
    execFileSync('find', ['.', '-mindepth', '1', ...words], { cwd: directory, encoding: 'latin1' }).split('\n');
  return [
    ...find('-printf', '%p %y %m %U:%G %n %l\n'),
    ...find('-type', 'f', '-exec', 'sha256sum', '{}', '+'),
  ].toSorted();
}
