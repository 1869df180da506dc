import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { withScope } from '../../proofs/lib/stage.ts';
import type { Benchmark, Outcome } from '../lib/benchmark.ts';
import { lack } from './programs.ts';

/** `npm run bench:router` is the same program with all its options. */
export const benchmark: Benchmark = {
  about: 'the router beside nginx, HAProxy and kamal-proxy; needs root, wrk and h2load',
  onRequest: true,
  prepare: lack,
  run: ({ quick }) =>
    withScope(async (scope) => {
      const less = quick ? ['--loads', 'small', '--peers', 'nginx', '--rounds', '1'] : [];
      const words = [...process.execArgv, `${import.meta.dirname}/main.ts`, '--json', ...less];
      const running = promisify(execFile)(process.execPath, words);
      running.child.stderr?.pipe(process.stderr);
      scope.after(() => running.then(ignore, ignore));
      return JSON.parse((await running).stdout) as Outcome;
    }),
};

const ignore = (): void => undefined;
