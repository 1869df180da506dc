import { fileURLToPath } from 'node:url';
import type { Digest } from '@idunn/kernel';
import { installedBuild } from '@idunn/kernel/helper';

/** A running router of another build is asked to hand its sockets over. */
export const routerBuild = (): Digest => installedBuild([import.meta.url, import.meta.resolve('@idunn/kernel')]);

/** The router program of this installation, by argv; it runs from source where this package does. */
export function routerProgram(): readonly [string, ...string[]] {
  const fromSource = import.meta.url.endsWith('.ts');
  const main = fileURLToPath(new URL(fromSource ? './main.ts' : './main.js', import.meta.url));
  // A small young generation frees the buffers of large bodies before they bring about a full collection.
  return [process.execPath, '--max-semi-space-size=1', ...(fromSource ? ['--conditions=source'] : []), main];
}
