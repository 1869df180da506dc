// `idunn move` between the daemon's machine and its agents: shows the plan, asks, and follows the move.

import { type Answer, answered, type DeepReadonly, type ServiceMove, type ServiceMoveRequest } from '@idunn/client';
import { pause, questionsOf } from '@idunn/kernel';
import { type Context, refuse } from '../context.ts';
import { EXIT, exitOfRefusal } from '../exit.ts';
import { askConsent } from '../follow/consent.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { grantOnMachine } from '../machines/grant.ts';
import { reasonIn } from '../region/members.ts';
import { agrees } from '../render/confirm.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { notConfirmed } from '../server/further.ts';
import { planLines, resultLines } from './render.ts';

export interface FleetMoveOptions extends FollowOptions {
  readonly yes?: true;
  /** False with `--no-forward`. */
  readonly forward?: boolean;
  readonly forwardTo?: string;
  readonly stopForwarding?: boolean;
}

type Move = DeepReadonly<ServiceMove>;
type Request = Pick<ServiceMoveRequest, 'machine' | 'backups'> & Readonly<{ service: string }>;

const POLL_MS = 250;
/** A step's progress is printed only after nothing was printed for this long. */
const DETAIL_MS = 5_000;
/** How long to retry an unreachable daemon. */
const GIVE_UP_MS = 60_000;

const EXIT_CODES: Readonly<Record<Move['state'], number>> = {
  planned: EXIT.done,
  unchanged: EXIT.done,
  moved: EXIT.done,
  moving: EXIT.going,
  returning: EXIT.going,
  returned: EXIT.aborted,
  stuck: EXIT.failed,
};

/** Moves an app between the daemon's machine and its agents. The daemon goes on if this command ends. */
export async function moveInFleet(context: Context, request: Request, options: FleetMoveOptions): Promise<number> {
  const { environment, json } = context;
  const begun = await begin(context, request, options);
  if (!begun.ok && questionsOf(begun.refusal).length > 0) {
    const exit = refuse(environment, json, begun.refusal);
    const given = await askConsent(context, questionsOf(begun.refusal), options);
    return given === null
      ? exit
      : moveInFleet(context, request, { ...options, accept: [...(options.accept ?? []), ...given] });
  }
  const followed = begun.ok && options.detach !== true ? await follow(context, begun.value, options) : begun;
  if (!followed.ok) return refuse(environment, json, followed.refusal);
  const move = followed.value;
  // A request with `backups` is part of a recovery, whose caller prints its own JSON document.
  if (json && request.backups !== undefined && move.state === 'moved') return EXIT.done;
  if (json) printJson(environment, move);
  else if (move.refusal !== null) refuse(environment, false, move.refusal);
  say(context, resultLines(move));
  return EXIT_CODES[move.state];
}

function say({ environment, json }: Context, lines: readonly string[]): void {
  if (!json && lines.length > 0) printLines(environment.out, lines.map(printable));
}

async function begin(
  context: Context,
  { service, ...given }: Request,
  options: FleetMoveOptions,
): Promise<Answer<Move>> {
  const { client } = context;
  const request = { ...given, ...forwardingIn(options), ...(options.accept && { accept: [...options.accept] }) };
  const planned = await client.moveService(service, { ...request, dryRun: true });
  // Naming the app's current machine cancels a move that has not yet stopped the app.
  if (planned.ok && planned.value.state === 'unchanged') return client.moveService(service, request);
  if (!planned.ok || planned.value.state !== 'planned') return planned;

  const { from, to, services } = planned.value;
  // A recovery needs no confirmation here, because its caller has already asked.
  const isRecovery = request.backups !== undefined;
  if (!isRecovery) {
    say(context, planLines(planned.value));
    if (options.yes !== true && !(await confirmOnce(context, planned.value))) return notConfirmed();
  }

  const listed = await client.machines();
  if (!listed.ok) return listed;
  // The old machine needs a grant too, to send the data.
  for (const machine of isRecovery ? [to] : [to, from]) {
    if (!listed.value.machines.some(({ name }) => name === machine)) continue;
    const granted = await grantOnMachine(context, machine, services, options, isRecovery ? {} : { forMove: true });
    if (!granted.ok) return granted;
  }
  // Whoever has agreed to a plan that forwards must not get an outage instead. A script goes on, as it always has.
  const isPromised = planned.value.forwards === true && options.yes !== true;
  return client.moveService(service, { ...request, ...(isPromised && { forward: 'required' }), ...reasonIn(options) });
}

function forwardingIn({ forward, forwardTo }: FleetMoveOptions): Pick<ServiceMoveRequest, 'forward' | 'forwardTo'> {
  if (forward === false) return { forward: 'never' };
  return forwardTo === undefined ? {} : { forward: 'required', forwardTo: forwardTo.replace(/^\[(.*)\]$/, '$1') };
}

/**
 * Asks the user to confirm the move. If a question about a missing grant will follow, returns `true` without asking,
 * because that question also confirms the move.
 */
async function confirmOnce(context: Context, { service, services, to }: Move): Promise<boolean> {
  const preparation = await context.client.prepareMachines({ machine: to, services: [...services], forMove: true });
  const asksForGrant = preparation.ok && preparation.value.machines.some(({ ssh }) => ssh !== null);
  if (asksForGrant) say(context, ['The move begins as soon as you allow the following.']);
  return asksForGrant || agrees(context.environment, `Move ${service} to ${to}?`);
}

async function follow(context: Context, begun: Move, { timeout = Infinity }: FleetMoveOptions): Promise<Answer<Move>> {
  const { environment, client } = context;
  let move = begun;
  let untilMs = environment.nowMs() + timeout * 1_000;
  let lastAnswerMs = environment.nowMs();
  let lastShown = { detail: move.detail, atMs: lastAnswerMs };
  const stopListening = environment.onInterrupt(() => {
    untilMs = 0;
  });
  say(context, move.steps.slice(-1));

  try {
    while (EXIT_CODES[move.state] === EXIT.going && environment.nowMs() < untilMs) {
      await pause(environment, POLL_MS);
      const next = await client.latestMove(move.service);
      const nowMs = environment.nowMs();
      if (!next.ok) {
        if (exitOfRefusal(next.refusal) === EXIT.refused || nowMs - lastAnswerMs > GIVE_UP_MS) return next;
        continue;
      }

      const { state, steps, detail, from, unforwarded = [] } = next.value;
      say(
        context,
        unforwarded.slice(move.unforwarded?.length ?? 0).map((line) => `  ${line}`),
      );
      if (state === 'returning' && move.state === 'moving') say(context, [`The move failed. Going back to ${from}.`]);
      say(context, steps.slice(move.steps.length));
      if (steps.length > move.steps.length) lastShown = { detail: null, atMs: nowMs };
      if (detail !== null && detail !== lastShown.detail && nowMs - lastShown.atMs >= DETAIL_MS) {
        say(context, [`  ${detail}`]);
        lastShown = { detail, atMs: nowMs };
      }
      [move, lastAnswerMs] = [next.value, nowMs];
    }
    return answered(move);
  } finally {
    stopListening();
  }
}
