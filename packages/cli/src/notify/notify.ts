import type { AddChannelRequest, NotifyChannels } from '@idunn/client';
import { type CommonOptions, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { printLines } from '../render/print.ts';
import { table } from '../render/table.ts';
import { inFleet } from '../secrets/secret.ts';

const URL_LIMIT_BYTES = 2_048;

type Listed = NotifyChannels['channels'][number];

const sends = ({ kind, deployments }: Listed): string =>
  kind === 'heartbeat' ? 'a call every minute' : deployments ? 'incidents and deployments' : 'incidents';

function lastOf({ last, waiting }: Listed): string {
  if (last === null) return 'none since the daemon started';
  const when = `${last.at.slice(0, 16).replace('T', ' ')} UTC`;
  return `${last.outcome} ${when}: ${last.answer}${waiting === 0 ? '' : `; ${waiting} waiting`}`;
}

function renderChannels({ channels }: NotifyChannels): string[] {
  if (channels.length === 0) return ['Nobody is notified. Add a channel with idunn notify add URL.'];
  const rows = channels.map((one) => [one.name, one.kind, one.address, sends(one), lastOf(one)]);
  const mends = channels
    .filter(({ last }) => last?.outcome === 'rejected')
    .map(
      ({ name }) => `${name} gets nothing. Give it a new URL with idunn notify add URL --name ${name}, or remove it.`,
    );
  return [...table([['NAME', 'KIND', 'ADDRESS', 'GETS', 'LAST MESSAGE'], ...rows]), ...mends];
}

const renderAdded = ({ channels }: NotifyChannels): string[] =>
  channels.flatMap((one) => [
    `${one.address} took the test: ${one.last?.answer}`,
    `Added ${one.name}. It gets ${sends(one)}.`,
    ...(one.kind === 'heartbeat' ? ['Have the other side raise its alarm after 5 minutes without a call.'] : []),
  ]);

export const addChannel = (
  environment: Environment,
  given: string | undefined,
  options: CommonOptions & Omit<AddChannelRequest, 'url'>,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    // Contact the daemon first, so that the user types no secret for a daemon that is down or too old.
    const reached = await context.client.channels();
    if (!reached.ok) return refuse(environment, context.json, reached.refusal);
    const prompt = { text: 'URL (hidden): ', endsWith: 'line' } as const;
    const url = (given ?? '-') === '-' ? await environment.secretInput?.(prompt, URL_LIMIT_BYTES) : given;
    const { kind, name, to, from, deployments } = options;
    if (!context.json && environment.err.terminal) printLines(environment.err, ['Sending a test message…']);
    const added = context.client.addChannel({ url: url?.toString() ?? '', kind, name, to, from, deployments });
    return show(context, added, renderAdded);
  });

export const listChannels = (environment: Environment, options: CommonOptions): Promise<number> =>
  inFleet(environment, options, (context) => show(context, context.client.channels(), renderChannels));

export const testChannels = (environment: Environment, name: string | undefined, options: CommonOptions) =>
  inFleet(environment, options, async (context) => {
    const tested = await context.client.testChannels({ name });
    const code = await show(context, Promise.resolve(tested), renderChannels);
    return tested.ok && tested.value.channels.some(({ last }) => last?.outcome !== 'delivered') ? EXIT.failed : code;
  });

export const removeChannel = (environment: Environment, name: string, options: CommonOptions): Promise<number> =>
  inFleet(environment, options, (context) =>
    show(context, context.client.removeChannel({ name }), () => [`Removed ${name}.`]),
  );
