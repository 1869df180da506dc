// The looks of this daemon, at most one for each service. They are only in memory.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { EngineEvent, WaitingVersion } from '@idunn/authority';
import type { LookAddress } from '@idunn/client';
import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import { serviceOfLookHost } from '@idunn/kernel/text';
import type { ReleaseProgress } from '@idunn/release';
import type { ApiVisitor } from '../../access/api/requester.ts';
import { readRecord } from '../../core/records.ts';
import type { LookDeps } from './begin.ts';
import type { CopyVisit } from './entrance.ts';
import type { OpenLook } from './look.ts';
import { noticePage } from './mark.ts';

export interface LookOpening {
  readonly origin: string;
  readonly holds: boolean;
  /** Aborts when the caller is gone. */
  readonly signal: AbortSignal;
  readonly session?: ApiVisitor['session'];
  readonly progress: ReleaseProgress;
}

/** What a listener of the page needs, to serve copies beside the dashboard. */
export type LookHosts = Pick<Looks, 'answer' | 'upgrade' | 'endOpenedBy' | 'publicNames' | 'onPublicNames'>;

export class Looks {
  readonly #deps: LookDeps;
  readonly #looks = new Map<string, OpenLook>();
  readonly #turns = new Turns();
  #publish = async (): Promise<void> => {};
  #isStopped = false;

  constructor(deps: LookDeps) {
    this.#deps = deps;
  }

  /** Starts the copy unless it runs, and returns its address once it serves. */
  async open(target: string, opening: LookOpening): Promise<Outcome<{ address: LookAddress; ended: Promise<string> }>> {
    const place = await (await import('./place.ts')).placeFor(this.#deps, target, opening.origin);
    if (!place.ok) return place;
    const found = await this.#turns.take(target, () => this.#findOrBegin(target));
    if (!found.ok) return found;
    const { look, release } = found.value;
    look.follow(opening.progress, opening.signal);
    look.hold(opening.holds ? opening.signal : null);
    const { session } = opening;
    if (session) look.noteSession(session.id, session.expiresAtMs - this.#deps.context.machine.clock.wallMs());
    const copy = await look.started;
    if (!copy.ok) return copy;
    const invitation = look.entrance.invite(place.value);
    if (place.value.domain !== null) await this.#publish();
    const warnings = [...copy.value.warnings];
    return ok({ address: { schema: 'idunn.look/v1', target, release, ...invitation, warnings }, ended: look.ended });
  }

  async #findOrBegin(target: string): Promise<Outcome<{ look: OpenLook; release: string }>> {
    const waiting = await this.#waitingOf(target);
    if (waiting === undefined) {
      const remedy = `Run idunn up ${target} --look.`;
      return refused(refusal('look-outdated', `No version of ${target} waits for a look.`, { remedy }));
    }
    const { release } = waiting.subject;
    const running = this.#looks.get(target);
    if (running?.transaction === waiting.transaction && running.state !== 'over') return ok({ look: running, release });
    running?.end('A newer version waits in its place.');

    const begun = await (await import('./begin.ts')).beginLook(this.#deps, target, waiting);
    if (!begun.ok) return begun;
    const look = begun.value;
    this.#looks.set(target, look);
    if (this.#isStopped) look.end('The daemon has stopped.');
    void look.ended.then(() => this.#forget(target, look));
    return ok({ look, release });
  }

  async #waitingOf(target: string): Promise<WaitingVersion | undefined> {
    return (await readRecord(this.#deps.context.store, 'target', target))?.waiting;
  }

  async #forget(target: string, look: OpenLook): Promise<void> {
    if (this.#looks.get(target) === look) this.#looks.delete(target);
    if (look.entrance.publicNames.length > 0) await this.#publish();
  }

  stateOf(target: string): 'starting' | 'running' | undefined {
    const state = this.#looks.get(target)?.state;
    return state === 'over' ? undefined : state;
  }

  end(target: string, because: string): void {
    this.#looks.get(target)?.end(because);
  }

  endOpenedBy(session: string): void {
    for (const look of this.#looks.values()) look.endIfOpenedBy(session);
  }

  /**
   * Ends a copy whose version no longer waits. It may have been opened during the deployment that has replaced that
   * version, and nobody must take it for a copy of the new one.
   */
  #endIfOutdated(target: string): Promise<void> {
    return this.#turns.take(target, async () => {
      const look = this.#looks.get(target);
      if (look === undefined || look.transaction === (await this.#waitingOf(target))?.transaction) return;
      look.end('Its version no longer waits.');
    });
  }

  /** A deployment or a rollback needs the copy's memory for its own rehearsal. The version may go on waiting. */
  hear(event: EngineEvent): void {
    const { log } = this.#deps.context;
    if (event.event === 'outcome')
      this.#endIfOutdated(event.target).catch((err: unknown) => log.warn({ err }, 'a copy was not checked'));
    if (event.event !== 'phase') return;
    if (event.phase === 'materialized') this.end(event.target, 'A deployment or a rollback has begun.');
    if (event.phase === 'removing') this.end(event.target, 'The service is being removed.');
  }

  publicNames(): readonly string[] {
    return [...this.#looks.values()].flatMap(({ entrance }) => entrance.publicNames);
  }

  /** `publish` makes the router serve `publicNames`, and never throws. */
  onPublicNames(publish: () => Promise<void>): void {
    this.#publish = publish;
  }

  /** Answers a request for a copy's host name. Returns false for any other. */
  answer(request: IncomingMessage, response: ServerResponse): boolean {
    const found = this.#visitOf(request);
    if (found !== null) found.look.answer(found.visit, request, response).catch(() => response.destroy());
    else if (serviceOfLookHost(request.headers.host ?? '') === null) return false;
    else {
      const page = noticePage('This copy has ended', 'Nothing that you did on it was kept. You can close this tab.');
      response.writeHead(410, { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-store' }).end(page);
    }
    return true;
  }

  upgrade(request: IncomingMessage, browser: Duplex, head: Buffer): void {
    const found = this.#visitOf(request);
    browser.on('error', () => {});
    if (found === null) browser.destroy();
    else found.look.upgrade(found.visit, request, browser, head).catch(() => browser.destroy());
  }

  #visitOf({ headers: { host = '' } }: IncomingMessage): { look: OpenLook; visit: CopyVisit } | null {
    for (const look of this.#looks.values()) {
      const visit = look.state === 'running' ? look.entrance.visitOf(host) : null;
      if (visit !== null) return { look, visit };
    }
    return null;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const look of this.#looks.values()) look.end('The daemon has stopped.');
    await Promise.all([...this.#looks.values()].map(({ ended }) => ended));
  }
}
