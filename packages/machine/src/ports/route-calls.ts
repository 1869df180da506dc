import { digestSchema as digest, type RoutePort } from '@idunn/authority';
import type { RouteSettingsPort } from '@idunn/host';
import type { IncarnationKey } from '@idunn/readiness';
import { z } from 'zod';
import { count, done, evidence, list, name, object, outcome, routeContract, text, typed } from './common-shapes.ts';
import { type CallRows, ofTarget } from './row.ts';

/** The daemon derives a route's capabilities from its contract. */
export type CarriedRoute = Omit<RoutePort, 'capabilities' | 'capabilitiesOf' | 'subscribe'>;

const ms = z.number();
const maybe = z.exactOptional;
export const incarnation = typed<IncarnationKey>(text.regex(/^[^@]+@sha256:[0-9a-f]{64}$/));
const address = object({ host: text, port: count });
const member = object({
  incarnation,
  activation: name,
  backend: address,
  websites: maybe(z.record(text, address)),
  skipsFirstWebsite: maybe(z.literal(true)),
});
const staged = object({ stage: text, generation: count });

const served = object({
  route: text,
  generation: count,
  listen: address,
  protocol: z.enum(['http', 'tcp']),
  names: list(text),
  prefixes: maybe(list(text)),
  websites: maybe(
    list(object({ name: text, listen: address, names: list(text), prefixes: maybe(list(text)), tls: z.boolean() })),
  ),
  tls: maybe(z.boolean()),
  certificates: list(
    object({
      file: text,
      names: list(text),
      validFromMs: ms.nullable(),
      expiresAtMs: ms.nullable(),
      problem: text.nullable(),
    }),
  ),
  members: list(member.extend({ socket: maybe(text), absent: maybe(text) })),
  faults: maybe(count),
  amiss: maybe(object({ kind: z.enum(['lagging', 'edited']), because: text })),
  firewall: maybe(z.union([z.literal(true), text])),
});

const shareOrder = object({
  rollout: text,
  candidate: member,
  percent: z.number(),
  by: text,
  readsOnly: z.boolean(),
  window: text,
  counting: z.boolean(),
  settleMs: ms,
  termMs: ms,
  isKept: maybe(z.literal(true)),
});

const side = object({
  begun: count,
  good: count,
  clientErrors: count,
  serverErrors: count,
  failed: count,
  clientLeft: count,
  handedBack: count,
  open: count,
  clients: count,
  mostOfOneClient: maybe(count),
  firstByte: list(z.tuple([ms, count])),
});

const tally = object({
  window: text,
  percent: z.number(),
  counting: z.boolean(),
  streams: maybe(z.literal(true)),
  run: text,
  voidBecause: text.nullable(),
  candidate: side,
  incumbent: side,
});

const holdOptions = object({ waitMs: maybe(ms), requests: maybe(count), cutAfterMs: maybe(ms) });
const quiesceOptions = object({ drainMs: ms, waitMs: ms, requests: count });
const lost = { cut: maybe(count), full: maybe(count), abandoned: maybe(count) };
/** An optional argument that another may follow. */
const skippable = text.nullable().transform((value) => value ?? undefined);
const about = () => ({});

/**
 * The agent does not queue these calls. The router orders them itself, and it also finishes the calls of a local daemon
 * that has died. A hold expires in the router, so a silent link keeps no client waiting.
 */
export const route: CallRows<CarriedRoute> = {
  read: { args: z.tuple([text]), answer: evidence(served), about },
  stage: {
    args: z.tuple([name, routeContract, list(member)]),
    answer: outcome(staged),
    about: (target, contract) => ({ target, route: contract }),
  },
  hold: { args: z.tuple([text, ms, holdOptions.optional()]), answer: done('held'), about },
  quiesce: { args: z.tuple([text, quiesceOptions]), answer: evidence(count), about, optional: true },
  release: { args: z.tuple([text]), answer: done('released'), about },
  publish: { args: z.tuple([staged]), answer: done('published'), about },
  observe: {
    args: z.tuple([text, text.nullable(), skippable.optional(), text.optional()]),
    answer: evidence(object({ incarnation, status: count.nullable(), body: text.nullable() })),
    about,
  },
  open: { args: z.tuple([text, incarnation]), answer: evidence(count), about },
  openOlderThan: { args: z.tuple([text, ms]), answer: evidence(count), about, optional: true },
  drain: { args: z.tuple([text, incarnation, ms]), answer: evidence(count), about, optional: true },
  remove: { args: z.tuple([text]), answer: done('removed'), about },
  switchReport: {
    args: z.tuple([text, ms.optional()]),
    answer: evidence(object({ held: count, failed: count, longestHoldMs: ms, ...lost })),
    about,
  },
  shun: { args: z.tuple([text, list(name)]), answer: done('shunned'), about, optional: true },
  share: {
    args: z.tuple([text, shareOrder.nullable()]),
    answer: done('shared'),
    about: (_route, order) => ({ onlyEnds: order === null }),
    optional: true,
  },
  tally: { args: z.tuple([text]), answer: evidence(tally), about, optional: true },
};

const inRelease = text.refine((path) => !path.split('/').includes('..'));
const wanted = object({
  maintenance: maybe(object({ since: text, actor: text, reason: maybe(text) })),
  accessLog: maybe(z.literal(false)),
  compress: maybe(z.literal(true)),
  noindex: maybe(z.literal(true)),
  realIp: maybe(z.literal(true)),
  sampleLogins: maybe(z.literal(true)),
  visitors: maybe(object({ dashboard: text.nullable(), key: text, sessions: z.array(text) })),
  pages: maybe(list(object({ name, release: digest, path: inRelease, digest }))),
});

export const routeSettings: CallRows<RouteSettingsPort> = {
  apply: { args: z.tuple([name, wanted]), answer: done('applied'), about: ofTarget },
};
