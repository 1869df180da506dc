// Creates containers before their start, if they need something that a compose file cannot say.
import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { PlacedAttachment } from '../links/attachments.ts';
import { connectContainers } from '../links/networks.ts';
import type { ModelService } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { composeUp } from './compose-up.ts';
import type { ProjectContainer } from './engine-api.ts';
import type { ContainerFeed } from './feed.ts';
import { copiesToGiveBack, giveBack } from './give-back.ts';
import { freeSlots, hasOwnVolumes, mountsOfSlot, slotOfMount } from './own-volumes.ts';
import { countOf, RUN_LABEL } from './services.ts';

interface Creation {
  readonly project: RunnableProject;
  readonly attachments: readonly PlacedAttachment[];
  readonly feed: ContainerFeed;
  readonly signal: AbortSignal;
}

/** Starts the containers of `services`, beside the `spared` ones of another version. Safe to repeat. */
export async function startServices(
  context: ComposeContext,
  { project, attachments, feed, signal }: Creation,
  services: readonly string[],
  spared: readonly ProjectContainer[],
): Promise<Outcome<unknown>> {
  const definitionOf = (name: string): ModelService => project.model.services[name] ?? {};
  const ownAmong = (containers: readonly ProjectContainer[], name: string): readonly ProjectContainer[] =>
    containers.filter(({ id, service }) => service === name && !spared.some((one) => one.id === id));
  const found = services.map(definitionOf).some(hasOwnVolumes) ? await feed.containers(0) : ok([]);
  if (!found.ok) return found;
  const free = services.map((name) => [name, freeSlots(definitionOf(name), ownAmong(found.value, name))] as const);
  const copies = await copiesToGiveBack(context, project, services);
  const needsMore = copies.length > 0 || attachments.some(({ service }) => services.includes(service));
  const rounds = Math.max(Number(needsMore), ...free.map(([, slots]) => slots.length));

  // Each round adds one container to each service that has a free slot.
  for (let round = 0; round < rounds; round++) {
    const overrides = free.flatMap(([name, slots]) => {
      const [service, slot] = [definitionOf(name), slots[round]];
      if (slot === undefined) return [];
      const volumes = mountsOfSlot(service, slot).filter((mount) => slotOfMount(mount) !== undefined);
      const count = countOf(service) - slots.length + round + 1;
      return { name, count, service: { volumes, labels: { [RUN_LABEL.slot]: String(slot) } } };
    });
    const created = await composeUp(context, project, services, signal, { spared, createOnly: overrides });
    if (!created.ok) return created;
  }

  const created = needsMore ? await feed.containers(0) : ok([]);
  if (!created.ok) return created;
  for (const copy of copies) {
    const container = ownAmong(created.value, copy.service)[copy.slot - 1];
    if (container?.hasRun === false) await giveBack(context, project.target, copy, container, signal);
  }
  const unstarted = services.flatMap((name) => ownAmong(created.value, name)).filter(({ hasRun }) => !hasRun);
  const connected = await connectContainers(context, attachments, unstarted);
  return connected.ok ? composeUp(context, project, services, signal, { spared }) : connected;
}
