import type { BatchPlan, LifeAnswer, SteerVerb } from '@idunn/client';
import { short } from '@idunn/client/words';
import type { ActionOf } from './action.ts';

/** One request to the daemon, and the equivalent `idunn` command-line arguments. */
export interface Order {
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
  readonly words: readonly string[];
}

const COMMANDS = '/v1/commands';
const BATCHES = '/v1/batches';

/** Pins every commit that the plan showed, including the providers', so a ref that moves meanwhile has no effect. */
export function upOrder(target: string, commit: string, batch: BatchPlan | null, noCache: boolean): Order {
  const words = ['up', target, '--ref', commit, ...(noCache ? ['--no-cache'] : [])];
  const common = { kind: 'up', ...(noCache && { noCache }) };
  if (batch === null || batch.targets.length < 2) {
    return { path: COMMANDS, body: { ...common, target, ref: commit }, words };
  }
  const targets = batch.targets.map((planned) => ({ target: planned.target, ref: planned.commit }));
  return { path: BATCHES, body: { ...common, title: `up ${target}`, targets }, words };
}

/** A batch cannot carry the flag, so this deploys the one service. */
export function forcedUpOrder(target: string, commit: string, noCache: boolean): Order {
  const { path, body, words } = upOrder(target, commit, null, noCache);
  return { path, body: { ...body, deployAnyway: true }, words: [...words, '--deploy-anyway'] };
}

export function lookOrder(target: string, commit: string, noCache: boolean): Order {
  const { path, body, words } = upOrder(target, commit, null, noCache);
  return { path, body: { ...body, look: true }, words: [...words, '--look'] };
}

export function waitingOrder({ kind, target, waiting }: ActionOf<'go-live' | 'discard'>): Order {
  const { release, replaces, ref, stoppedBy, needs } = waiting;
  const words = ['up', target, `--${kind}`];
  if (kind === 'discard') return { path: `/v1/targets/${target}/look/discard`, body: { release }, words };
  const body = { kind: 'up', target, ref, goLive: { release, replaces } };
  if (needs !== undefined) return withConsents({ path: COMMANDS, body, words }, needs);
  if (stoppedBy === undefined) return { path: COMMANDS, body, words };
  return { path: COMMANDS, body: { ...body, deployAnyway: true }, words: [...words, '--deploy-anyway'] };
}

export function withConsents({ path, body, words }: Order, consents: readonly string[]): Order {
  const accept = [...((body['accept'] as string[] | undefined) ?? []), ...consents];
  return { path, body: { ...body, accept }, words: [...words, ...accept.flatMap((consent) => ['--accept', consent])] };
}

const FLAGS = { ref: '--ref', to: '--to', file: '--from', path: '--path' };

/** The id and the preconditions belonged to the attempt that asked. */
export function consentOrder({ target, command, questions }: ActionOf<'consent'>): Order {
  const { operationId: _id, expect: _expect, ...body } = command;
  const flags = Object.entries(FLAGS).flatMap(([key, flag]) =>
    typeof body[key] === 'string' ? [flag, body[key]] : [],
  );
  const order = { path: COMMANDS, body, words: [String(body['kind']), target, ...flags] };
  return withConsents(
    order,
    questions.map(({ consent }) => consent),
  );
}

/** Pins the release, because "the previous one" changes with each admission. */
export const rollbackOrder = (target: string, to: string): Order => ({
  path: COMMANDS,
  body: { kind: 'rollback', target, to },
  words: ['rollback', target, '--to', short(to)],
});

export const scaleOrder = (target: string, replicas: number): Order => ({
  path: COMMANDS,
  body: { kind: 'scale', target, replicas },
  words: ['scale', target, String(replicas)],
});

export const maintenanceOrder = (target: string, on: boolean): Order => ({
  path: `/v1/targets/${target}/maintenance`,
  body: { on },
  words: ['maintenance', on ? 'on' : 'off', target],
});

/** `since` is the start time of the engaged freeze or hold that the dialog showed. */
export const stopOrder = ({ kind, verb, target }: ActionOf<'freeze' | 'hold'>, since: string | null): Order => ({
  path: '/v1/stops',
  body: { kind, target, state: verb === 'engage' ? 'engaged' : 'clear', since },
  words: [kind, verb, target ?? '--fleet'],
});

/** An advance includes the revision that its dialog showed, so it never skips a stage that the user has not seen. */
export const steerOrder = (target: string, verb: SteerVerb, revision: number, all: boolean): Order => ({
  path: `/v1/targets/${target}/rollout/${verb}`,
  body: verb === 'advance' ? { revision, ...(all && { all }) } : {},
  words: ['rollout', verb, target, ...(all ? ['--all'] : [])],
});

export const drainOrder = (action: 'drain' | 'end-drain', machine: string): Order => ({
  path: '/v1/region',
  body: { action, machine },
  words: ['drain', machine, ...(action === 'drain' ? [] : ['--end'])],
});

export const moveOrder = (service: string, to: string | null): Order => ({
  path: '/v1/region',
  body: { action: 'move', service, to },
  words: ['move', service, ...(to === null ? [] : [to])],
});

export type InUse = 'stop' | 'replace';

/** A revocation returns at once. The build's row then shows where the build still runs. */
export function lifeOrder(verb: 'revoke' | 'retire' | 'admit', life: LifeAnswer, inUse: InUse | null): Order {
  const { build, generation } = life;
  const bodies = { revoke: { waitMs: 0, ...(inUse && { inUse }) }, retire: {}, admit: { generation } };
  return {
    path: `/v1/releases/${build}/${verb}`,
    body: bodies[verb],
    words: ['release', verb, short(build), ...(inUse === null ? [] : [`--${inUse}`])],
  };
}

export function plainOrder(action: ActionOf<'restart' | 'down' | 'cancel' | 'expire' | 'cancel-batch'>): Order {
  if ('batch' in action)
    return { path: `${BATCHES}/${action.batch}/cancel`, body: {}, words: ['cancel', action.batch] };
  const { kind, target } = action;
  if (!('transaction' in action)) return { path: COMMANDS, body: { kind, target }, words: [kind, target] };
  const { transaction } = action;
  return { path: COMMANDS, body: { kind, transaction }, words: [kind, transaction] };
}

/**
 * The order as it is sent. Freezes, holds, build lifecycle changes and batch cancellations are idempotent, so they take
 * no id.
 */
export function completed({ path, body, words }: Order, operationId: string, typedReason: string): Order {
  const reason = typedReason.replaceAll(/\p{Cc}+/gu, ' ').trim();
  const takesId = [COMMANDS, BATCHES].includes(path) || words[0] === 'rollout';
  return {
    path,
    body: { ...body, ...(takesId && { operationId }), ...(reason !== '' && { reason }) },
    words: reason === '' ? words : [...words, '--reason', reason],
  };
}

export const commandLine = (words: readonly string[]): string =>
  ['idunn', ...words]
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
    .join(' ');

/** The id format that the daemon requires from a session: the time, then 16 random bytes. */
export function operationIdAt(nowMs: number, random: Uint8Array): string {
  const digits = [...random].map((byte) => byte.toString(16).padStart(2, '0'));
  return `op-${Math.floor(nowMs).toString(16).padStart(12, '0')}-${digits.join('')}`;
}
