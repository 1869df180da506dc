import { dirname } from 'node:path';
import { readStop, type Stop, stewardCopyFile, stopFile, uidOf, WHOLE_FLEET } from '@idunn/authority';
import { absent, canonicalJson, type Evidence, seen } from '@idunn/kernel';
import type { OwnEntry, RestrictionState, SharedRestrictions } from '@idunn/region';
import { type DaemonContext, OBSERVER_TARGET } from '../../../core/context.ts';
import { sortedNamesIn } from '../../../data/records-tool/context.ts';
import { admittedOf } from '../../../deploy/verify/dossier.ts';
import { fileEntry } from './file-entry.ts';

/** The names of the freezes that stop a deployment of the service. */
export const freezesOf = (service: string): readonly string[] => [
  `freeze/${WHOLE_FLEET}`,
  `freeze/${service}`,
  `steward/${service}`,
];

/** The fleet's freeze, and the operator's and the steward's freeze of each service. */
export async function freezeEntries(
  context: DaemonContext,
  services: readonly string[],
  shared: SharedRestrictions,
): Promise<readonly OwnEntry[]> {
  const { state } = context.directories;
  const read = (file: string, target: string, ownerUid = context.machine.user.uid) =>
    readStop({ file, kind: 'freeze', target, ownerUid });
  // Ignore a directory that cannot be listed. It already stops deployments, and must not stop a failover (I8).
  const files = await sortedNamesIn(dirname(stopFile(state, 'freeze', WHOLE_FLEET))).catch((): string[] => []);
  const entries: OwnEntry[] = [];
  for (const target of [WHOLE_FLEET, ...services]) {
    const [name, file] = [`freeze/${target}`, stopFile(state, 'freeze', target)];
    if (files.includes(`${target}.json`) || (name in shared && (await hasObserver(context)))) {
      entries.push(await fileEntry(name, file, async () => restrictionOf(await read(file, target))));
    }

    const steward = context.fleet.last.fleet.bindings.get(target)?.binding.steward;
    if (steward === undefined) continue;
    const account = await uidOf(steward.user);
    const stewardFreeze = account.kind === 'seen' ? await read(steward.store, target, account.value) : absent;
    if (stewardFreeze.kind === 'unknown') continue;
    const copy = stewardCopyFile(state, target, stewardFreeze);
    const newest = () =>
      read(copy, target).then((copied) => restrictionOf(copied.kind === 'absent' ? stewardFreeze : copied));
    entries.push(await fileEntry(`steward/${target}`, copy, newest));
  }
  return entries;
}

/**
 * A new machine adopts a shared freeze only once it has its observer. The fleet's freeze would block the observer's
 * deployment, and without an observer the machine can take over nothing.
 */
const hasObserver = async ({ store }: DaemonContext): Promise<boolean> =>
  (await admittedOf(store, OBSERVER_TARGET)) !== null;

function restrictionOf(stop: Evidence<Stop>): Evidence<RestrictionState> {
  if (stop.kind !== 'seen') return stop;
  const { record } = stop.value;
  return seen({ text: canonicalJson(record), strictness: Number(record.state === 'engaged') });
}
