import type { Status } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import { reachable } from '../deploy/urls.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { plural } from '../render/format.ts';
import { printJson, printLines } from '../render/print.ts';
import { fit } from '../render/table.ts';
import { differenceNote } from '../upgrade/difference.ts';
import { renderStatus } from './render.ts';
import { renderBriefStatus } from './render-brief.ts';

const OFFER_LIMIT_MS = 3_000;

export interface StatusOptions extends CommonOptions {
  readonly watch?: boolean;
}

/** `idunn status [target]`: prints once, or redraws on every event. */
export async function status(
  environment: Environment,
  target: string | undefined,
  options: StatusOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const lines = (value: Status): string[] => render(context, value, target);
  if (options.watch === true) return watch(context, target, lines);
  const answer = await narrowed(context, target);
  const offer = answer.ok && target !== undefined ? await templateOffer(context, answer.value) : [];
  return show(context, Promise.resolve(answer), (value) => [...lines(value), ...offer]);
}

/** Says that the named service's template has changed. The status does not wait for a catalogue's fetch. */
async function templateOffer({ client, json }: Context, { targets: [service] }: Status): Promise<string[]> {
  if (json || service?.hasNoRepository !== true) return [];
  const { target } = service;
  const read = await client.getTemplate(target, AbortSignal.timeout(OFFER_LIMIT_MS));
  const hasUpdate = read.ok && Boolean(read.value.template?.update);
  return hasUpdate ? [`The template of ${target} has changed: idunn catalogue diff ${target}`] : [];
}

async function narrowed(
  { client, located, json }: Context,
  target: string | undefined,
): ReturnType<Context['client']['status']> {
  const answer = await client.status(target);
  if (!answer.ok) return answer;
  const { batches: open = [], ...rest } = answer.value;
  const batches = open.filter((batch) => target === undefined || batch.targets.some((one) => one.target === target));
  const found = { ...rest, ...(batches.length > 0 && { batches }), foundBy: located.by };
  if (target === undefined) return { ok: true, value: found };
  const targets = found.targets.filter((one) => one.target === target);
  // Add an app's parts only for people. With --json, scripts expect `targets` to contain the named service alone.
  const fleet = json || targets[0]?.parts === undefined ? null : await client.status();
  if (fleet?.ok) targets.push(...fleet.value.targets.filter(({ partOf }) => partOf === target));
  const { region, machines: all = [], ...own } = found;
  const machines = all.filter(({ name }) => name === targets[0]?.machine?.name);
  const local = { ...own, ...(machines.length > 0 && { machines }) };
  const services = region?.services.filter(({ service }) => service === target) ?? [];
  if (region !== undefined && services.length > 0) {
    return { ok: true, value: { ...local, targets, region: { ...region, services } } };
  }
  if (targets.length > 0) return { ok: true, value: { ...local, targets } };
  const whole = await client.status();
  if (!whole.ok) return whole;
  return {
    ok: false,
    refusal: {
      code: 'target-unknown',
      reason: `the fleet ${found.fleet} has no service ${target}`,
      remedy: 'Run idunn status to see the services.',
      detail: { targets: whole.value.targets.map((one) => one.target), unknownName: target },
    },
  };
}

function render(context: Context, all: Status, named: string | undefined): string[] {
  const { environment, located, style, server } = context;
  const previews = named === undefined ? all.targets.filter(({ previewOf }) => previewOf !== undefined) : [];
  const value = { ...all, targets: all.targets.filter((one) => !previews.includes(one)) };
  const byService = Map.groupBy(
    previews.filter(({ partOf }) => partOf === undefined),
    ({ previewOf }) => previewOf,
  );
  // The CLI on a laptop need not have the server's version.
  const note = server === undefined && !context.isTenant ? differenceNote(value.daemon, context) : [];
  const nowMs = environment.nowMs();
  return [
    ...(style.isBrief
      ? renderBriefStatus(value, { named, nowMs, style, reachable: (url) => reachable(url, context) })
      : renderStatus(value, `found by ${located.by}`, nowMs, style)),
    ...[...byService].map(
      ([service, { length }]) => `${service} has ${plural(length, 'preview')}: idunn preview list --service ${service}`,
    ),
    ...(note.length === 0 ? [] : ['', ...note]),
  ];
}

/** Redraws on each event, and every second on a terminal so that the ages stay accurate. */
async function watch(
  context: Context,
  target: string | undefined,
  linesOf: (value: Status) => string[],
): Promise<number> {
  const { environment, json } = context;
  const stop = new AbortController();
  const forget = environment.onInterrupt(() => stop.abort());
  let drawing: Promise<void> = Promise.resolve();
  let due = false;
  const draw = async (): Promise<void> => {
    due = false;
    const answer = await narrowed(context, target);
    if (stop.signal.aborted) return;
    if (!answer.ok) refuse(environment, json, answer.refusal);
    else if (json) printJson(environment, answer.value);
    else {
      const lines = linesOf(answer.value).map((line) => fit(line, environment.out.columns));
      if (environment.out.terminal) environment.out.write('\u001b[H\u001b[2J');
      printLines(environment.out, lines);
    }
  };
  // At most one redraw runs and one is pending, however many events arrive.
  const drawSoon = (): void => {
    if (due) return;
    due = true;
    drawing = drawing.then(draw);
  };
  const stopTicking = environment.out.terminal && !json ? environment.every(1_000, drawSoon) : () => undefined;
  drawSoon();
  for await (const followed of context.client.events({
    signal: stop.signal,
    ...(target === undefined ? {} : { target }),
  })) {
    if (followed.kind !== 'lost' || followed.retryMs < 100) drawSoon();
  }
  stopTicking();
  forget();
  await drawing;
  return EXIT.done;
}
