import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { withScope } from '../../proofs/lib/stage.ts';
import type { Benchmark, Figure } from '../lib/benchmark.ts';
import type { Results } from './tables.ts';

/** `npm run bench:router` is the same program with all its options. */
export const benchmark: Benchmark = {
  about: 'the router beside nginx, HAProxy and kamal-proxy; needs root, wrk and h2load',
  onRequest: true,
  run: ({ quick }) =>
    withScope(async (scope) => {
      const less = quick ? ['--loads', 'small', '--peers', 'nginx', '--rounds', '1'] : [];
      const words = [...process.execArgv, `${import.meta.dirname}/main.ts`, '--json', ...less];
      const running = promisify(execFile)(process.execPath, words);
      running.child.stderr?.pipe(process.stderr);
      scope.after(() => running.then(ignore, ignore));
      const { proxies, costs, residentMib, switching } = JSON.parse((await running).stdout) as Results;
      const row = (name: string, unit: string, values: readonly (number | undefined)[]): Figure[] =>
        proxies.flatMap((of, at) => (values[at] === undefined ? [] : [{ name, of, unit, samples: [values[at]] }]));
      const figures = [
        ...Object.entries(costs).flatMap(([load, all]) =>
          row(
            `CPU for a request (${load})`,
            'µs',
            all.map((cost) => cost?.cpuUs),
          ),
        ),
        ...row('resident memory', 'MiB', residentMib),
        ...row(
          'switch',
          'ms',
          switching.map(({ medianMs }) => medianMs),
        ),
        ...row(
          'failed during the switches',
          'requests',
          switching.map(({ failed }) => failed),
        ),
      ];
      return { figures, conditions: ['Each time is a median; docs/contributing/benchmarks.md has the method.'] };
    }),
};

const ignore = (): void => undefined;
