import { fileURLToPath } from 'node:url';
import type { Digest } from '@idunn/kernel';
import { installedBuild } from '@idunn/kernel/helper';

const fromSource = import.meta.url.endsWith('.ts');

/** The attendant program of this installation, by argv; it runs from source where this package does. */
export const attendantProgram = (): Argv => program(fromSource ? './main.ts' : './main.js');

/** The program that runs another on a copy of its state and looks at it, by argv without its orders. */
export const rehearserProgram = (): Argv => program(fromSource ? './rehearser.ts' : './rehearser.js');

type Argv = readonly [string, ...string[]];

function program(name: string): Argv {
  const file = fileURLToPath(new URL(name, import.meta.url));
  return [process.execPath, '--max-semi-space-size=1', ...(fromSource ? ['--conditions=source'] : []), file];
}

/** Another name means that the installed bytes were replaced. */
export const attendantBuild = (): Digest =>
  installedBuild([import.meta.url, ...['@idunn/kernel', '@idunn/workload'].map((name) => import.meta.resolve(name))]);
