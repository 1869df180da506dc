import { join } from 'node:path';
import type { EngineApi } from '@idunn/authority';
import type { Removal } from '@idunn/client';
import { serverStoreOf } from '@idunn/config';
import { backupDirectory } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { stateEntries } from '@idunn/stores';
import { type DaemonContext, RECORDS } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { backupSettings } from '../../data/backups/settings.ts';
import { ownDataDeps, questionsOnRemoval } from '../../projects/own-data.ts';
import { deletablePart, recordedPlan, recordedState } from './records.ts';
import { secretsOfData } from './secrets.ts';
import { whyServerStays } from './servers.ts';
import { hostUnlessRemoved, whyDataStays, whyNotDeletable } from './state.ts';

/** Lists the state that a removal would delete, and everything it would leave. Refuses as the removal would. */
export async function previewRemoval(
  context: DaemonContext,
  drivers: Drivers,
  engine: EngineApi,
  { target, deleteState }: { readonly target: string; readonly deleteState: boolean },
  isRestoredElsewhere: boolean,
): Promise<Outcome<Removal>> {
  const { fleet, directories, store } = context;
  const [freeze] = (await engine.target(target))?.freezes ?? [];
  if (freeze !== undefined) {
    const reason = `${target} is under the freeze of ${freeze.by}: ${freeze.reason}`;
    return refused(refusal('removal-frozen', reason, { remedy: `Clear it first: ${freeze.clearedBy}` }));
  }
  const serverRefusal = await whyServerStays(fleet.last, (user) => recordedPlan(store, user), { target, deleteState });
  if (serverRefusal !== null) return refused(serverRefusal);
  const recorded = deletablePart(await recordedState(store, target), deleteState && isRestoredElsewhere);
  const why = deleteState && recorded !== null ? await whyNotDeletable(context, drivers, target, recorded) : null;
  if (why !== null) return refused(why);
  const dataRefusal = deleteState && recorded === null ? await whyDataStays(context, drivers, target) : null;
  if (dataRefusal !== null) return refused(dataRefusal);

  const bound = fleet.last.fleet.bindings.get(target);
  const binding = bound?.binding;
  // Use the machine of the recorded plan. If the target was never sealed on the binding's machine, that machine's owner
  // may not have granted it.
  const machine = (await recordedPlan(store, target))?.machine ?? context.machine.name;
  const isHere = drivers.hosts.hasFilesHere(machine);
  const state = recorded?.state;
  // Prefix a remote path with its machine, so that it is not mistaken for a local one.
  const shown = (path: string): string => (isHere ? path : `${machine}:${path}`);
  const host = hostUnlessRemoved(drivers, machine);
  const existing = async (paths: readonly string[]): Promise<string[]> => {
    const real = await host?.upkeep.realPaths(target, paths);
    return paths.filter((_, at) => typeof real?.[at] === 'string');
  };

  const stores = state === undefined ? [] : stateEntries(state).map((entry) => join(state.root, entry));
  const boundRoot = binding?.node === machine ? binding.state?.root : undefined;
  const roots = await existing([...new Set([state?.root, boundRoot])].filter((root) => root !== undefined));
  // An older agent reports every path of a state as missing. In that case all stores are listed, because the command
  // would skip its backup if there were none (I10).
  const isUnknown = !isHere && host !== null && state !== undefined && !roots.includes(state.root);

  // `state.backup_root` is a path only on the machine that the binding names.
  const locationsOn = (node: string) =>
    [undefined, ...(binding?.node === node ? [binding] : [])].map((one) => backupSettings(target, one).location);
  const backups = new Set(
    locationsOn(isHere ? machine : context.machine.name).map((one) => backupDirectory(directories, one)),
  );
  const remoteBackups = new Set<string>();
  for (const location of isHere || state === undefined ? [] : locationsOn(machine)) {
    const listed = await host?.backups?.list(location);
    if (listed?.ok && listed.value.backups.length > 0) remoteBackups.add(shown(listed.value.directory));
  }

  const leftovers = [
    ...[...backups].map((path) => ({ what: 'backups', path }) as const),
    { what: 'binding', path: bound?.document.file ?? join(fleet.directory, 'bindings', `${target}.toml`) },
    { what: 'steward-freeze', path: binding?.steward?.store },
    { what: 'history', path: join(directories.state, RECORDS) },
    { what: 'fleet-logs', path: directories.logs },
  ] as const;
  const localLeftovers = leftovers.flatMap(({ what, path }) => (path === undefined ? [] : [{ what, path }]));
  const real = await drivers.hosts.local.upkeep.realPaths(
    target,
    localLeftovers.map(({ path }) => path),
  );

  const server = serverStoreOf(state);
  const keptSecrets = deleteState ? [] : [...(await secretsOfData(context, target))];
  const questions = host === null ? [] : await questionsOnRemoval(ownDataDeps(context, drivers.hosts, engine), target);
  return ok({
    schema: 'idunn.removal/v1',
    target,
    deleteState,
    stores: (isUnknown ? stores : await existing(stores)).map(shown),
    ...(state && server && { database: state.stateId, server: server.kind }),
    ...(keptSecrets.length > 0 && { keptSecrets }),
    ...(questions.length > 0 && { questions: [...questions] }),
    leaves: [
      ...roots.map(
        (root) => ({ what: deleteState && root === state?.root ? 'state-root' : 'state', path: shown(root) }) as const,
      ),
      ...[...remoteBackups].map((path) => ({ what: 'backups', path }) as const),
      ...localLeftovers.filter((_, at) => real[at] !== null),
    ],
  });
}
