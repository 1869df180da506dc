import type { RegionAnswer, RegionMoves, RegionRequest } from '@idunn/client';
import { pause, questionsOf } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { askConsent } from '../follow/consent.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { printJson, printLines } from '../render/print.ts';
import { askForMove } from './add-service.ts';
import { reasonIn } from './members.ts';
import { type FollowedMove, progressOf } from './progress.ts';
import { moveLine } from './render.ts';

export interface RegionMoveOptions extends CommonOptions, FollowOptions {
  readonly end?: boolean;
  readonly dryRun?: boolean;
}

const POLL_MS = 250;
/**
 * How long an uncertain outcome waits for the next heartbeat of the service's old machine. That heartbeat reports how
 * long requests were held, and may unblock a move.
 */
const SETTLE_MS = 6_000;
/** How long to retry an unreachable daemon. */
const GIVE_UP_MS = 60_000;

/** `idunn drain MACHINE [--end]`. */
export async function drain(environment: Environment, machine: string, options: RegionMoveOptions): Promise<number> {
  if (options.end !== true)
    return requestMoves(environment, { action: 'drain', machine, ...reasonIn(options) }, options);
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(
    opened.value,
    opened.value.client.askRegion({ action: 'end-drain', machine, ...reasonIn(options) }),
    () => [
      `${machine} takes services again. None returns by itself: idunn rebalance, or idunn move SERVICE ${machine}`,
    ],
  );
}

/** `idunn move SERVICE [MACHINE]`. */
export const move = (environment: Environment, service: string, to: string | null, options: RegionMoveOptions) =>
  requestMoves(environment, { action: 'move', service, to, ...reasonIn(options) }, options);

/** `idunn rebalance [--dry-run]`. */
export const rebalance = (environment: Environment, options: RegionMoveOptions): Promise<number> =>
  requestMoves(environment, { action: 'rebalance', dryRun: options.dryRun === true, ...reasonIn(options) }, options);

async function requestMoves(
  environment: Environment,
  moving: Extract<RegionRequest, { action: 'drain' | 'move' | 'rebalance' }>,
  options: RegionMoveOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const context = opened.value;
  const request = { ...moving, ...(options.accept?.length && { accept: [...options.accept] }) };
  const requested = await (request.action === 'move'
    ? askForMove(context, request, options)
    : context.client.askRegion(request));
  if (!requested.ok) {
    const [exit, questions] = [refuse(environment, context.json, requested.refusal), questionsOf(requested.refusal)];
    const given = questions.length === 0 ? null : await askConsent(context, questions, options);
    if (given === null) return exit;
    return requestMoves(environment, moving, { ...options, accept: [...(options.accept ?? []), ...given] });
  }

  const drainedMachine = request.action === 'drain' ? request.machine : null;
  const planned = requested.value.moves.filter(({ from, to }) => from !== to);
  if (request.action === 'move' && planned.length === 0) say(context, `${request.service} stays on ${request.to}.`);
  const isFollowed = options.dryRun !== true && options.detach !== true;
  if (!isFollowed) say(context, ...planned.map((entry) => moveLine(entry, context.style)));
  const moves = isFollowed ? await follow(context, planned, drainedMachine, options) : planned;
  if (context.json) printJson(environment, { ...requested.value, moves } satisfies RegionMoves);
  if (request.action === 'rebalance' && moves.length === 0) say(context, 'No move would make the load more even.');

  if (options.dryRun === true) return EXIT.done;
  if (moves.some(({ outcome }) => outcome === 'planned' || outcome === 'moving')) {
    say(context, 'The moves go on; idunn status shows them.');
    return EXIT.going;
  }

  const staying = moves.filter(({ outcome }) => outcome === 'stays').map(({ service }) => service);
  if (drainedMachine !== null) {
    const remainingText = staying.length === 0 ? 'has no service of the region' : `still has ${staying.join(', ')},`;
    say(context, `${drainedMachine} ${remainingText} and takes none until: idunn drain ${drainedMachine} --end`);
  }
  return staying.length === 0 ? EXIT.done : EXIT.aborted;
}

function say({ environment, json }: Context, ...lines: readonly string[]): void {
  if (!json) printLines(environment.out, lines);
}

/**
 * Prints each change until every move has ended. The request is stored in the bucket, so the moves continue without
 * this command.
 */
async function follow(
  context: Context,
  planned: readonly FollowedMove[],
  drainedMachine: string | null,
  { timeout }: RegionMoveOptions,
): Promise<FollowedMove[]> {
  const { environment, client, style } = context;
  const moves = new Map(planned.map((entry) => [entry.service, entry]));
  const firstSeen = new Map<string, number>();
  const isOpen = ({ outcome }: FollowedMove): boolean => outcome === 'planned' || outcome === 'moving';
  let untilMs = environment.nowMs() + (timeout ?? Number.POSITIVE_INFINITY) * 1_000;
  let lastAnswerMs = environment.nowMs();
  const stopListening = environment.onInterrupt(() => {
    untilMs = 0;
  });

  function updateMoves(view: RegionAnswer, nowMs: number): void {
    // Also include services that are down, and those that arrived after the drain was requested.
    for (const { service, stamp, home } of view.services) {
      if (home === null || home !== drainedMachine || moves.has(service)) continue;
      moves.set(service, {
        service,
        stamp,
        from: home,
        to: null,
        outcome: 'planned',
        note: null,
        cut: null,
        arrival: null,
      });
    }

    for (const before of [...moves.values()].filter(isOpen)) {
      const current = progressOf(before, view, drainedMachine !== null);
      const key = `${current.service} ${current.outcome}`;
      if (!firstSeen.has(key)) firstSeen.set(key, nowMs);
      if (current.outcome === 'moving') firstSeen.delete(`${current.service} stays`);
      const mayStillChange = current.outcome === 'stays' || (current.outcome === 'moved' && current.cut === null);
      if (mayStillChange && nowMs - (firstSeen.get(key) ?? 0) < SETTLE_MS) continue;
      moves.set(current.service, current);
      if (moveLine(current, style) !== moveLine(before, style)) say(context, moveLine(current, style));
    }
  }

  for (;;) {
    const view = await client.region();
    const nowMs = environment.nowMs();
    if (view.ok) {
      lastAnswerMs = nowMs;
      updateMoves(view.value, nowMs);
    } else if (nowMs - lastAnswerMs > GIVE_UP_MS) {
      refuse(environment, false, view.refusal);
      break;
    }
    if (![...moves.values()].some(isOpen) || nowMs >= untilMs) break;
    await pause(environment, POLL_MS);
  }
  stopListening();
  return [...moves.values()];
}
