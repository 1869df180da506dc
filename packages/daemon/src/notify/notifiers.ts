import type { EngineApi, EngineEvent, IncidentEvent } from '@idunn/authority';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import type { NotifierFile } from '@idunn/release';
import { type IncidentNotice, Notifier } from './notifier.ts';
import { readToken } from './secret-file.ts';
import { readSigningKey } from './signing.ts';
import { type WayDeps, wayOf } from './ways.ts';

export interface Notifiers {
  hear(event: EngineEvent): void;
  /** Sends the notices that the previous daemon did not deliver. */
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
function isExposed({ protocol, hostname, username, password }: URL, tokenFile: string | undefined): boolean {
  if (protocol === 'https:' || /^(?:localhost|\[::1\]|127(?:\.\d+){3})$/.test(hostname)) return false;
  return tokenFile !== undefined || username !== '' || password !== '';
}

/** Identifies one opening or closing of an incident. Retries keep the id. */
const idOf = ({ incident, state }: Pick<IncidentNotice, 'incident' | 'state'>): string => `${incident}-${state}`;

/**
 * Creates the notifiers that fleet.toml named at startup. A notice counts as delivered once every notifier has it. If
 * the daemon dies earlier, the next daemon sends it.
 */
export function createNotifiers(parts: {
  readonly fleet: string;
  readonly files: readonly NotifierFile[];
  readonly engine: EngineApi;
  readonly timers: Timers;
  readonly deps: WayDeps;
  /** Removes the target's secrets from a text (F30). */
  readonly redact: (target: string, text: string) => Promise<string>;
  readonly log: (text: string) => void;
}): Notifiers {
  const { fleet, files, engine, timers, deps, redact, log } = parts;
  /** By notice: the channels that have not received it yet. */
  const waiting = new Map<string, Set<string>>();
  const notifiers = files.map((file) => {
    const taken = ({ incident, state }: IncidentNotice): void => {
      const rest = waiting.get(idOf({ incident, state }));
      rest?.delete(file.id);
      if (rest?.size !== 0) return;
      waiting.delete(idOf({ incident, state }));
      engine.noteTold(incident, state);
    };
    return { file, notifier: new Notifier(wayOf(file, deps), timers, taken, log) };
  });

  async function tell({ at, target, state, incident, code, detail, remedy }: IncidentEvent): Promise<void> {
    const wanted = notifiers.filter(({ file }) => file.codes === undefined || file.codes.includes(code));
    // Without notifiers, keep an opening for a notifier that is added later, but drop a closing.
    if (wanted.length === 0 && (files.length > 0 || state === 'closed')) return engine.noteTold(incident, state);
    if (wanted.length === 0) return;
    waiting.set(idOf({ incident, state }), new Set(wanted.map(({ file }) => file.id)));
    const clean = await redact(target, detail).catch(() => 'the notification failed');
    const notice = {
      schema: 'idunn.notice/v1',
      fleet,
      at,
      target,
      state,
      incident,
      code,
      detail: clean,
      remedy,
    } as const;
    for (const { notifier } of wanted) {
      const gone = notifier.tell(notice);
      // The dropped notice stays undelivered, so the next daemon sends it.
      if (gone !== null) waiting.delete(idOf(gone));
    }
  }

  /** Send in order, so that an incident's closing never precedes its opening. */
  let telling: Promise<void> = Promise.resolve();
  const tellNext = (event: IncidentEvent): void => {
    telling = telling.then(() => tell(event));
  };

  return {
    hear(event) {
      if (event.event === 'incident' && files.length > 0) tellNext(event);
    },
    start() {
      for (const event of engine.untold()) if (!waiting.has(idOf(event))) tellNext(event);
    },
    stop() {
      for (const { notifier } of notifiers) notifier.stop();
    },
  };
}
