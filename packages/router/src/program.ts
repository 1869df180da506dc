import { fileURLToPath } from 'node:url';
import type { Digest } from '@idunn/kernel';
import { installedBuild } from '@idunn/kernel/helper';

/** A running router of another build is asked to hand its sockets over. */
export const routerBuild = (): Digest => installedBuild([import.meta.url, import.meta.resolve('@idunn/kernel')]);

/** The router program of this installation, by argv; it runs from source where this package does. */
export function routerProgram(): readonly [string, ...string[]] {
  const fromSource = import.meta.url.endsWith('.ts');
  const main = fileURLToPath(new URL(fromSource ? './main.ts' : './main.js', import.meta.url));
  return fromSource ? [process.execPath, '--conditions=source', main] : [process.execPath, main];
}
