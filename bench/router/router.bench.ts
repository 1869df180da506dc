import type { Benchmark } from '../lib/benchmark.ts';
import { contest } from './contest.ts';
import { lack } from './programs.ts';

/** `npm run bench:router` is the same program with all its options. */
export const benchmark: Benchmark = {
  about: 'the router beside nginx, HAProxy and kamal-proxy; needs root, wrk and h2load',
  onRequest: true,
  prepare: lack,
  run: ({ quick }) => contest(quick ? ['--loads', 'small', '--peers', 'nginx', '--rounds', '1'] : []),
};
