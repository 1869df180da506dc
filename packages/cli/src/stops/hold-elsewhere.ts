import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered, type Client, FLEET_FILE, THIS_MEMBER } from '@idunn/client';
import { type CommonOptions, openContext, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { regionHomes } from '../region/homes.ts';
import { renderStop, type StopDocument } from './render.ts';

/**
 * Sends a `hold` command to the region's machine that runs the service, because a hold has an effect only there.
 * Returns the exit code, or `null` if the caller must handle the command locally.
 */
export async function holdElsewhere(
  environment: Environment,
  verb: 'engage' | 'clear' | 'status',
  target: string,
  { reason, ...options }: CommonOptions & { readonly reason?: string },
): Promise<number | null> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return null;
  const { client, located, style } = opened.value;

  // Read the fleet's file first, so that a hold outside a region never waits for the daemon.
  const fleet = await readFile(join(located.directory, FLEET_FILE), 'utf8').catch(() => '');
  const home = /^\s*\[region]/m.test(fleet) ? (await regionHomes(client)).get(target) : null;
  if (!home) return null;

  const state = verb === 'engage' ? 'engaged' : 'clear';
  const request = { kind: 'hold', target, state, ...(reason !== undefined && { reason }) } as const;
  // Clear this machine's hold too. It would otherwise take effect when the service moves here.
  if (verb === 'clear') await client.on(THIS_MEMBER).setStop(request);
  const holdState: Promise<Answer<HoldState>> =
    verb === 'status' ? readHold(client.on(home), target) : client.setStop(request);
  const commonFields = {
    schema: 'idunn.stop/v1',
    kind: 'hold',
    target,
    file: `on ${home}`,
    clearedBy: `idunn hold clear ${target}`,
  } as const;
  const answer = holdState.then((hold) => (hold.ok ? answered({ ...hold.value, ...commonFields, also: [] }) : hold));
  return show(opened.value, answer, (hold) => renderStop(hold, style));
}

type HoldState = Pick<StopDocument, 'state' | 'by' | 'reason' | 'since'>;

async function readHold(client: Client, target: string): Promise<Answer<HoldState>> {
  const status = await client.status(target);
  if (!status.ok) return status;
  const { hold, incidents = [] } = status.value.targets[0] ?? {};
  const fault = incidents.find(({ code }) => code === 'hold-unreadable');
  if (hold && !fault) return answered({ ...hold, state: 'engaged' });
  return answered({ state: fault ? 'unreadable' : 'absent', by: null, reason: fault?.detail ?? null, since: null });
}
