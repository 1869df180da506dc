import { realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { deleteState, gitCachesOf, removeActivations } from '@idunn/drivers';
import { ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { auditInThread, releaseDirectory, removeBuilds } from '@idunn/release';
import type { SharedDrivers } from '../host.ts';
import type { HostOptions } from '../options.ts';
import type { Runtime } from '../runtime/port.ts';
import type { HostUpkeep } from './port.ts';

export function createUpkeep(
  { directories, key, keyring, clock }: Pick<HostOptions, 'directories' | 'key' | 'keyring' | 'clock'>,
  { workload, attendant, lease, runner }: Runtime & SharedDrivers,
): HostUpkeep {
  return {
    redact: (_target, activation, text) => workload.redact(activation, text),
    async attended(target) {
      const all = await attendant.attended([target]);
      return (all.kind === 'seen' ? all.value : []).map(({ activation, state, inARow, reading }) => {
        if (reading === null) return { activation, state, inARow, reading };
        const { good, said, status, body, tookMs, ageMs } = reading;
        return { activation, state, inARow, reading: { good, said, status, body, tookMs, ageMs } };
      });
    },
    async audit(_target, { plan, release, activation, sealedAtMs }, signal) {
      const directory = releaseDirectory(directories.releases, release);
      // The time is the daemon's, whose clock may be behind this one. The agent has one key for all its life.
      const atMs = Math.max(sealedAtMs, Date.parse(key.record.notBefore));
      const checks = await auditInThread({ directory, release, plan, keys: [key.record], sealedAtMs: atMs }, signal);
      const program = plan.launch.becomes ?? plan.launch.program;
      const entry = program.kind === 'interpreter' ? join(directory, program.entry.artifact, program.entry.path) : null;
      const file = entry === null ? null : await stat(entry, { bigint: true }).catch(() => null);
      const joined = (await workload.joined?.(activation)) ?? [];
      return {
        checks,
        entryPlace: file && { device: String(file.dev), inode: String(file.ino) },
        companions: await Promise.all(
          joined.map(async (one) => ({ name: one.name, pid: one.pid, observed: await one.observe() })),
        ),
      };
    },
    releaseDirectory: async (_target, release) => releaseDirectory(directories.releases, release),
    realPaths: (_target, paths) => Promise.all(paths.map((path) => realpath(path).catch(() => null))),
    closeState: (_target, state) => lease.release(state).then(() => null),
    async removeState(_target, state) {
      await lease.release(state);
      await deleteState(state);
      return ok('erased');
    },
    async removeFiles(target, { activations, releases, inputs }) {
      await removeActivations(workload, directories.runtime, target, activations);
      const { keyId } = key.record;
      await removeBuilds({ target, directories, recorded: new Set(releases), keyId, inputs, runner, clock });
      const caches = await gitCachesOf(join(directories.cache, 'git'), target);
      for (const path of [join(directories.logs, target), ...caches]) await removeTree(path);
      await keyring.remove(target);
      return ok('erased');
    },
  };
}
