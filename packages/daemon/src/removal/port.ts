import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { deleteRecords, type RemovalPort, recordsOf, stopFile } from '@idunn/authority';
import { deleteState, grantFile, removeActivations } from '@idunn/drivers';
import { ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { hasDynamicUser, removeBuilds } from '@idunn/release';
import { removeCertificates } from '../certificates/removal.ts';
import { collectImages } from '../containers.ts';
import type { Drivers } from '../drivers.ts';
import { DAEMON_KINDS, type Ground } from '../ground.ts';
import { listRecords } from '../records.ts';
import { recordedState } from './records.ts';
import { whyNotDeletable } from './state.ts';

interface RemovalDrivers extends Pick<Drivers, 'lease'> {
  readonly workload: Pick<Drivers['workload'], 'retire' | 'clearManagers' | 'releaseUsers'>;
  readonly acme: Pick<Drivers['acme'], 'names' | 'remove'>;
  readonly runner: Pick<Drivers['runner'], 'endAll'>;
}

/** Deletes what this machine keeps of a target. What throws is shown to the operator, and is tried again. */
export function createRemoval(ground: Ground, drivers: RemovalDrivers): RemovalPort {
  const { store, directories, keyring } = ground;
  return {
    async removeState(target) {
      const state = await recordedState(store, target);
      if (state === null) return ok('erased');
      // The command was checked when it was taken. Whoever has claimed the state since then keeps it (I1).
      const why = await whyNotDeletable(ground, drivers, target, state);
      if (why?.code === 'claim-unreadable') throw new Error(why.reason);
      await drivers.lease.release(state);
      if (why === null) await deleteState(state);
      else ground.log.warn({ part: 'removal', refusal: why }, `the state of ${target} is kept`);
      return ok('erased');
    },
    async removeFiles(target, by) {
      const launched = (await listRecords(store, 'activation', target)).map(({ activation }) => activation);
      await removeActivations(drivers.workload, directories.runtime, target, launched);
      const cleared = await drivers.workload.clearManagers(target);
      if (!cleared.ok) throw new Error(cleared.refusal.reason);
      const launches = (await listRecords(store, 'plan', target)).flatMap(({ plan }) => plan.launch ?? []);
      const dynamic = launches.find(hasDynamicUser);
      if (dynamic !== undefined) await drivers.workload.releaseUsers(target, dynamic);
      await removeBuildsOf(ground, drivers, target);
      const stops = [stopFile(directories.state, 'freeze', target), stopFile(directories.state, 'hold', target)];
      const caches = await gitCaches(join(directories.cache, 'git'), target);
      for (const path of [join(directories.logs, target), ...stops, ...caches]) await removeTree(path);
      await removeCertificates(store, drivers.acme, target);
      await removeTree(join(directories.state, 'pushes', target));
      await removeTree(grantFile(join(directories.state, 'migrations'), target));
      await keyring.remove(target);
      await ground.secrets.removeAll(target, by);
      for (const kind of DAEMON_KINDS) {
        const keys = (await recordsOf(store, kind, target)).map(({ key }) => key);
        await deleteRecords(store, keys);
      }
      const state = await recordedState(store, target);
      if (state !== null) await drivers.lease.release(state);
      return ok('erased');
    },
  };
}

export async function removeBuildsOf(ground: Ground, { runner }: RemovalDrivers, target: string): Promise<void> {
  const { store, directories, authority, machine } = ground;
  const plans = await listRecords(store, 'plan', null);
  const inputsOf = (isOwn: boolean) =>
    plans.flatMap(({ plan }) => ((plan.target === target) === isOwn ? plan.inputs.map(({ sha256 }) => sha256) : []));
  const shared = new Set(inputsOf(false));
  const inputs = inputsOf(true).filter((input) => !shared.has(input));
  const recorded = new Set((await listRecords(store, 'incarnation', target)).map(({ release }) => release.release));
  const { keyId } = authority.record;
  await removeBuilds({ target, directories, recorded, keyId, inputs, runner, clock: machine.clock });
  await collectImages(ground);
}

/** Each user that has read repositories has object caches of its own. */
async function gitCaches(root: string, target: string): Promise<readonly string[]> {
  const readers = (await readdir(root).catch(() => [])).filter((name) => /^reader-\d+$/.test(name));
  return ['.', ...readers].flatMap((reader) =>
    ['git', 'modules', 'pushed'].map((end) => join(root, reader, `${target}.${end}`)),
  );
}
