// The driver of services that run programs: processes, units, and single containers.
import type { ChannelPort, CompanionPort, RestorePort, WorkloadPort } from '@idunn/authority';
import { absent, refusal, refused } from '@idunn/kernel';
import type { ExecPort } from '../exec/port.ts';
import type { openMigration } from '../migration/migration.ts';
import type { DriverUpkeep, DriverWorkload, LinuxServiceDriver, ServiceDriver } from './port.ts';

export const programDriver = (workload: WorkloadPort, channel: ChannelPort, upkeep: DriverUpkeep): ServiceDriver => ({
  workload: completeWorkload(workload),
  channel: completeChannel(channel),
  upkeep,
});

/** Gives each optional method that a supervisor lacks the answer that the port documents for its absence. */
export const completeWorkload = (workload: WorkloadPort): DriverWorkload => ({
  confirm: (handle, release) => workload.observe(handle, release),
  disagreement: async () => absent,
  launched: async () => absent,
  isParentGone: async () => false,
  wasOutOfMemory: async () => false,
  secretsChanged: async () => false,
  strayDatabases: async () => [],
  startWarnings: async () => [],
  stopKept: async () => ({ kind: 'gone', proof: 'tree-empty', forced: false }),
  removeStopped: async () => ({ kind: 'gone', proof: 'tree-empty', forced: false }),
  ...workload,
});

export const completeChannel = (channel: ChannelPort): Required<ChannelPort> => ({
  prepareToAttend: async () => {},
  listened: () => null,
  lastReading: async () => null,
  ...channel,
});

/** The methods for companions, if the supervisor can run any. */
export const companionsOf = ({ startCompanion, stopCompanions, companions }: WorkloadPort): Partial<CompanionPort> =>
  startCompanion && stopCompanions && companions ? { startCompanion, stopCompanions, companions } : {};

export const linuxProgramDriver = (
  migrations: ReturnType<typeof openMigration>,
  ports: Pick<LinuxServiceDriver, 'backups' | 'withCopy'> & { readonly exec: ExecPort; readonly restore: RestorePort },
): LinuxServiceDriver => ({
  ...ports,
  migration: {
    rehearse: (...request) => migrations.rehearse(...request),
    inspect: (...request) => migrations.inspect(...request),
    replay: (...request) => migrations.replay(...request),
    backUp: (...request) => migrations.backUp(...request),
    run: (...request) => migrations.run(...request),
    revoke: (grant) => migrations.revoke(grant),
    isUnchanged: (grant) => migrations.isUnchanged(grant),
    whyUnshared: (...request) => migrations.whyUnshared(...request),
    discardUndo: (grant) => migrations.discardUndo(grant),
    moveIn: async ({ plan }) => refused(refusal('invalid-value', `${plan.target} has nothing to take over.`)),
  },
  looks: { run: (...request) => migrations.look(...request) },
  trials: migrations.trials,
  scrubBackup: migrations.scrubBackup,
});
