// Deploys the build that serves in a staging to the environment above. The deployment itself is an ordinary one.

import { type AnyPlan, type Binding, isFromGit } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { sourceRequest } from '@idunn/release';
import { readRecord } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { sharesSource } from '../previews/bindings.ts';
import { hasNoRepository } from '../project-binding/stage.ts';
import { whyOtherBuild } from './differences.ts';
import { endNaming, nameOfServed } from './image-name.ts';
import { buildVariables } from './production.ts';
import { cannot, membersOf, type StagingChange, type StagingCommand, type StagingWork } from './work.ts';

export async function promote(work: StagingWork): Promise<Outcome<StagingChange>> {
  const [staging, ...parts] = membersOf(work);
  if (staging === undefined) throw new TypeError('the order has this staging');
  const orders: StagingCommand[] = [];
  await using namings = new AsyncDisposableStack();
  for (const member of [staging, ...parts.filter((part) => sharesSource(part, staging))]) {
    const target = counterpartOf(work, member);
    if (!target.ok) return target;
    namings.defer(() => endNaming(work.context, target.value));
    const order = await prepare(work, member, target.value);
    if (!order.ok) return order;
    orders.push(order.value);
  }
  const skipping = work.skipped.length > 0 ? `, skipping ${work.skipped.join(', ')}` : '';
  const commands = await work.production.deploy(orders, `promoted from ${work.target}${skipping}`);
  return commands.ok ? ok({ commands: commands.value, notes: [] }) : commands;
}

/** The service of the upper environment that gets a member's build. Both stand for the same service of production. */
function counterpartOf(
  { context, upper }: StagingWork,
  { target, staging_of: original = '' }: Binding,
): Outcome<string> {
  if (upper.staging_of === undefined) return ok(original);
  const found = membersOf({ context, target: upper.target }).find((member) => member.staging_of === original);
  if (found !== undefined) return ok(found.target);
  const remedy = `Production got ${original} after ${upper.target} was added. Remove that staging, and add it again.`;
  return cannot(`${upper.target} has no part that could get the build of ${target}.`, remedy);
}

/** Gives `target` the commit and the files, and returns the command that deploys them. */
async function prepare(work: StagingWork, staging: Binding, target: string): Promise<Outcome<StagingCommand>> {
  const { context, drivers, parts, request, production } = work;
  const from = staging.target;
  const staged = await builtLast(context.store, from);
  if (staged === null || (await readRecord(context.store, 'target', from))?.down)
    return cannot(`${from} does not serve.`, `Run idunn up ${from} first.`);
  const live = await production.read(target);
  if (!live.ok) return live;

  const { plan } = staged;
  const { commit } = plan.source;
  if (from === work.target && commit !== (request.commit ?? commit))
    return cannot(`${from} has just got another commit.`, 'Check it, and promote again.');
  if (!isFromGit(staging.source)) return prepareImage(work, staging, plan, target);
  const mismatch =
    (await whyBehind(work, staging, commit, live.value.plan)) ??
    whyOtherBuild({ variables: await buildVariables(work, staging), plan }, live.value);
  if (mismatch !== null)
    return cannot(mismatch.reason, `${mismatch.remedy} Or build it anew: idunn up ${target} --ref ${commit}`);

  const release = await drivers.hosts.on(plan.machine).release.installed(staged.release);
  if (!release.ok) return release;
  const { build } = release.value;
  // A revoked build must not be promoted (I13).
  const permitted = parts.engine.releases.permit(build);
  if (!permitted.ok) return permitted;
  const received = await production.receive({ plan, release: release.value }, live.value.plan);
  return received.ok ? ok({ kind: 'up', target, ref: commit, promoted: { from, build } }) : received;
}

/**
 * A ready-made image is promoted by its digest, even if its tag has moved since. The binding gets the image's name
 * too, so that a later `up` does not go back to the former tag. It keeps that name only while the image serves.
 */
async function prepareImage(
  work: StagingWork,
  staging: Binding,
  plan: AnyPlan,
  target: string,
): Promise<Outcome<StagingCommand>> {
  const [{ commit }, bound] = [plan.source, staging.source.image];
  if (bound === undefined) return cannot(`${staging.target} is a server, and has no build.`, `Run idunn up ${target}.`);
  const image = nameOfServed(plan.source, bound);
  const named = await work.production.nameImage?.(target, { image, commit });
  if (named === undefined) {
    const reason = `The settings of ${target} are on another machine of the region.`;
    return cannot(reason, `Run this there: idunn up ${target} --image ${image}`);
  }
  return named.ok ? ok({ kind: 'up', target, ref: commit }) : named;
}

/**
 * Refuses a commit that does not contain production's, so that a promotion does not silently undo a hotfix. A plain
 * folder has no Git history, and is not checked.
 */
async function whyBehind({ drivers, signal }: StagingWork, staging: Binding, commit: string, live: AnyPlan) {
  const minimumRevision = live.source.commit;
  if (minimumRevision === commit || hasNoRepository(staging)) return null;
  const resolved = await drivers.source.resolve(
    { ...sourceRequest(staging, 'pinned-object', commit), minimumRevision },
    signal,
  );
  if (resolved.ok) return null;
  if (resolved.refusal.code !== 'minimum-revision-unproven') return resolved.refusal;
  const reason = `${live.target} runs ${minimumRevision.slice(0, 12)}, and ${staging.target} lacks that commit.`;
  return { reason, remedy: `Merge it, and run idunn up ${staging.target}.` };
}
