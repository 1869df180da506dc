// Production's side of a promotion and a copy, on the daemon that runs it.
import type { Readable } from 'node:stream';
import { lastServed } from '@idunn/authority';
import type { Binding } from '@idunn/config';
import { openScrubbed, type ScrubOrder } from '@idunn/host';
import { digestJson, type Outcome, ok, refused } from '@idunn/kernel';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { BackupKeeper } from '../../data/backups/manager.ts';
import { restoredElsewhere } from '../../data/offsite/markers.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { storedText } from '../../projects/previews.ts';
import { refuseBusy } from '../domains/apply.ts';
import { resultOf } from '../new-service/add.ts';
import { carryBuild, carryCommit, tooOldOrAway } from './carry.ts';
import type { PromotionSide } from './differences.ts';
import { beginNaming, followImage, withImage } from './image-name.ts';
import { saveBindingText } from './order.ts';
import { type CopyDownOrder, cannot, type ProductionPort, queue, type StagingCall } from './work.ts';

const notServing = (target: string): Outcome<never> =>
  cannot(`${target} has never served, or is moving.`, `Look at idunn status ${target}, and run idunn up ${target}.`);

/** The variables of a binding's build steps. They are only compared, so a secret appears as the digest of its value. */
export async function buildVariables(call: StagingCall, binding: Binding): Promise<PromotionSide['variables']> {
  const variables: Record<string, string | null> = {};
  for (const [name, value] of Object.values(binding.runner).flatMap(({ environment }) => Object.entries(environment))) {
    const text = typeof value === 'string' ? value : await storedText(call, binding, value.secret);
    variables[name] = typeof value === 'string' ? value : text && digestJson(text);
  }
  return variables;
}

export const ownProduction = (call: StagingCall): ProductionPort => ({
  async read(target) {
    const marker = call.parts.markerOf?.(target);
    if (marker !== undefined) return refused(restoredElsewhere(marker));
    const { store, fleet } = call.context;
    const [live, bound] = [await builtLast(store, target), (await fleet.read(target)).fleet.bindings.get(target)];
    if (live === null || bound === undefined || (await readRecord(store, 'target', target))?.down?.left)
      return notServing(target);
    return ok({ plan: live.plan, variables: await buildVariables(call, bound.binding) });
  },

  async receive(staged, live) {
    const carried = live.promoted?.build === staged.release.build ? ok(null) : await carryBuild(call, staged, live);
    return carried.ok ? carryCommit(call, staged.plan, live.target) : carried;
  },

  async nameImage(target, named) {
    const { context } = call;
    const followed = await followImage(context, target);
    if (!followed.ok) return followed;
    const [live, bound] = [await builtLast(context.store, target), context.fleet.last.fleet.bindings.get(target)];
    if (live === null || bound === undefined) return notServing(target);
    const { image } = bound.binding.source;
    if (image === undefined) return cannot(`${target} runs no ready-made image.`, 'Add its staging again.');
    if (image === named.image) return ok(null);
    // A command that is ahead in the queue would be planned with the new image.
    if ((await readRecord(context.store, 'target', target))?.queue.length) return refuseBusy(target);
    const begun = await beginNaming(context, bound, named, { image, commit: live.plan.source.commit });
    return begun.ok ? saveBindingText(call, bound, withImage(bound, named.image), 'source.image') : begun;
  },

  async deploy(orders, reason) {
    const app = await queue(call, orders.slice(0, 1), reason);
    if (!app.ok || orders.length === 1) return app;
    // The other parts of the repository must not run ahead of the app's migration.
    call.progress('Deploying the app before its parts');
    const result = await resultOf(call.parts.engine, app.value[0]?.transaction ?? '');
    if (result?.outcome !== 'admitted' && result?.outcome !== 'unchanged') return app;
    const rest = await queue({ ...call, signal: new AbortController().signal }, orders.slice(1), reason);
    return rest.ok ? ok([...app.value, ...rest.value]) : rest;
  },

  scrubbed: (target, order) => scrubbedBackup(call, target, order),
});

async function scrubbedBackup(call: StagingCall, target: string, copy: CopyDownOrder): Promise<Outcome<Readable>> {
  const { context, drivers, parts, by, signal, progress } = call;
  const running = await runnableRelease(call, target);
  if (!running.ok) return running;
  const keeper = new BackupKeeper(context, drivers, parts.engine);
  const backup = await keeper.forPreview({ target, version: null, by }, signal, () => progress(`Backing up ${target}`));
  return backup.ok ? scrubOnMachine(call, { ...copy, ...running.value, file: backup.value.file }) : backup;
}

/** The release that serves a target, if it may run on a copy. */
export async function runnableRelease(
  { context, parts }: StagingCall,
  target: string,
): Promise<Outcome<Pick<ScrubOrder, 'plan' | 'release'>>> {
  const marker = parts.markerOf?.(target);
  if (marker !== undefined) return refused(restoredElsewhere(marker));
  const record = await readRecord(context.store, 'target', target);
  const served = record && record.down?.left !== true && lastServed(record);
  const plan = served && (await readServicePlan(context.store, served.plan));
  if (!served || !plan) return notServing(target);
  // A revoked build must not run (I13).
  const permitted = parts.engine.releases.permit(served.build);
  return permitted.ok ? ok({ plan, release: served.release }) : permitted;
}

export async function scrubOnMachine(
  { drivers, signal, progress }: StagingCall,
  order: ScrubOrder,
): Promise<Outcome<Readable>> {
  const { plan } = order;
  const note = ({ text }: { readonly text: string }): void => progress(text);
  const agent = drivers.hosts.agentOf(plan.machine);
  if (agent === null) return openScrubbed(drivers.hosts.local, order, signal, note);
  return agent.transfers?.scrubbed(order, signal, note) ?? tooOldOrAway(plan.machine);
}
