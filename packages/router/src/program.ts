import { fileURLToPath } from 'node:url';
import type { Digest } from '@idunn/kernel';
import { installedBuild } from '@idunn/kernel/helper';

/** Identifies the installed router build. A running router of another build is asked to hand over its sockets. */
export const routerBuild = (): Digest => installedBuild([import.meta.url, import.meta.resolve('@idunn/kernel')]);

/** The argv of this installation's router. It runs from source if this package does. */
export function routerProgram(): readonly [string, ...string[]] {
  const fromSource = import.meta.url.endsWith('.ts');
  const main = fileURLToPath(new URL(fromSource ? './main.ts' : './main.js', import.meta.url));
  // A small young generation frees the buffers of large bodies before they trigger a full collection.
  return [process.execPath, '--max-semi-space-size=1', ...(fromSource ? ['--conditions=source'] : []), main];
}
