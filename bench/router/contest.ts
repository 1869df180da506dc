import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { withScope } from '../../proofs/lib/stage.ts';
import type { Outcome } from '../lib/benchmark.ts';

/** Runs the program of `npm run bench:router` with these options. */
export const contest = (options: readonly string[]): Promise<Outcome> =>
  withScope(async (scope) => {
    const words = [...process.execArgv, `${import.meta.dirname}/main.ts`, '--json', ...options];
    const running = promisify(execFile)(process.execPath, words);
    running.child.stderr?.pipe(process.stderr);
    scope.after(() => running.then(ignore, ignore));
    return JSON.parse((await running).stdout) as Outcome;
  });

const ignore = (): void => undefined;
