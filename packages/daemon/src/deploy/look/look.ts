// One version that runs on a copy for a look, from its start to its end. Nothing of it is stored.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { LOOK_LIMIT_MS } from '@idunn/drivers';
import type { LookListener, ServingCopy } from '@idunn/host';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import type { ReleaseProgress } from '@idunn/release';
import type { CopyEntrance, CopyVisit } from './entrance.ts';
import { markScript, markStyle, OWN_PATH } from './mark.ts';
import { type CopyConnection, proxyRequest, proxyUpgrade, sendNotice } from './proxy.ts';
import { destinationOf } from './sites.ts';

export const IDLE_MS = 30 * 60_000;

export interface LookSetting {
  /** The deployment whose version runs. */
  readonly transaction: string;
  /** The beginning of the mark, such as `Copy of shop at 1a2b3c4`. */
  readonly title: string;
  readonly entrance: CopyEntrance;
  readonly timers: Timers;
  readonly run: (signal: AbortSignal, listener: LookListener) => Promise<Outcome<unknown>>;
}

export class OpenLook {
  readonly transaction: string;
  readonly entrance: CopyEntrance;
  /** Resolves once the copy serves, or with the reason why it never did. */
  readonly started: Promise<Outcome<ServingCopy>>;
  /** Resolves with a sentence that says why the copy has ended. */
  readonly ended: Promise<string>;
  readonly #setting: LookSetting;
  readonly #over = new AbortController();
  readonly #followers = new Set<ReleaseProgress>();
  /** For each dashboard session that has opened the copy, the function that cancels the wait for its expiry. */
  readonly #sessions = new Map<string, () => void>();
  #copy: ServingCopy | null = null;
  #holders = 0;
  #cancelIdle = (): void => {};

  constructor(setting: LookSetting) {
    [this.#setting, this.transaction, this.entrance] = [setting, setting.transaction, setting.entrance];
    const started = Promise.withResolvers<Outcome<ServingCopy>>();
    const cancelLimit = setting.timers.after(LOOK_LIMIT_MS, () => this.end('A copy runs for at most 8 hours.'));
    const running = setting.run(this.#over.signal, {
      // A driver may report a late probe after the start. A response has no progress after its address.
      progress: (note) => void (this.#copy === null && this.#followers.forEach((follower) => follower(note))),
      ready: (copy) => {
        this.#copy = copy;
        this.#noteActivity();
        started.resolve(ok(copy));
      },
    });
    this.started = started.promise;
    this.ended = running.then((outcome) => {
      const { aborted, reason } = this.#over.signal;
      const why = outcome.ok || aborted ? refusal('look-unavailable', String(reason ?? 'It ended.')) : outcome.refusal;
      this.#over.abort();
      for (const cancel of [cancelLimit, ...this.#sessions.values()]) cancel();
      this.#cancelIdle();
      started.resolve(refused(why));
      return why.reason;
    });
  }

  get state(): 'starting' | 'running' | 'over' {
    return this.#over.signal.aborted ? 'over' : this.#copy === null ? 'starting' : 'running';
  }

  end(because: string): void {
    this.#over.abort(because);
  }

  /** Reports the start's progress until `signal` aborts. */
  follow(progress: ReleaseProgress, signal: AbortSignal): void {
    this.#followers.add(progress);
    signal.addEventListener('abort', () => this.#followers.delete(progress), { once: true });
  }

  /** The copy ends once every holder's signal has aborted. With `null`, only idleness ends it. */
  hold(signal: AbortSignal | null): void {
    this.#holders += 1;
    this.#noteActivity();
    const release = (): void => {
      this.#holders -= 1;
      if (this.#holders === 0) this.end('The command that opened it has ended.');
    };
    if (signal?.aborted) release();
    else signal?.addEventListener('abort', release, { once: true });
  }

  /** The copy ends with each dashboard session that has opened it, because its address would outlast that access. */
  noteSession(session: string, leftMs: number): void {
    if (this.#sessions.has(session) || this.state === 'over') return;
    const cancel = this.#setting.timers.after(Math.min(leftMs, LOOK_LIMIT_MS), () => this.endIfOpenedBy(session));
    this.#sessions.set(session, cancel);
  }

  endIfOpenedBy(session: string): void {
    if (this.#sessions.has(session)) this.end('The dashboard session that opened it has ended.');
  }

  async answer(visit: CopyVisit, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url = '/', headers } = request;
    const [path, ticket = ''] = url.split('?');
    const entered = path === `${OWN_PATH}enter` ? this.entrance.enter(visit, ticket, headers) : null;
    if (entered !== null) return void response.writeHead(303, { ...entered, 'cache-control': 'no-store' }).end();
    if (path === `${OWN_PATH}enter` || !this.entrance.admits(visit, headers))
      return sendNotice(response, 403, 'This copy is private', 'Open it from its service’s page in the dashboard.');

    // A tab that only polls in the background must not keep the copy running. A client that is no browser counts.
    if (path === `${OWN_PATH}active` || (headers['sec-fetch-mode'] ?? 'navigate') === 'navigate') this.#noteActivity();
    const send = (type: string, text: string): void =>
      void response.writeHead(200, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-cache' }).end(text);
    if (path === `${OWN_PATH}mark.css`) return send('text/css', markStyle(this.#setting.title));
    if (path === `${OWN_PATH}mark.js`) return send('text/javascript', markScript(visit.addresses.origins));
    if (path === `${OWN_PATH}active`) return send('text/plain', '');

    const connection = await this.#connectionFor(visit, url);
    if (connection === null)
      return sendNotice(response, 502, 'Not on the copy', 'This page belongs to something that the copy does not run.');
    if (response.destroyed) connection.socket.destroy();
    else proxyRequest(request, response, connection);
  }

  async upgrade(visit: CopyVisit, request: IncomingMessage, browser: Duplex, head: Buffer): Promise<void> {
    const isAdmitted = this.entrance.admits(visit, request.headers);
    const connection = isAdmitted ? await this.#connectionFor(visit, request.url ?? '/') : null;
    if (connection !== null && !browser.destroyed) return proxyUpgrade(request, browser, head, connection);
    connection?.socket.destroy();
    browser.destroy();
  }

  async #connectionFor(visit: CopyVisit, url: string): Promise<CopyConnection | null> {
    const destination = destinationOf(visit.site, url);
    const socket = destination && (await this.#copy?.connect(destination.website));
    return destination && socket ? { ...visit, destination, socket: socket.on('error', () => {}) } : null;
  }

  #noteActivity(): void {
    this.#cancelIdle();
    if (this.state !== 'running') return;
    this.#cancelIdle = this.#setting.timers.after(IDLE_MS, () => this.end('Nobody has used it for 30 minutes.'));
  }
}
