import { type Answer, answered, declined, type RegionAnswer, type RegionEndFacts } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { confirmName } from '../render/confirm.ts';
import { dateTimeOf } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { copiedText, keptText, span } from './render.ts';

export interface MemberOptions extends CommonOptions {
  readonly reason?: string;
  readonly confirm?: string;
}

export const reasonIn = ({ reason }: { readonly reason?: string }): { readonly reason?: string } =>
  reason === undefined ? {} : { reason };

/**
 * `idunn region ended MACHINE` declares that a machine is off. If it still runs, its services get two writers, so only
 * a person at a terminal may confirm this.
 */
export async function regionEnded(environment: Environment, machine: string, options: MemberOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const ended = await confirmEnd(opened.value, machine, options);
  if (!ended.ok) {
    const code = refuse(environment, opened.value.json, ended.refusal);
    return ended.refusal.code === 'words-invalid' ? EXIT.usage : code;
  }
  const { runs, services } = ended.value;
  const done = { schema: 'idunn.region-done/v1', action: 'ended', subject: machine };
  const taking =
    services.length === 0 ? [] : [`The others now take ${services.join(', ')}; follow it: idunn status --watch`];
  return show(opened.value, Promise.resolve(answered(done)), () =>
    runs.length === 0 ? [`${machine} is already confirmed off.`] : [`${machine} is recorded as off.`, ...taking],
  );
}

/** Shows what is known of a machine, and records its end once a person has typed that it is off. */
export async function confirmEnd(
  { environment, client }: Context,
  machine: string,
  options: MemberOptions,
): Promise<Answer<RegionEndFacts>> {
  const facts = await client.askRegion({ action: 'end-facts', machine });
  if (!facts.ok) return facts;
  const view = await client.region();
  if (!view.ok) return view;
  const { runs, beat } = facts.value;
  if (runs.length === 0) return facts;

  printLines(environment.err, factLines(facts.value, view.value));
  const words = `${machine} is off`;
  const typed = await environment.ask(`Type "${words}" to go on: `);
  if (typed?.trim() !== words) {
    return declined(
      'words-invalid',
      `${typed === null ? 'nobody answered at a terminal' : `the answer is not "${words}"`}; nothing changed`,
      `Run idunn region ended ${machine} on a terminal. [region.end] in fleet.toml needs no person.`,
    );
  }
  const ended = await client.askRegion({ action: 'ended', machine, runs, beat, ...reasonIn(options) });
  return ended.ok ? facts : ended;
}

const lossText = ({ storesInServer, storeIn }: RegionAnswer['services'][number]): string => {
  const kept = storeIn === undefined ? storesInServer : undefined;
  return kept === 'all' ? '' : `; what it wrote ${kept ? 'to the other stores ' : ''}after that is lost`;
};

function copyFacts(service: RegionAnswer['services'][number], machine: string): string {
  if (service.copiedAgoMs === null) return `${machine} has named no copy of it`;
  // A member that has just joined cannot know how long the machine has been silent, so it needs the copy's own time.
  const since = service.possibleLoss?.since;
  return `${since ? `the bucket has its data of ${dateTimeOf(since)}` : copiedText(service)}${lossText(service)}`;
}

function factLines({ machine, silentForMs, routerAnswers, services }: RegionEndFacts, view: RegionAnswer): string[] {
  const hosted = view.services.filter(({ service }) => services.includes(service));
  return [
    `${machine} has sent no heartbeat for ${span(silentForMs)}.`,
    routerAnswers
      ? 'ITS ROUTER STILL ANSWERS: the machine is on, and its services may be writing.'
      : 'Its router does not answer. A machine that is only cut off from the network looks the same.',
    ...(hosted.length === 0 ? ['It runs no service.'] : []),
    ...hosted.map((one) => `  ${one.service}: ${copyFacts(one, machine)}`),
    `Say it only if you have seen that ${machine} is powered off or destroyed. If it runs, there will be two writers.`,
  ];
}

/** `idunn region leave [MACHINE]`. */
export async function regionLeave(
  environment: Environment,
  machine: string | null,
  options: MemberOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const answer = opened.value.client.askRegion({ action: 'leave', machine, ...reasonIn(options) });
  return show(opened.value, answer, ({ subject }) => [
    `${subject} has left the region.`,
    'It has known the bucket’s key and the region’s. If you no longer trust it, replace the first at your store,',
    'and the second with idunn region rekey on a member.',
  ]);
}

/** `idunn region dismiss SERVICE`. */
export async function regionDismiss(
  environment: Environment,
  service: string,
  options: MemberOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json } = opened.value;
  const view = await client.region();
  if (!view.ok) return refuse(environment, json, view.refusal);

  const here = view.value.machines.find(({ name }) => name === view.value.machine);
  const kept = here?.kept.filter((one) => one.service === service) ?? [];
  // Also look in the troubles. `kept` comes from the machine's heartbeat, and the machine sends none while it is
  // displaced or the bucket is unreachable.
  const onDisk = view.value.troubles.filter(({ subject, code }) => subject === service && code === 'data-kept');
  const oldData = kept.length > 0 ? kept.map(keptText) : onDisk.map(({ detail }) => detail);
  const warning = ['This deletes data with writes that no copy has:', ...oldData.map((one) => `  ${one}`)];
  const prompt = { name: service, command: `idunn region dismiss ${service}`, warning };
  const unconfirmed = oldData.length === 0 ? null : await confirmName(opened.value, prompt, options.confirm);
  if (unconfirmed !== null) return unconfirmed;

  const elsewhere = view.value.machines.filter((one) => one !== here && one.kept.some((k) => k.service === service));
  return show(opened.value, client.askRegion({ action: 'dismiss', service, ...reasonIn(options) }), () => [
    ...(oldData.length === 0 ? [`This machine keeps no data of ${service} for you to look at.`] : []),
    ...(oldData.length > kept.length ? [`Deleted the old data of ${service}.`] : []),
    ...kept.map(({ path }) => `Deleted ${path}.`),
    ...elsewhere.map(({ name }) => `${name} keeps some; run this there to delete it.`),
  ]);
}
