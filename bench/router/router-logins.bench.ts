import type { Benchmark } from '../lib/benchmark.ts';
import { contest } from './contest.ts';
import { SAMPLING } from './logins.ts';
import { lack } from './programs.ts';

export const benchmark: Benchmark = {
  about: 'the router with and without its sample of logged-in requests; needs root, wrk and h2load',
  onRequest: true,
  prepare: lack,
  run: ({ quick }) => contest(['--loads', 'browser', '--peers', SAMPLING, '--rounds', quick ? '3' : '31']),
};
