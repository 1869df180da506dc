import type { Client } from '@idunn/client';
import type { Context } from '../context.ts';
import { printable, printLines } from '../render/print.ts';

/** The region's services, each with the other machine that runs it, or else `null`. Empty outside a region. */
export async function regionHomes(client: Client): Promise<ReadonlyMap<string, string | null>> {
  const view = await client.region();
  if (!view.ok) return new Map();
  const { services, machine } = view.value;
  return new Map(services.map(({ service, home }) => [service, home === machine ? null : home]));
}

/**
 * Says which machines lack the new release of a static site. It also says that a deployed service is about to move, as
 * a new one does if another machine has more room.
 */
export async function tellRegion({ client, environment }: Context, target: string): Promise<void> {
  const view = await client.region();
  const service = view.ok ? view.value.services.find((one) => one.service === target) : undefined;
  if (service?.site !== undefined) {
    const confirmed = await client.askRegion({ action: 'confirm-site', service: target });
    const lacking = confirmed.ok ? confirmed.value.unconfirmed : [confirmed.refusal.reason];
    const notes = lacking.map((why) => `! Not on every machine yet. ${printable(why)}`);
    printLines(environment.out, notes.length > 0 ? notes : [`Every machine serves ${target} from its own disk.`]);
  }
  if (service?.requested !== undefined)
    printLines(environment.out, [`${target} now moves to ${service.requested}. Every machine takes its commands.`]);
}
