import type { Socket } from 'node:net';
import { FIRST_WEBSITE } from '@idunn/config/model/websites';
import type { Clock } from '@idunn/kernel';
import type { AccessLog } from '../access/access-log.ts';
import { Compression } from '../compression/compression.ts';
import type { CompressionBudget } from '../compression/time-budget.ts';
import type { AnswerHead } from '../http/answer-head.ts';
import type { RequestHead } from '../http/request-head.ts';
import type { LoginSample } from '../logins/sample.ts';
import type { PageName } from '../model/route-settings.ts';
import type { OpenVisit } from '../visits/visits.ts';
import { clientAddress } from './client-key.ts';
import { NOINDEX_LINE } from './own-answer.ts';
import { withRealIp } from './real-ip.ts';
import type { ClientEvents, ClientSide, Detached } from './sides.ts';
import type { TrustsPeer } from './trusted-proxies.ts';

/** The status that nginx logs for a client that disconnected before its response began. */
const CLIENT_GONE = 499;
const PATH_CHARACTERS = 1_024;
const NAME_CHARACTERS = 255;
/**
 * The logged path ends at these characters, because queries, fragments and parameters may contain secret tokens (F30).
 */
const PATH_END = /[?#;]/;
const UNPRINTABLE = /[^!-~]/g;
/** A client that asks for JSON and not for HTML is a program, which can read the router's own answer. */
const ASKS_FOR_JSON = /^accept:(?![^\r]*html)[^\r]*json/im;

export interface ClientWebsite {
  readonly website: string;
  /** Set if the router asks for the website's password. */
  readonly gate?: object | null;
  readonly route: { readonly target: string; readonly clock: Clock; readonly trusts: TrustsPeer };
}

/** What a request needs of its route's settings. */
export interface ClientSettings {
  readonly pages: ReadonlyMap<PageName, Buffer>;
  readonly accessLog: AccessLog | null;
  readonly noindex?: true | undefined;
  readonly realIp?: true | undefined;
  /** Present if the route compresses. */
  readonly compression?: CompressionBudget | undefined;
  /** Present if the route samples logged-in requests. */
  readonly logins?: LoginSample | undefined;
}

/** Sits between a client and its exchange. It logs and samples the request, compresses, and supplies its own pages. */
export class RoutedClient implements ClientSide, ClientEvents, OpenVisit {
  readonly isCall: boolean;
  readonly passes: number;
  readonly #client: ClientSide;
  readonly #head: RequestHead;
  readonly #asked: string;
  readonly #website: ClientWebsite;
  readonly #settings: ClientSettings;
  readonly #begunMs: number;
  readonly #compression: Compression | undefined;
  #events: ClientEvents | null = null;
  #answer: AnswerHead | null = null;
  #status = CLIENT_GONE;
  #bytes = 0;
  /** The size of the body before the router compressed it. */
  #plainBytes = 0;
  #isOver = false;
  #openVisits: Map<OpenVisit, string> | null = null;
  #upgraded: Socket | null = null;

  /** `asked` is the target as the client sent it, with its prefix. */
  constructor(client: ClientSide, head: RequestHead, asked: string, website: ClientWebsite, settings: ClientSettings) {
    this.isCall = client.isCall === true;
    this.passes = client.passes ?? 0;
    this.#client = client;
    this.#head = head;
    this.#asked = asked;
    this.#website = website;
    this.#settings = settings;
    this.#compression = settings.compression && new Compression(head, settings.compression);
    this.#begunMs = website.route.clock.monotonicMs();
  }

  get halfClosed(): boolean {
    return this.#client.halfClosed;
  }

  get requestLines(): string {
    return this.#head.lines;
  }

  /** The request as the service gets it. */
  get forwarded(): RequestHead {
    const head = this.#compression?.forwarded ?? this.#head;
    return this.#settings.realIp ? withRealIp(head, this.#website.route.trusts) : head;
  }

  pageFor(name: PageName): Buffer | undefined {
    const page = this.#settings.pages.get(name);
    return page === undefined || ASKS_FOR_JSON.test(this.#head.lines) ? undefined : page;
  }

  /** Stays in `open` until the response has ended, or the connection after an upgrade. */
  joins(open: Map<OpenVisit, string>, session: string): void {
    this.#openVisits = open.set(this, session);
  }

  cut(): void {
    if (this.#upgraded !== null) return void this.#upgraded.destroy();
    this.abort();
    this.#events?.clientGone();
  }

  listen(events: ClientEvents): void {
    this.#events = events;
    this.#client.listen(this);
  }

  resume(): void {
    this.#client.resume();
  }

  pause(): void {
    this.#client.pause();
  }

  inform(head: AnswerHead): void {
    this.#client.inform(head);
  }

  answer(head: AnswerHead, rest?: 'unwanted'): void {
    this.#status = head.status;
    this.#answer = head;
    this.#client.answer(this.#marked(this.#compression?.answer(head) ?? head), rest);
  }

  write(plain: Buffer, trailers: string | null): boolean {
    const piece = this.#compression?.encode(plain, trailers !== null) ?? plain;
    this.#bytes += piece.length;
    this.#plainBytes += plain.length;
    // Log before writing the last piece, which lets the client start its next request.
    if (trailers !== null) this.#end();
    return this.#client.write(piece, trailers);
  }

  abort(): void {
    this.#end();
    this.#client.abort();
  }

  upgrade(head: AnswerHead): Detached {
    if (this.#client.upgrade === undefined) throw new Error('a client that cannot upgrade has offered to');
    this.#status = head.status;
    this.#record();
    const detached = this.#client.upgrade(this.#marked(head));
    if (this.#openVisits !== null) this.#upgraded = detached.socket.once('close', () => this.#end());
    return detached;
  }

  requestBody(piece: Buffer, trailers: string | null): void {
    this.#events?.requestBody(piece, trailers);
  }

  requestMalformed(): void {
    this.#events?.requestMalformed();
  }

  clientDrained(): void {
    this.#events?.clientDrained();
  }

  clientHalfClosed(): void {
    this.#events?.clientHalfClosed();
  }

  clientGone(): void {
    this.#end();
    this.#events?.clientGone();
  }

  faulted(error: unknown): void {
    this.#events?.faulted(error);
  }

  #marked(head: AnswerHead): AnswerHead {
    return this.#settings.noindex ? { ...head, lines: `${head.lines}${NOINDEX_LINE}` } : head;
  }

  #end(): void {
    this.#openVisits?.delete(this);
    this.#record();
  }

  #record(): void {
    const { accessLog, logins } = this.#settings;
    if (this.#isOver || (accessLog === null && logins === undefined)) return;
    this.#isOver = true;
    const { route, website, gate } = this.#website;
    const [head, answer] = [this.#head, this.#answer];
    const [address, nowMs] = [clientAddress(head.lines, route.trusts), route.clock.monotonicMs()];
    const durationMs = nowMs - this.#begunMs;
    if (accessLog !== null) accessLog.add(route.target, this.#logLine(address, durationMs));
    if (answer === null || logins?.admits(head.method, address, answer, nowMs) !== true) return;
    const where = { website: website === FIRST_WEBSITE ? undefined : website, hasGate: Boolean(gate) };
    logins.add(address, { head, asked: this.#asked, answer, bytes: this.#plainBytes, durationMs, ...where });
  }

  #logLine(address: string, durationMs: number): string {
    const { route, website } = this.#website;
    const { method, host } = this.#head;
    const end = this.#asked.search(PATH_END);
    const path = this.#asked.slice(0, end === -1 ? PATH_CHARACTERS : Math.min(end, PATH_CHARACTERS));
    const who = `${word(address)}\t${method}\t${word(host)}`;
    const tookUs = Math.round(durationMs * 1_000);
    const bytes = method === 'HEAD' ? 0 : this.#bytes;
    const result = `${this.#status}\t${bytes}\t${tookUs}${website === FIRST_WEBSITE ? '' : `\t${website}`}`;
    return `${Math.trunc(route.clock.wallMs())}\t${who}\t${path}\t${result}\n`;
  }
}

/** Makes a header's value safe for the log, whose lines are tab-separated ASCII. The value may contain other bytes. */
const word = (text: string): string => text.slice(0, NAME_CHARACTERS).replace(UNPRINTABLE, '?');
