import type { MigrationEnd, MigrationGrant, MigrationPort } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { absent, ok, refusal, refused, seen } from '@idunn/kernel';
import type { Scenario } from '../scenario.ts';
import { MENDED } from '../world/migrations.ts';
import { revisionOf } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';

const RUN_MS = 60;
const LOOK_MS = 20;

const backupPath = (grant: string): string => `/backups/${grant}`;

/**
 * The simulated migration driver. It records its grants on its machine's disk. A running migration survives the
 * engine's death, but not a reboot of that machine.
 */
export function fakeMigration(world: World, instance: EngineInstance, shapes: Scenario['shapes']): MigrationPort {
  const plannedFailure = ({ target, source }: Plan) => {
    const revision = revisionOf(world.refs.get(source.commit) ?? '');
    // With PostgreSQL or shared files, the first revision migrates too. It always succeeds, so that there is an
    // incumbent.
    const mustSucceed =
      revision >= MENDED || (revision === 1 && (shapes[target]?.postgres ?? shapes[target]?.shared) !== undefined);
    return mustSucceed ? undefined : shapes[target]?.migration?.fails;
  };

  /** A run in PostgreSQL fails if its role was locked out meanwhile. */
  const commits = ({ id, plan: { target, state, source } }: MigrationGrant): boolean => {
    const [role, revision] = [{ kind: 'migration', of: id } as const, revisionOf(world.refs.get(source.commit) ?? '')];
    if (state?.postgres !== undefined) return world.databaseOf(target).migrate(role, revision);
    if (state?.sharedWriters !== undefined) world.databaseOf(target).alter(role, revision);
    return true;
  };

  const undoAt = (call: 'rehearsal' | 'backup', { target, source }: Plan) => {
    const isBlocked =
      shapes[target]?.migration?.undoBlocked === call && revisionOf(world.refs.get(source.commit) ?? '') > 1;
    return { obstacles: isBlocked ? [refusal('backup-no-space', 'The server is full.')] : [], losses: [] };
  };

  const bootOf = ({ plan }: MigrationGrant): string => world.bootOf(shapes[plan.target]?.machine ?? 'local');
  const ledgerName = ({ id, plan, release, epoch }: MigrationGrant): string =>
    `${release} ${(plan.state?.postgres ?? plan.state?.sharedWriters) ? id : epoch}`;
  const grantRecord = ({ id }: MigrationGrant) => {
    const record = world.migrations.get(id) ?? {};
    world.migrations.set(id, record);
    return record;
  };

  const end = (grant: MigrationGrant, outcome: MigrationEnd['outcome']): MigrationEnd => {
    const [record, { target, state, transition }] = [grantRecord(grant), grant.plan];
    if (record.end !== undefined) return record.end;
    const schemaBefore = grant.from.replace('-half-migrated', '');
    const schemaOnSuccess = transition?.migrations[0]?.run === null ? schemaBefore : (state?.schema ?? null);
    const schemaOnFailure = plannedFailure(grant.plan) === 'at-once' ? schemaBefore : null;
    world.ledger.note({
      kind: 'migration',
      target,
      step: 'ended',
      schema: outcome === 'succeeded' ? schemaOnSuccess : schemaOnFailure,
    });
    record.end = { outcome, tookMs: RUN_MS, detail: `It ${outcome}.` };
    return record.end;
  };

  const begin = (grant: MigrationGrant): void => {
    const record = grantRecord(grant);
    if (record.bootId !== undefined || record.isVoid === true) return;
    const bootId = bootOf(grant);
    record.bootId = bootId;
    world.ledger.note({ kind: 'migration', target: grant.plan.target, step: 'began', grant: ledgerName(grant) });
    const fails = plannedFailure(grant.plan);
    if (fails === 'hanging') return;
    world.time.after(RUN_MS, () => {
      if (bootOf(grant) !== bootId || record.end !== undefined) return;
      end(grant, fails === 'run' || fails === 'at-once' || !commits(grant) ? 'failed' : 'succeeded');
    });
  };
  return {
    rehearse: ({ plan, release, isSkippable }) =>
      instance.effect('rehearse-migration', () => {
        const passed = plannedFailure(plan) !== 'rehearsal';
        world.ledger.note({ kind: 'rehearsed', release, passed });
        const revision = revisionOf(world.refs.get(plan.source.commit) ?? '');
        if (passed && isSkippable && shapes[plan.target]?.migration?.changesIn?.includes(revision) === false)
          return ok({ expectedGapMs: RUN_MS, changedNothing: true });
        return passed
          ? ok({ expectedGapMs: RUN_MS, undo: undoAt('rehearsal', plan) })
          : refused(refusal('migration-failed', 'It failed on the copy.'));
      }),
    backUp: (grant) =>
      instance.effect('back-up', () => {
        if (plannedFailure(grant.plan) === 'backup') return refused(refusal('backup-no-space', 'The disk is full.'));
        const [record, file, { target }] = [grantRecord(grant), backupPath(grant.id), grant.plan];
        const { revision = grant.plan.source.commit, migratedBy } = grant;
        if (!record.isBackedUp) {
          world.backupVersions.set(file, { revision, ...(migratedBy && { migratedBy }) });
          world.ledger.note({ kind: 'migration', target, step: 'backed-up', grant: ledgerName(grant), file });
        }
        record.isBackedUp = true;
        record.hasClone ??=
          grant.plan.state?.postgres !== undefined && !grant.overlap && !shapes[target]?.migration?.irreversible;
        return ok({ file, digest: file, undo: undoAt('backup', grant.plan) });
      }),
    async run(grant) {
      await instance.effect('begin-migration', () => begin(grant));
      const record = grantRecord(grant);
      if (record.bootId === undefined) return refused(refusal('migration-failed', 'The grant is void.'));
      while (record.end === undefined && record.bootId === bootOf(grant)) await instance.wait(LOOK_MS);
      return instance.effect('end-migration', () => ok(end(grant, 'interrupted')));
    },
    revoke: (grant) =>
      instance.effect('revoke-migration', () => {
        grantRecord(grant).isVoid = true;
        return grantRecord(grant).bootId === undefined ? absent : seen(end(grant, 'interrupted'));
      }),
    isUnchanged: (grant) => instance.effect('compare-state', () => plannedFailure(grant.plan) === 'at-once'),
    discardUndo: (grant) =>
      instance.effect('discard-undo', () => {
        grantRecord(grant).hasClone = false;
        return ok('discarded' as const);
      }),
  };
}
