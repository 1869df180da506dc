import type { EngineApi, EngineEvent, IncidentEvent } from '@idunn/authority';
import type { NotifierFile } from '@idunn/config';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { isLoopback } from './address.ts';
import type { AppError } from './app-error.ts';
import { type ChannelNotice, errorText, type IncidentNotice, type Message, type SubjectOf } from './message.ts';
import { Notifier, type NotifyChannel } from './notifier.ts';
import { readToken } from './secret-file.ts';
import { readSigningKey } from './signing.ts';

interface Wishes {
  readonly codes?: readonly string[] | undefined;
  readonly deployments?: boolean;
  /** Whether people read this channel. Any other channel leads to a program that knows only incidents. */
  readonly isForPeople?: boolean;
}

export interface Notifiers {
  /** Returns the function that removes the channel again, and drops its queue. */
  add(way: NotifyChannel<ChannelNotice>, wishes: Wishes): () => void;
  hasListeners(): boolean;
  announces(): boolean;
  waitingFor(id: string): number;
  hear(event: EngineEvent): void;
  announce(message: Message): void;
  /** Also reaches the channels that have not asked for deployments. */
  tellPeople(message: Message): void;
  /** Sends the notices that nobody has yet: those of the previous daemon, or from before a channel was added. */
  start(): void;
  stop(): void;
}

/** Checks that each webhook's signing secret and token are readable. Nothing is sent without them. */
export async function checkSecrets(files: readonly NotifierFile[], uid: number): Promise<Outcome<'usable'>> {
  for (const { id, webhook, secret_file, token_file } of files) {
    if (webhook !== undefined && isExposed(new URL(webhook), token_file)) {
      const reason = `The notifier ${id} would send its credentials over http to ${new URL(webhook).host}.`;
      return refused(refusal('notifier-token-exposed', reason));
    }
    const key = secret_file === undefined ? null : await readSigningKey(secret_file, uid);
    if (key?.ok === false) return key;
    const token = token_file === undefined ? null : await readToken(token_file, uid);
    if (token?.ok === false) return token;
  }
  return ok('usable');
}

/** Whether a token, or a password in the address, would cross a network as plain text. */
function isExposed(url: URL, tokenFile: string | undefined): boolean {
  if (url.protocol === 'https:' || isLoopback(url)) return false;
  return tokenFile !== undefined || url.username !== '' || url.password !== '';
}

/** A crash loop has one incident for all its exits, so a channel that asks for exits gets that one too. */
const wants = (codes: Wishes['codes'], code: string): boolean =>
  codes === undefined ||
  codes.includes(code) ||
  (code === 'restarted-too-often' && codes.includes('admitted-process-lost'));

/** Identifies one opening or closing of an incident. Retries keep the id. */
const idOf = ({ incident, state }: Pick<IncidentNotice, 'incident' | 'state'>): string => `${incident}-${state}`;

/**
 * Hands each notice to the channels that want it. An incident's notice counts as told once every channel has taken or
 * rejected it. If the daemon dies earlier, the next daemon sends it.
 */
export function createNotifiers(parts: {
  readonly fleet: string;
  readonly engine: Pick<EngineApi, 'untold' | 'noteTold'>;
  readonly timers: Timers;
  /** Removes the target's secrets from a text (F30). */
  readonly redact: (target: string, text: string) => Promise<string>;
  readonly commitOf?: (target: string) => Promise<string | undefined>;
  readonly subjectOf?: SubjectOf;
  readonly appErrorOf?: (event: IncidentEvent) => Promise<AppError>;
  /** Whether nobody is notified about this target. */
  readonly isMuted?: (target: string) => boolean;
  readonly log: (text: string) => void;
}): Notifiers {
  const { fleet, engine, timers, redact, commitOf, subjectOf, log } = parts;
  const channels = new Map<string, Wishes & { readonly notifier: Notifier<ChannelNotice> }>();
  /** By notice: the channels that still have it in their queue, and whether any has taken it. */
  const waiting = new Map<string, { readonly rest: Set<string>; hasArrived: boolean }>();

  function done(id: string, notice: ChannelNotice, arrived: boolean): void {
    const under = 'title' in notice ? undefined : waiting.get(idOf(notice));
    if ('title' in notice || under === undefined) return;
    under.rest.delete(id);
    under.hasArrived ||= arrived;
    if (under.rest.size > 0) return;
    waiting.delete(idOf(notice));
    // An opening that reached nobody is kept for a channel that works.
    if (under.hasArrived || notice.state === 'closed') engine.noteTold(notice.incident, notice.state);
  }

  function queue(notifier: Notifier<ChannelNotice>, notice: ChannelNotice): void {
    const gone = notifier.tell(notice);
    // The dropped notice stays undelivered, so the next daemon sends it.
    if (gone !== null && !('title' in gone)) waiting.delete(idOf(gone));
  }

  async function redactedError(event: IncidentEvent): Promise<AppError> {
    const { error, ...rest }: AppError = (await parts.appErrorOf?.(event)) ?? {};
    const clean = error === undefined ? '' : await redact(event.target, error).catch(() => '');
    return clean === '' ? rest : { ...rest, error: errorText(clean) };
  }

  async function tell(event: IncidentEvent): Promise<void> {
    const { at, target, state, incident, code, detail, remedy } = event;
    if (waiting.has(idOf({ incident, state }))) return;
    if (parts.isMuted?.(target)) return engine.noteTold(incident, state);
    // Without notifiers, keep an opening for a notifier that is added later, but drop a closing.
    if (channels.size === 0) return state === 'closed' ? engine.noteTold(incident, state) : undefined;
    const clean = await redact(target, detail).catch(() => 'the notification failed');
    const commit = await commitOf?.(target).catch(() => undefined);
    const commitSubject = commit && subjectOf?.(target, commit);
    const live = { ...(commit && { commit }), ...(commitSubject && { commitSubject }) };
    const own = await redactedError(event);
    const about = { fleet, at, target, state, incident, code, detail: clean, remedy, ...live, ...own };
    const wanted = [...channels].filter(([, { codes }]) => wants(codes, code));
    if (wanted.length === 0) return engine.noteTold(incident, state);
    waiting.set(idOf(about), { rest: new Set(wanted.map(([id]) => id)), hasArrived: false });
    for (const [, { notifier }] of wanted) queue(notifier, { schema: 'idunn.notice/v1', ...about });
  }

  /** Send in order, so that an incident's closing never precedes its opening. */
  let telling: Promise<void> = Promise.resolve();
  const tellNext = (event: IncidentEvent): void => {
    telling = telling.then(() => tell(event));
  };

  return {
    add(way, wishes) {
      const notifier = new Notifier(way, timers, (...result) => done(way.id, ...result), log);
      channels.set(way.id, { ...wishes, notifier });
      return () => {
        channels.delete(way.id);
        notifier.stop();
        for (const notice of notifier.waiting) done(way.id, notice, false);
      };
    },
    hasListeners: () => channels.size > 0,
    announces: () => [...channels.values()].some(({ deployments }) => deployments === true),
    waitingFor: (id) => channels.get(id)?.notifier.waiting.length ?? 0,
    hear(event) {
      if (event.event === 'incident' && channels.size > 0) tellNext(event);
    },
    announce(message) {
      for (const { deployments, notifier } of channels.values()) if (deployments) queue(notifier, message);
    },
    tellPeople(message) {
      for (const { isForPeople, notifier } of channels.values()) if (isForPeople) queue(notifier, message);
    },
    start() {
      for (const event of engine.untold()) if (!waiting.has(idOf(event))) tellNext(event);
    },
    stop() {
      for (const { notifier } of channels.values()) notifier.stop();
    },
  };
}
