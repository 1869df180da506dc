import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';

const CONTROLLER = '/sys/fs/cgroup/memory';
const LOOK_MS = 20;

/** Under version 2 alone, the server's own group would need the limit, and its systemd manages that one. */
export const NO_MEMORY_LIMIT = !existsSync(CONTROLLER) && 'the memory controller of control groups v1 is not mounted';

export interface MemoryLimit {
  readonly group: string;
  /** The most since the last call, in MiB: the processes' own pages, their mapped files, and tmpfs. No other cache. */
  takePeakMiB(): number;
  kills(): number;
}

/** A control group with a limit and no swap. */
export function limitMemory(scope: Pick<Scope, 'after'>, limitBytes: number): MemoryLimit {
  const group = join(CONTROLLER, `idunn-bare-${process.pid}`);
  mkdirSync(group);
  writeFileSync(join(group, 'memory.limit_in_bytes'), String(limitBytes));
  writeFileSync(join(group, 'memory.swappiness'), '0');
  const count = (file: string, ...names: string[]): number => {
    const text = readFileSync(join(group, file), 'utf8');
    return names.reduce((sum, name) => sum + Number(new RegExp(`^${name} (\\d+)`, 'm').exec(text)?.[1]), 0);
  };
  let peak = 0;
  const looking = setInterval(() => {
    peak = Math.max(peak, count('memory.stat', 'total_rss', 'total_mapped_file', 'total_shmem'));
  }, LOOK_MS);
  scope.after(async () => {
    clearInterval(looking);
    rmdirSync(group);
  });
  return {
    group,
    takePeakMiB() {
      const taken = Math.round(peak / 2 ** 20);
      peak = 0;
      return taken;
    },
    kills: () => count('memory.oom_control', 'oom_kill'),
  };
}
