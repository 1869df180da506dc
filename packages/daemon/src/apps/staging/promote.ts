// Deploys the build that serves in staging to production. The deployment itself is an ordinary one.

import { type AnyPlan, type Binding, isFromGit } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { sourceRequest } from '@idunn/release';
import { readRecord } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { sharesSource } from '../previews/bindings.ts';
import { hasNoRepository } from '../project-binding/stage.ts';
import { whyOtherBuild } from './differences.ts';
import { buildVariables } from './production.ts';
import { cannot, membersOf, type StagingChange, type StagingCommand, type StagingWork } from './work.ts';

export async function promote(work: StagingWork): Promise<Outcome<StagingChange>> {
  const [staging, ...parts] = membersOf(work);
  if (staging === undefined || !isFromGit(staging.source)) {
    const remedy = `Run idunn up ${work.app.binding.target} --image ${staging?.source.image ?? 'IMAGE'}`;
    return cannot(`${work.target} runs a ready-made image, so it has no build.`, remedy);
  }
  const orders: StagingCommand[] = [];
  for (const member of [staging, ...parts.filter((part) => sharesSource(part, staging))]) {
    const order = await prepare(work, member);
    if (!order.ok) return order;
    orders.push(order.value);
  }
  const commands = await work.production.deploy(orders, `promoted from ${work.target}`);
  return commands.ok ? ok({ commands: commands.value, notes: [] }) : commands;
}

/** Gives production the commit and the files, and returns the command that deploys them. */
async function prepare(work: StagingWork, staging: Binding): Promise<Outcome<StagingCommand>> {
  const { context, drivers, parts, request, production } = work;
  const [from, target] = [staging.target, staging.staging_of ?? ''];
  const staged = await builtLast(context.store, from);
  if (staged === null || (await readRecord(context.store, 'target', from))?.down)
    return cannot(`${from} does not serve.`, `Run idunn up ${from} first.`);
  const live = await production.read(target);
  if (!live.ok) return live;

  const { plan } = staged;
  const { commit } = plan.source;
  if (from === work.target && commit !== (request.commit ?? commit))
    return cannot(`${from} has just got another commit.`, 'Check it, and promote again.');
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
