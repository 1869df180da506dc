import { join } from 'node:path';
import { installDockerHost } from '../../scripts/lib/docker-tools.mjs';
import type { Benchmark } from '../lib/benchmark.ts';
import { outcomeOf } from '../lib/program.ts';

export const benchmark: Benchmark = {
  about: 'one changed line in a small and a large image, beside docker compose up; needs root',
  onRequest: true,
  prepare() {
    if (process.geteuid?.() !== 0) return 'Docker needs root';
    installDockerHost();
    return undefined;
  },
  run: (run) => outcomeOf(join(import.meta.dirname, 'main.ts'), run),
};
