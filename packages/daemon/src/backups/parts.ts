import type { EngineApi } from '@idunn/authority';
import type { BackupAnswer } from '@idunn/client';
import type { BackupFile } from '@idunn/drivers';
import { type Outcome, ok } from '@idunn/kernel';
import { nextTime } from '@idunn/release';
import type { BackupParts } from '../api/parts.ts';
import type { Drivers } from '../drivers.ts';
import type { Ground } from '../ground.ts';
import { BackupKeeper } from './keeper.ts';
import { BackupScheduler } from './scheduler.ts';

/** The backups of a fleet: what the API speaks for, and the scheduler, which begins with its first `look`. */
export function composeBackups(
  ground: Ground,
  drivers: Drivers,
  engine: EngineApi,
): { readonly parts: BackupParts; readonly scheduler: BackupScheduler } {
  const { fleet, machine } = ground;
  const keeper = new BackupKeeper(ground, drivers);
  const scheduler = new BackupScheduler({
    keeper,
    targets: () => new Map(fleet.last.targets.map((target) => [target, fleet.last.fleet.bindings.has(target)])),
    report: (...said) => engine.reportBackups(...said),
    clock: machine.clock,
    timers: machine.timers,
    log: (text) => ground.log.warn({ part: 'backups' }, text),
  });
  const parts: BackupParts = {
    async take({ target, to }, by, signal) {
      // A binding with a fault hides its backup directory.
      const bound = to === undefined ? await fleet.readFor(target) : ok(null);
      return bound.ok ? answered(await keeper.take({ target, kind: 'manual', by, to }, signal)) : bound;
    },
    check: async (target, file, signal) => answered(await keeper.check(target, file, signal)),
    async list(target) {
      const bound = await fleet.readFor(target);
      if (!bound.ok) return bound;
      scheduler.look();
      const settings = keeper.settingsOf(target);
      const listed = await keeper.list(target, settings);
      if (!listed.ok) return listed;
      const { directory, schedule, keep } = settings;
      const nextMs = schedule === null ? null : nextTime(schedule, machine.clock.wallMs());
      const nextAt = nextMs === null ? null : new Date(nextMs).toISOString();
      return ok({
        schema: 'idunn.backups/v1',
        target,
        directory,
        schedule: schedule === null ? null : { ...schedule, keep, nextAt },
        backups: listed.value.backups.map(answerOf),
        unreadable: [...listed.value.unreadable],
      });
    },
  };
  return { parts, scheduler };
}

const answerOf = ({ manifest, ...file }: BackupFile): BackupAnswer => ({
  ...manifest,
  schema: 'idunn.backup/v1',
  ...file,
});

const answered = (outcome: Outcome<BackupFile>): Outcome<BackupAnswer> =>
  outcome.ok ? ok(answerOf(outcome.value)) : outcome;
