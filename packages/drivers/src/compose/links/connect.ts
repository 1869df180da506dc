// Connects a starting project to other services: by its shared networks, and by the relays of its links.
import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import type { PlacedAttachment } from './attachments.ts';
import { rememberNames } from './named.ts';
import { joinSharedNetworks, leaveSharedNetworks, type Staying } from './networks.ts';
import { ensureRelays, removeRelays } from './relays.ts';

/** Call it once the project's own networks exist. Returns the attachments that the new containers must get. */
export async function connectProject(
  context: ComposeContext,
  project: RunnableProject,
  staying: Staying,
  signal: AbortSignal,
): Promise<Outcome<readonly PlacedAttachment[]>> {
  const { target, release, named = [], placement } = project;
  if (!placement.isCopy) await rememberNames(context, target, { release, named });
  // C2: a copy gets no relay, because that would lead to the live service.
  const relayed = placement.isCopy ? ok('none') : await ensureRelays(context, project, signal);
  return relayed.ok ? joinSharedNetworks(context, project, staying) : relayed;
}

/** Call it once the live project's containers are gone. Safe to repeat. */
export async function disconnectProject(context: ComposeContext, target: string): Promise<Outcome<unknown>> {
  const removed = await removeRelays(context, target);
  return removed.ok ? leaveSharedNetworks(context, target) : removed;
}
