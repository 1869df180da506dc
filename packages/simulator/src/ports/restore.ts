import type { RestorePort } from '@idunn/authority';
import { ok, refusal, refused, restoreSourceOf } from '@idunn/kernel';
import type { World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';
import { foreignClaim, storesOf } from './lease.ts';
import { serverAway } from './postgres.ts';

/** Simulated backup files. `damaged` fails its check; `vanishing` passes it, and is gone when it is needed. */
export const BACKUPS = { good: '/backups/good', damaged: '/backups/damaged', vanishing: '/backups/vanishing' } as const;
/** The epoch that every simulated backup was taken under, perhaps in another fleet. */
export const BACKUP_EPOCH = 40;

/**
 * Marks a digest as "restore only the files". As in the real driver, this is how the restore's intent records that the
 * database is kept.
 */
const onlyFiles = (digest: string): string => `files ${digest}`;

/** The only path of a simulated backup that holds a database. */
export const DATABASE_PATH = 'db';

/** As in the real driver, a single path has its backup's version only if it holds a database. */
function versionOf(world: World, source: string) {
  const { file, path = DATABASE_PATH } = restoreSourceOf(source);
  return path === DATABASE_PATH ? world.backupVersions.get(file) : undefined;
}

/** Replaces the rows of simulated stores one by one, so that a crash may come between any two. */
export function fakeRestore(world: World, instance: EngineInstance): RestorePort {
  return {
    verify: ({ file, plan, keepsDatabase }) =>
      instance.effect('verify-backup', () =>
        file === BACKUPS.damaged
          ? refused(refusal('backup-damaged', `${file} has another digest.`))
          : ok({
              digest: keepsDatabase ? onlyFiles(file) : file,
              takenAt: 'yesterday',
              stateSchema: plan.state?.schema ?? '',
              epoch: BACKUP_EPOCH,
              ...(!keepsDatabase && versionOf(world, file)),
            }),
      ),
    async replace({
      id,
      file,
      plan: { fleet, target, state },
      digest,
      epoch,
      stateSchema,
      over,
      actor,
      replaced = {},
    }) {
      if (state === null) throw new TypeError(`${target} keeps no state`);
      if (file === BACKUPS.vanishing) return refused(refusal('backup-unreadable', `${file} does not exist.`));
      const database = state.postgres === undefined ? null : world.databaseOf(target);
      const root = world.stateOf(target);
      const { stateId } = state;
      const claim = { schema: 'idunn.owner-claim/v1', fleet, target, stateId, highestEpoch: epoch } as const;
      if (root.restore?.id !== id) {
        if (database?.isAway === true) return instance.read(serverAway);
        if (digest !== file && digest !== onlyFiles(file))
          return refused(refusal('restore-failed', `${file} has changed since it was verified.`));
        const foreign = foreignClaim(root.claim, claim, over);
        if (foreign !== null) return refused(foreign);
      }
      const step = (name: string, work: () => void): Promise<void> =>
        instance.effect(name, () => {
          if (root.restore?.id !== id || !root.restore.isWhole) work();
        });
      if (restoreSourceOf(file).path !== undefined) {
        // One path leaves the claim and the rows as they are.
        for (const isWhole of [false, true]) {
          await step(isWhole ? 'end-exchange' : 'begin-exchange', () => {
            root.restore = { id, isWhole };
            world.ledger.note({ kind: 'exchange', target, isWhole });
          });
        }
        return ok({ keptIn: [`/kept/${id}`] });
      }
      await step('begin-exchange', () => {
        database?.lockOut(database.writers);
        const revised = state.sharedWriters ? world.databaseOf(target) : database;
        if (revised !== null && digest === file) revised.revision = revised.backups.get(file) ?? 0;
        world.backupVersions.set(`/backups/${id}`, replaced);
        root.claim = claim;
        root.restore = { id, isWhole: false };
        root[state.lease].clear();
        world.ledger.note({ kind: 'exchange', target, isWhole: false });
        world.ledger.note({ kind: 'claimed', root: target, fleet });
      });
      for (const store of storesOf(state)) {
        await step('place-store', () => {
          root[state.lease].set(store, { stateId, epoch, activation: null, release: null, stateSchema, nonce: null });
          world.ledger.note({ kind: 'row', store: `${target}/${store}`, epoch, activation: null });
        });
      }
      await step('end-exchange', () => {
        root.restore = { id, isWhole: true };
        world.ledger.note({ kind: 'exchange', target, isWhole: true });
        world.ledger.note({ kind: 'migration', target, step: 'put-back', file, asked: actor === 'ops' });
      });
      return ok({ keptIn: [`/backups/${id}`] });
    },
  };
}
