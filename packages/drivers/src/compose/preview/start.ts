// What a preview needs once its mounts and its network exist, and before a container starts.
import { chown } from 'node:fs/promises';
import { type Outcome, ok, pause, type Refusal, refusal, refused } from '@idunn/kernel';
import { changeOwnersBelow } from '@idunn/system';
import type { FileOwner } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject, StartOrders } from '../ports.ts';
import { hasSubpaths, withSubpaths } from '../run/nested-mounts.ts';
import { walk } from '../run/pinned.ts';
import { previewUser } from './confine.ts';
import { closeBridge, linkTo } from './network.ts';

/** The pause before another attempt to create the network link. */
const RETRY_MS = 1_000;
const NEEDS_ROOT = /permission denied|not permitted|EACCES|EPERM|\b(?:as|be) root\b/i;

/** Returns the orders for the start, which also link the router to each website. */
export async function preparePreview(
  context: ComposeContext,
  { model, placement, launch }: RunnableProject,
  orders: StartOrders,
): Promise<Outcome<StartOrders>> {
  if (withSubpaths(model, context.fleet, placement) !== null && !(await hasSubpaths(context))) {
    const reason = 'One container mounts a path inside the mount of another, which could swap it for a link.';
    const remedy = 'Upgrade to Docker 26 and Compose 2.26, or make the outer mount read-only.';
    return refused(refusal('compose-mount-unsafe', reason, { remedy }));
  }
  const user = await previewUser(context, launch);
  if (!user.ok) return user;
  if (user.value !== null) await giveData(placement.data, user.value);
  for (const { name = '' } of Object.values(model.networks ?? {})) {
    const closed = await closeBridge(context, name);
    if (!closed.ok) return closed;
  }
  if (placement.isCopy) return ok(orders);
  return ok({
    ...orders,
    async isServing(address, website) {
      const linked = await linkTo(address);
      if (linked.ok) return (await orders.isServing?.(address, website)) ?? true;
      await pause(context.timers, RETRY_MS);
      return `cannot be reached. ${linked.refusal.reason}`;
    },
  });
}

/** Makes the preview's user own the data. An entry point that is not root cannot `chown` its volume itself. */
async function giveData(data: string, user: FileOwner): Promise<void> {
  for (const directory of ['volumes', 'files', 'beside']) {
    await using there = await walk(data, directory);
    if (!there.found?.status.isDirectory()) continue;
    await changeOwnersBelow(there.found, () => user);
    await chown(there.found.path, user.uid, user.gid);
  }
}

/** Adds advice to a container's failure if its last lines suggest that it needed root. */
export function withRootAdvice(failure: Refusal): Refusal {
  const { lastLines = [] } = Object(failure.detail) as { readonly lastLines?: readonly string[] };
  if (!lastLines.some((line) => NEEDS_ROOT.test(line))) return failure;
  const advice = 'A preview has no root. Skip chown and su unless id -u is 0, or use an image that runs as any user.';
  return { ...failure, reason: `${advice} ${failure.reason}` };
}
