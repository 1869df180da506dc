// Deploys the build that serves in staging to production. The deployment itself is an ordinary one.
import { type Outcome, ok } from '@idunn/kernel';
import { type Binding, isFromGit } from '@idunn/release';
import { resultOf } from '../new-service/add.ts';
import { sharesSource } from '../previews/bindings.ts';
import { readRecord } from '../records.ts';
import { builtLast } from '../verify/dossier.ts';
import { carryBuild, carryCommit } from './carry.ts';
import { whyOtherBuild } from './differences.ts';
import { cannot, membersOf, queue, type StagingChange, type StagingCommand, type StagingWork } from './work.ts';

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
  const reason = `promoted from ${work.target}`;
  const app = await queue(work, orders.slice(0, 1), reason);
  if (!app.ok) return app;
  // The other parts of the repository must not run ahead of the app's migration.
  if (orders.length > 1) work.progress(`Deploying ${work.app.binding.target} before its parts`);
  const result = orders.length > 1 ? await resultOf(work.parts.engine, app.value[0]?.transaction ?? '') : null;
  const isLive = result?.outcome === 'admitted' || result?.outcome === 'unchanged';
  const rest = isLive
    ? await queue({ ...work, signal: new AbortController().signal }, orders.slice(1), reason)
    : ok([]);
  return rest.ok ? ok({ commands: [...app.value, ...rest.value], notes: [] }) : rest;
}

/** Gives production the commit and the files, and returns the command that deploys them. */
async function prepare(work: StagingWork, staging: Binding): Promise<Outcome<StagingCommand>> {
  const { context, drivers, parts, request } = work;
  const [from, target] = [staging.target, staging.staging_of ?? ''];
  const [staged, live] = [await builtLast(context.store, from), await builtLast(context.store, target)];
  const binding = context.fleet.last.fleet.bindings.get(target)?.binding;
  if (staged === null || (await readRecord(context.store, 'target', from))?.down)
    return cannot(`${from} does not serve.`, `Run idunn up ${from} first.`);
  if (live === null || binding === undefined)
    return cannot(`${from} has no counterpart in production.`, 'Deploy one, and name it as staging_of in the binding.');
  const { plan } = staged;
  const { commit } = plan.source;
  if (from === work.target && commit !== (request.commit ?? commit))
    return cannot(`${from} has just got another commit.`, 'Check it, and promote again.');
  const other = whyOtherBuild({ binding: staging, plan }, { binding, plan: live.plan });
  if (other !== null)
    return cannot(other.reason, `${other.remedy} Or build it anew: idunn up ${target} --ref ${commit}`);
  const release = await drivers.hosts.on(plan.machine).release.installed(staged.release);
  if (!release.ok) return release;
  const { build } = release.value;
  // I13
  const permitted = parts.engine.releases.permit(build);
  if (!permitted.ok) return permitted;
  const isThere = live.plan.promoted?.build === build;
  const carried = isThere ? ok(null) : await carryBuild(work, { plan, release: release.value }, live.plan);
  const pushed = carried.ok ? await carryCommit(work, plan, target) : carried;
  return pushed.ok ? ok({ kind: 'up', target, ref: commit, promoted: { from, build } }) : pushed;
}
