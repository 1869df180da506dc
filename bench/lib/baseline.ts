import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

/** Another checkout of Idunn, to measure beside this one. */
export interface Baseline {
  readonly commit: string;
  readonly checkout: string;
  /** Its bundled command, as users run it. */
  readonly command: string;
}

function find(checkout: string | undefined): Baseline | null {
  const command = resolve(checkout ?? '', 'node_modules/.cache/command/idunn.js');
  if (checkout === undefined || !existsSync(command)) return null;
  const commit = execFileSync('git', ['-C', checkout, 'rev-parse', '--short=8', 'HEAD'], { encoding: 'utf8' });
  return { commit: commit.trim(), checkout: resolve(checkout), command };
}

export const BASELINE = find(process.env['IDUNN_BENCH_BASELINE']);

export const NO_BASELINE =
  BASELINE === null && 'set IDUNN_BENCH_BASELINE to another checkout, after npm run verify -- build there';
