// `idunn region replace`: a new machine takes the services of a region whose machines are all dead.

import { type Answer, answered, declined, type RegionAnswer } from '@idunn/client';
import { pause } from '@idunn/kernel';
import { type Context, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { withDaemon } from '../offsite/bucket-access.ts';
import { dnsAdvice } from '../offsite/dns-advice.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { pointCloneAt } from '../server/remember.ts';
import { askForCode, askToEnter, type JoinOptions, joinedLines, selfOf } from './enter.ts';
import { confirmEnd } from './members.ts';
import { renderRegion } from './render.ts';

export interface ReplaceOptions extends JoinOptions {
  readonly timeout?: number;
}

const POLL_MS = 500;
const STUCK: ReadonlySet<string> = new Set(['service-unplaced', 'arrival-failed', 'copy-missing']);
/** A member beats every 5 s, so one whose beat stands still for this long has missed two. */
const SILENT_MS = 12_000;
/** After this long, a member whose beat is still fresh has sent a new one meanwhile. */
const LISTEN_MS = 20_000;

/** Safe to repeat: it goes on where it stopped. */
export async function regionReplace(environment: Environment, options: ReplaceOptions): Promise<number> {
  const json = options.json ?? false;
  const opened = await withDaemon(environment, options);
  if (!opened.ok) return refuse(environment, json, opened.refusal);
  const context = opened.value;
  const joined = await joinUnlessMember(context, options);
  const dead = joined.ok ? await deadMembers(context) : joined;
  if (!dead.ok) return refuse(environment, json, dead.refusal);

  for (const machine of dead.value) {
    const ended = await confirmEnd(context, machine, {});
    if (!ended.ok) return refuse(environment, json, ended.refusal);
  }
  const taken = await followTakeOver(context, options);
  if (!taken.ok) return refuse(environment, json, taken.refusal);
  const isDone = taken.value.services.every((one) => hasArrived(one, taken.value));
  for (const machine of isDone ? dead.value : []) {
    const left = await context.client.askRegion({ action: 'leave', machine });
    if (!left.ok) return refuse(environment, json, left.refusal);
  }
  return report(context, isDone);
}

async function joinUnlessMember(context: Context, options: ReplaceOptions): Promise<Answer<unknown>> {
  const { environment, client } = context;
  const view = await client.region();
  if (view.ok || view.refusal.code !== 'region-missing') return view;
  const code = await askForCode(environment);
  if (!code.ok) return code;
  const joined = await askToEnter(context, {
    action: 'join',
    code: code.value,
    ...selfOf(environment, options),
    isAlone: true,
  });
  if (joined.ok) printLines(environment.err, joinedLines(joined.value));
  return joined;
}

/** Waits until every other member has missed its beats. Refuses if one lives, because that one can take over. */
async function deadMembers({ environment, client }: Context): Promise<Answer<readonly string[]>> {
  environment.err.write('Listening for the old machine’s heartbeat…\n');
  const untilMs = environment.nowMs() + LISTEN_MS;
  for (;;) {
    const view = await client.region();
    if (!view.ok) return view;
    const others = view.value.machines.filter(({ name }) => name !== view.value.machine);
    const living = others.find(({ state, silentForMs }) => state === 'alive' && silentForMs < SILENT_MS);
    const isLate = environment.nowMs() >= untilMs;
    const isUnread = view.value.standing === 'unknown' || others.some(({ state }) => state === 'unknown');
    if (living === undefined && (isLate || !isUnread)) return answered(others.map(({ name }) => name));
    if (living !== undefined && isLate) {
      return declined(
        'machine-alive',
        `${living.name} still sends heartbeats, so nothing was taken over. This machine is now a further member.`,
        `To move its services here, run idunn drain ${living.name}. For a dead member, run idunn region ended NAME.`,
      );
    }
    await pause(environment, POLL_MS);
  }
}

type Service = RegionAnswer['services'][number];

const hasArrived = ({ home, state }: Service, { machine }: RegionAnswer): boolean =>
  home === machine && (state === 'serving' || state === 'down');

/** Waiting longer would not help, or the region tries again only slowly. */
const isStuck = ({ service, wanted, state }: Service, { troubles }: RegionAnswer): boolean =>
  wanted === 'held' || state === 'failing' || troubles.some((one) => one.subject === service && STUCK.has(one.code));

async function followTakeOver(context: Context, { timeout }: ReplaceOptions): Promise<Answer<RegionAnswer>> {
  const { environment, client } = context;
  environment.err.write('Fetching the services from the bucket. That goes on if you press Ctrl-C.\n');
  const untilMs = environment.nowMs() + (timeout ?? Number.POSITIVE_INFINITY) * 1_000;
  const told = new Set<string>();
  for (;;) {
    const view = await client.region();
    if (!view.ok) return view;
    const arrived = view.value.services.filter((one) => hasArrived(one, view.value));
    for (const { service } of arrived.filter((one) => !told.has(one.service))) {
      told.add(service);
      printLines(environment.err, [`${printable(service)} has arrived.`]);
    }
    const isOver = view.value.services.every((one) => arrived.includes(one) || isStuck(one, view.value));
    if (isOver || environment.nowMs() >= untilMs) return view;
    await pause(environment, POLL_MS);
  }
}

async function report(context: Context, isDone: boolean): Promise<number> {
  const { environment, client, json, style, server } = context;
  const view = await client.region();
  if (!view.ok) return refuse(environment, json, view.refusal);
  const services = view.value.services.map(({ service }) => service);
  const next = isDone
    ? [...(await dnsAdvice(context, services)), 'Off-site backups, alerts and dashboard logins are not taken over.']
    : ['Not every service runs here yet. See to the causes above, and run this command again.'];
  if (json) printJson(environment, view.value);
  else printLines(environment.out, [...renderRegion(view.value, [], environment.nowMs(), style), '', ...next]);
  if (server !== undefined)
    printLines(environment.err, [await pointCloneAt(environment, server.destination, services)]);
  return isDone ? EXIT.done : EXIT.aborted;
}
