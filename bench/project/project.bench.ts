import { join } from 'node:path';
import { installDockerHost } from '../../scripts/lib/docker-tools.mjs';
import { noImages } from '../../tests/e2e/lib/compose-host.ts';
import type { Benchmark } from '../lib/benchmark.ts';
import { outcomeOf } from '../lib/program.ts';
import { isInstalled } from '../router/programs.ts';

export const benchmark: Benchmark = {
  about: 'a Compose project under writes, beside docker compose up and kamal-proxy; needs root and kamal-proxy',
  onRequest: true,
  prepare() {
    if (process.geteuid?.() !== 0) return 'Docker needs root';
    if (!isInstalled('kamal-proxy')) return 'kamal-proxy is not on the PATH';
    installDockerHost();
    return noImages('postgres:18') || undefined;
  },
  run: (run) => outcomeOf(join(import.meta.dirname, 'main.ts'), run),
};
