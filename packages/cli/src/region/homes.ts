import type { Client } from '@idunn/client';
import type { Context } from '../context.ts';
import { printLines } from '../render/print.ts';

/** The region's services, each with the other machine that runs it, or else `null`. Empty outside a region. */
export async function regionHomes(client: Client): Promise<ReadonlyMap<string, string | null>> {
  const view = await client.region();
  if (!view.ok) return new Map();
  const { services, machine } = view.value;
  return new Map(services.map(({ service, home }) => [service, home === machine ? null : home]));
}

/** Says that a deployed service is about to move, as a new one does if another machine has more room. */
export async function tellMove({ client, environment }: Context, target: string): Promise<void> {
  const view = await client.region();
  const to = view.ok ? view.value.services.find(({ service }) => service === target)?.requested : undefined;
  if (to !== undefined)
    printLines(environment.out, [`${target} now moves to ${to}. Every machine takes its commands.`]);
}
