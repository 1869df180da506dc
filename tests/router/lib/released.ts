import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(import.meta.dirname, '../../..');
export const RELEASE = 'a3f8b42';

/** Why the released router cannot be had; `false` when it can. */
export const NO_RELEASE: string | false =
  spawnSync('git', ['cat-file', '-e', RELEASE], { cwd: ROOT }).status !== 0 &&
  `this clone has no commit ${RELEASE}; git fetch --unshallow brings it`;

/** Puts the sources of the released router below a directory; answers the program by argv. */
export function releasedRouter(parent: string): readonly [string, ...string[]] {
  const directory = join(parent, 'released');
  mkdirSync(join(directory, 'node_modules/@idunn'), { recursive: true });
  const archive = join(directory, 'sources.tar');
  execFileSync('git', ['archive', '-o', archive, RELEASE, 'packages/kernel', 'packages/drivers'], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive], { cwd: directory });
  symlinkSync(join(directory, 'packages/kernel'), join(directory, 'node_modules/@idunn/kernel'));
  for (const name of ['zod', 'canonicalize']) {
    symlinkSync(join(ROOT, 'node_modules', name), join(directory, 'node_modules', name));
  }
  return [process.execPath, '--conditions=source', join(directory, 'packages/drivers/src/router/main.ts')];
}
