import { join } from 'node:path';
import { DISK_PACKAGES } from '../../scripts/lib/debian-packages.mjs';
import { installDockerHost } from '../../scripts/lib/docker-tools.mjs';
import { installDebianPackages } from '../../scripts/lib/install-debian.mjs';
import { installPostgres, installRestic } from '../../scripts/lib/preparation.mjs';
import type { Benchmark } from '../lib/benchmark.ts';
import { outcomeOf } from '../lib/program.ts';

export const benchmark: Benchmark = {
  about: 'deployments and backups of 0.5 and 5 GB on ext4 and XFS, beside plain restic; needs root and 20 GB',
  onRequest: true,
  async prepare() {
    if (process.geteuid?.() !== 0) return 'Docker and loop devices need root';
    installDockerHost();
    installPostgres();
    installRestic();
    await installDebianPackages(DISK_PACKAGES);
    return undefined;
  },
  run: (run) => outcomeOf(join(import.meta.dirname, 'main.ts'), run),
};
