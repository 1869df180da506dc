import { type Evidence, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ServiceAction } from '../../decisions/service/action.ts';
import type { ActionResult } from '../../decisions/service/memory.ts';
import { SCANS_PER_COPY } from '../../decisions/service/next.ts';
import { tenureKey } from '../../model/tenure.ts';
import type { ClaimsPorts } from './context.ts';
import type { Unpinning } from './unpinning.ts';

/** A flush that takes longer is abandoned, and the service keeps serving. Requests are held during the flush. */
const FINISH_MS = 4_000;
/** The limit of a flush around a migration. The upload goes on after it, and counts for the next attempt. */
const FLUSH_MS = 10_000;

const NO_SITES = refused(refusal('site-unsupported', 'This machine serves no copies of static sites.'));

type Performed = Outcome<ActionResult>;

const done = (outcome: Outcome<unknown>): Performed => (outcome.ok ? ok({}) : outcome);

const as = <T>(outcome: Outcome<T>, result: (value: T) => ActionResult): Performed =>
  outcome.ok ? ok(result(outcome.value)) : outcome;

export async function perform(
  ports: ClaimsPorts,
  service: string,
  action: Exclude<ServiceAction, { kind: 'write-claim' }>,
  unpinning: Unpinning,
): Promise<Performed> {
  const { copies, services, packages } = ports;
  // Extra time for two copies of the files: a flush waits for the copy in progress, and then makes its own.
  const filesMs = (of = service): number => Math.round(2 * SCANS_PER_COPY * (copies.sending(of)?.scanMs ?? 0));
  switch (action.kind) {
    case 'record': {
      const mutation = { key: tenureKey(service), expect: 'any', next: action.tenure } as const;
      const { kind } = await ports.store.commit({ mutations: [mutation] });
      return kind === 'committed'
        ? ok({})
        : refused(refusal('store-fault', `The tenure of ${service} was not stored.`));
    }
    case 'store-package':
      return as(await packages.store(service, action.sealed), (stored) => ({ stored }));
    case 'prepare':
      return prepare(ports, service, action);
    case 'survey':
      return survey(ports, service, action);
    case 'write-mark':
      return done(await copies.writeMark(service, action.mark));
    case 'install':
      return as(await copies.install(service, action.request), (installed) => ({ installed }));
    case 'send':
      return done(await copies.send(service, action.stamp, action.source));
    case 'arrive': {
      const { kind: _, dataUntilMs, ...rest } = action;
      const request = { ...rest, ...(dataUntilMs === null ? {} : { dataUntilMs }) };
      return as(await services.arrive(service, request), (arrived) => ({ arrived }));
    }
    case 'flush': {
      const [{ after }, withinMs] = [action, FLUSH_MS + filesMs()];
      const flushed = after === undefined ? copies.flush(service, withinMs) : unpinning.flush(after, withinMs);
      return as(await flushed, (copy) => ({ copy }));
    }
    case 'flush-server':
      return done(await copies.flush(action.server, FLUSH_MS + filesMs(action.server)));
    case 'cancel-for-drain':
      return done(await services.cancelForDrain(service));
    case 'leave':
      return done(await services.leave(service));
    case 'finish':
      return as(await copies.finish(service, action.mark, FINISH_MS + filesMs()), (copy) => ({ copy }));
    case 'halt':
      return done(await copies.halt(service));
    case 'set-aside':
      return done(await copies.setAside(service, action.released));
    case 'serve-site':
      return done((await ports.sites?.serve(service, action.release)) ?? NO_SITES);
    case 'drop-site':
      return done((await ports.sites?.drop(service)) ?? NO_SITES);
    case 'follow':
      return done(await copies.follow(service, action.stamp, action.pace));
  }
}

type Of<K extends ServiceAction['kind']> = Extract<ServiceAction, { kind: K }>;

async function prepare(ports: ClaimsPorts, service: string, action: Of<'prepare'>): Promise<Performed> {
  const { release, servers = [] } = action;
  for (const server of servers) {
    const placed = await ports.packages.install(server.service, server.release);
    if (!placed.ok) return placed;
  }
  const installed = await ports.packages.install(service, release);
  return installed.ok ? done(await ports.services.prepare(service, release)) : installed;
}

async function survey({ copies }: ClaimsPorts, service: string, { stamp, own }: Of<'survey'>): Promise<Performed> {
  const unread = (what: Extract<Evidence<never>, { kind: 'unknown' }>): Performed =>
    refused(refusal('bucket-unreachable', `The newest copy of ${service} is not known: ${what.because}.`));
  const newest = await copies.newest(service, stamp);
  if (newest.kind === 'unknown') return unread(newest);
  if (newest.kind === 'absent') return ok({ survey: { newest: null, reaches: own } });
  const reaches = own ? await copies.reaches(service, newest.value) : null;
  if (reaches?.kind === 'unknown') return unread(reaches);
  return ok({ survey: { newest: newest.value, reaches: reaches?.kind === 'seen' && reaches.value } });
}
