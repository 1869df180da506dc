import type { EngineApi, EngineEvent, IncidentEvent } from '@idunn/authority';
import type { NotifierFile } from '@idunn/config';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { isLoopback } from './address.ts';
import type { AppError } from './app-error.ts';
import { type ChannelNotice, errorText, type IncidentNotice, type Message, type SubjectOf } from './message.ts';
import { Notifier, type NotifyChannel } from './notifier.ts';
import { readToken } from './secret-file.ts';
import { readSigningKey } from './signing.ts';

interface Subscription {
  readonly codes?: readonly string[] | undefined;
  readonly deployments?: boolean;
  /** Whether people read this channel. Any other channel leads to a program that knows only incidents. */
  readonly isForPeople?: boolean;
}

export interface Notifiers {
  /** Returns the function that removes the channel again, and drops its queue. */
  add(way: NotifyChannel<ChannelNotice>, subscription: Subscription): () => void;
  hasListeners(): boolean;
  waitingFor(id: string): number;
  hear(event: EngineEvent): void;
  announce(message: Message): void;
  /** Sends to every channel that people read, even if the channel has not asked for deployments. */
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
const wants = (codes: Subscription['codes'], code: string): boolean =>
  codes === undefined ||
  codes.includes(code) ||
  (code === 'restarted-too-often' && codes.includes('admitted-process-lost'));

/** Identifies one opening or closing of an incident. Retries keep the id. */
const noticeId = ({ incident, state }: Pick<IncidentNotice, 'incident' | 'state'>): string => `${incident}-${state}`;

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
  const channels = new Map<string, Subscription & { readonly notifier: Notifier<ChannelNotice> }>();
  /** The notices under way, by id. `rest` names the channels that still have the notice in their queue. */
  const waiting = new Map<string, { readonly rest: Set<string>; hasArrived: boolean }>();

  function onChannelDone(id: string, notice: ChannelNotice, arrived: boolean): void {
    // A notice with a title is a plain message. Only the delivery of incidents is tracked.
    const delivery = 'title' in notice ? undefined : waiting.get(noticeId(notice));
    if ('title' in notice || delivery === undefined) return;
    delivery.rest.delete(id);
    delivery.hasArrived ||= arrived;
    if (delivery.rest.size > 0) return;
    waiting.delete(noticeId(notice));
    // If an opening reached nobody, it is not marked as told, so a working channel can still get it later.
    if (delivery.hasArrived || notice.state === 'closed') engine.noteTold(notice.incident, notice.state);
  }

  function queue(notifier: Notifier<ChannelNotice>, notice: ChannelNotice): void {
    const dropped = notifier.tell(notice);
    // The dropped notice stays undelivered, so the next daemon sends it.
    if (dropped !== null && !('title' in dropped)) waiting.delete(noticeId(dropped));
  }

  async function redactedError(event: IncidentEvent): Promise<AppError> {
    const { error, ...rest }: AppError = (await parts.appErrorOf?.(event)) ?? {};
    const redacted = error === undefined ? '' : await redact(event.target, error).catch(() => '');
    return redacted === '' ? rest : { ...rest, error: errorText(redacted) };
  }

  async function tell(event: IncidentEvent): Promise<void> {
    const { at, target, state, incident, code, detail, remedy } = event;
    if (waiting.has(noticeId({ incident, state }))) return;
    if (parts.isMuted?.(target)) return engine.noteTold(incident, state);
    // Without notifiers, keep an opening for a notifier that is added later, but drop a closing.
    if (channels.size === 0) return state === 'closed' ? engine.noteTold(incident, state) : undefined;

    const redacted = await redact(target, detail).catch(() => 'the notification failed');
    const commit = await commitOf?.(target).catch(() => undefined);
    const commitSubject = commit && subjectOf?.(target, commit);
    const liveCommit = { ...(commit && { commit }), ...(commitSubject && { commitSubject }) };
    const appError = await redactedError(event);
    const fields = { fleet, at, target, state, incident, code, detail: redacted, remedy, ...liveCommit, ...appError };

    const recipients = [...channels].filter(([, { codes }]) => wants(codes, code));
    if (recipients.length === 0) return engine.noteTold(incident, state);
    waiting.set(noticeId(fields), { rest: new Set(recipients.map(([id]) => id)), hasArrived: false });
    for (const [, { notifier }] of recipients) queue(notifier, { schema: 'idunn.notice/v1', ...fields });
  }

  /** Send in order, so that an incident's closing never precedes its opening. */
  let telling: Promise<void> = Promise.resolve();
  const tellNext = (event: IncidentEvent): void => {
    telling = telling.then(() => tell(event));
  };

  return {
    add(way, subscription) {
      const notifier = new Notifier(way, timers, (...result) => onChannelDone(way.id, ...result), log);
      channels.set(way.id, { ...subscription, notifier });
      return () => {
        channels.delete(way.id);
        notifier.stop();
        for (const notice of notifier.waiting) onChannelDone(way.id, notice, false);
      };
    },
    hasListeners: () => channels.size > 0,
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
      for (const event of engine.untold()) if (!waiting.has(noticeId(event))) tellNext(event);
    },
    stop() {
      for (const { notifier } of channels.values()) notifier.stop();
    },
  };
}
