import type { DatabaseFindings, MigrationGrant, MigrationPort, StateChange } from '@idunn/authority';
import { type Outcome, ok, refusal, refused, unknown } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { Scenario } from '../scenario.ts';
import { UNSTARTABLE } from '../world/behaviour.ts';
import { DATABASE } from '../world/postgres-plan.ts';
import { behaviourOf, revisionOf } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';
import { AWAY, serverAway } from './postgres.ts';

const DUMP_MS = 40;

/**
 * Extends a migration port for PostgreSQL and shared files. A rehearsal then reports what changed in the database, and
 * in PostgreSQL each run of a migration gets its own role.
 */
export function withDatabase(
  world: World,
  instance: EngineInstance,
  shapes: Scenario['shapes'],
  port: MigrationPort,
): MigrationPort {
  const refOf = ({ plan }: StateChange): string => world.refs.get(plan.source.commit) ?? '';
  const databaseOf = ({ plan }: StateChange) => world.databaseOf(plan.target);
  const roleOf = ({ id }: MigrationGrant) => ({ kind: 'migration', of: id }) as const;

  const whyUnshared = ({ target }: StateChange['plan']) => (shapes[target]?.shared?.hasJournal ? 'no WAL mode' : null);

  function findingsOf(change: StateChange): DatabaseFindings {
    const { changes, releaseCommand } =
      shapes[change.plan.target]?.postgres ?? shapes[change.plan.target]?.shared ?? {};
    const unshared = change.incumbent && whyUnshared(change.plan);
    const revisionsAhead = revisionOf(refOf(change)) - databaseOf(change).revision;
    const changesState =
      changes !== undefined && revisionsAhead > 0 && (!releaseCommand || change.migrations.length > 0);
    const changeTexts = [changes === 'breaking' ? 'drops events.note' : 'adds events.note'];
    return {
      copiedBytes: 1_000,
      copyMs: DUMP_MS,
      leftOut: [],
      migrationMs: 0,
      changesState,
      changes: changesState ? changeTexts : [],
      breaksOld: changesState && changes === 'breaking' && change.incumbent !== undefined ? changeTexts : [],
      breaksNew: revisionsAhead < 0 && changes === 'breaking' && change.plan.state?.postgres ? changeTexts : [],
      ...(unshared && { unshared }),
    };
  }

  function checkGrant(grant: MigrationGrant): Outcome<null> {
    if (databaseOf(grant).isAway) return serverAway();
    const isValid = world.stateOf(grant.plan.target).file.get(DATABASE)?.epoch === grant.epoch;
    return isValid ? ok(null) : refused(refusal('lease-row-unexpected', 'The lease has moved.'));
  }

  const postgresPort: MigrationPort = {
    async rehearse(change, signal) {
      if (databaseOf(change).isAway) return instance.read(serverAway);
      if (UNSTARTABLE.includes(behaviourOf(refOf(change)))) {
        return instance.read(() => refused(refusal('rehearsal-failed', 'The program on the copy did not start.')));
      }
      const rehearsal = await port.rehearse(change, signal);
      return rehearsal.ok ? ok({ ...rehearsal.value, database: findingsOf(change) }) : rehearsal;
    },
    async backUp(grant, signal) {
      const valid = await instance.read(() => checkGrant(grant));
      const backup = valid.ok ? await port.backUp(grant, signal) : valid;
      if (backup.ok) databaseOf(grant).backups.set(backup.value.file, databaseOf(grant).revision);
      await instance.wait(DUMP_MS);
      return backup;
    },
    async run(grant, signal) {
      const [database, role] = [databaseOf(grant), roleOf(grant)];
      const opened = await instance.effect('open-migration', () => {
        if (world.migrations.get(grant.id)?.bootId !== undefined || database.isLocked(role)) return ok(null);
        const valid = checkGrant(grant);
        if (valid.ok) database.open(role);
        return valid;
      });
      const end = opened.ok ? await port.run(grant, signal) : opened;
      if (!end.ok) return end;
      return instance.effect('lock-migration', () => {
        if (database.isAway) return serverAway();
        database.lockOut([role]);
        return end;
      });
    },
    async revoke(grant) {
      const end = await port.revoke(grant);
      return instance.effect('lock-migration', () => {
        if (databaseOf(grant).isAway) return unknown(MARKS.loginOpen + AWAY);
        databaseOf(grant).lockOut([roleOf(grant)]);
        return end;
      });
    },
  };

  const sharedFilesPort: MigrationPort = {
    ...postgresPort,
    run: (grant, signal) => port.run(grant, signal),
    revoke: (grant) => port.revoke(grant),
  };

  const portFor = ({ plan: { state } }: StateChange): MigrationPort =>
    state?.postgres ? postgresPort : state?.sharedWriters ? sharedFilesPort : port;
  return {
    ...port,
    rehearse: (change, signal) => portFor(change).rehearse(change, signal),
    backUp: (grant, signal) => portFor(grant).backUp(grant, signal),
    run: (grant, signal) => portFor(grant).run(grant, signal),
    revoke: (grant) => portFor(grant).revoke(grant),
    whyUnshared: (plan) => instance.effect('check-sharing', () => whyUnshared(plan)),
  };
}
