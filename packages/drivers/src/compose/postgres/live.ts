// Upgrades the live data as a deployment's migration. If it fails, Idunn's engine restores the snapshot.
import type { MigrationEnd, MigrationGrant } from '@idunn/authority';
import { messageOf } from '@idunn/kernel';
import { stateOf } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { orThrow } from '../data/base-backup.ts';
import { livePlacement } from '../names.ts';
import { containersOf } from '../run/engine-api.ts';
import { prepareProject } from '../run/prepare.ts';
import { clearCopy, onCopy } from '../trial/copy.ts';
import { findUpgrades } from './find.ts';
import { describeUpgrade } from './judge.ts';
import { upgradeData } from './upgrade.ts';

export async function upgradeLive(
  context: ComposeContext,
  grant: MigrationGrant,
  signal: AbortSignal,
): Promise<MigrationEnd> {
  const beganMs = context.clock.monotonicMs();
  const end = await upgradeGranted(context, grant, signal).then(
    (detail) => ({ outcome: 'succeeded', detail }) as const,
    (error: unknown) => ({ outcome: signal.aborted ? 'interrupted' : 'failed', detail: messageOf(error) }) as const,
  );
  return { ...end, tookMs: Math.round(context.clock.monotonicMs() - beganMs) };
}

async function upgradeGranted(context: ComposeContext, grant: MigrationGrant, signal: AbortSignal): Promise<string> {
  const { target } = grant.plan;
  const placement = livePlacement(context, target, stateOf(grant.plan));
  const running = orThrow(await containersOf(context, placement.name)).find(({ isRunning }) => isRunning);
  if (running !== undefined) throw new Error(`The container ${running.service} still runs.`);
  const prepare = async ({ plan, release }: Pick<MigrationGrant, 'plan' | 'release'>) =>
    orThrow(await prepareProject(context, { target, release, launch: plan.launch }, placement, signal));
  const [old, next] = [grant.incumbent ? await prepare(grant.incumbent) : null, await prepare(grant)];
  const upgrades = orThrow(await findUpgrades(context, { data: placement.data, old, next, leavesData: false }, signal));
  if (upgrades.map(({ service }) => service).join() !== grant.upgrades?.join())
    throw new Error('The databases are not those of the rehearsal.');
  orThrow(await upgradeData(context, { old, next, upgrades }, signal));
  return `upgraded ${upgrades.map(describeUpgrade).join(', ')}`;
}

/** Removes the containers that a dead daemon left on the live data. Throws unless they are gone (I10). */
export async function endUpgrade(context: ComposeContext, { plan }: MigrationGrant): Promise<void> {
  const placement = livePlacement(context, plan.target, stateOf(plan));
  orThrow(await onCopy(context, { ...placement, kind: 'upgrade' }, clearCopy));
}
