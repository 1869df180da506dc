import type { Socket } from 'node:net';
import type { RouteMember } from '@idunn/authority';
import type { Timers } from '@idunn/kernel';
import type { RequestHead } from '../http/request-head.ts';
import { Http1Pool } from '../http1/pool.ts';
import { Http2Pool } from '../http2/pool.ts';
import { guardedBy } from './guard.ts';
import type { Backend, BackendEvents, Pool } from './sides.ts';
import { connectTo } from './socket.ts';

/** What is open towards a member and can be closed at the end of its drain. */
export interface Open {
  /** Its place in its member's list, which only the member writes. */
  index: number;
  /** The drain is about to end: what lives on beyond one answer is told. */
  notice(): void;
  cut(): void;
}

/** What a member needs of its route. */
export interface MemberRoute {
  readonly timers: Timers;
  readonly speaksHttp2: boolean;
  /** One thing less is open towards a member. */
  freed(): void;
  /** The member has left, and nothing is open towards it any more. */
  drained(member: Member): void;
  faulted(error: unknown): void;
}

/** One backend of a route, with its own pool of connections and the requests open towards it. */
export class Member {
  readonly identity: RouteMember;
  readonly #route: MemberRoute;
  readonly #http1: Pool;
  readonly #http2: Pool;
  /** No `Set`: its outgrown tables keep every ended exchange alive until a full collection. */
  readonly #open: Open[] = [];
  #member = true;

  constructor(identity: RouteMember, route: MemberRoute) {
    this.identity = identity;
    this.#route = route;
    const faulted = (error: unknown): void => route.faulted(error);
    this.#http1 = new Http1Pool(identity.backend, route.timers, faulted);
    this.#http2 = new Http2Pool(identity.backend, route.timers, guardedBy(faulted));
  }

  get open(): number {
    return this.#open.length;
  }

  /** A connection for a stream, under way. */
  connect(): Socket {
    return connectTo(this.identity.backend, this.#route.timers);
  }

  /** Only HTTP/1.1 has upgrades (RFC 9113, 8.6). A WebSocket needs its own; any other offer can be ignored. */
  send(head: RequestHead, events: BackendEvents, fresh: boolean): Backend {
    const pool = this.#route.speaksHttp2 && head.upgrade?.toLowerCase() !== 'websocket' ? this.#http2 : this.#http1;
    return pool.send(head, events, fresh);
  }

  begin(open: Open): void {
    open.index = this.#open.push(open) - 1;
  }

  end(open: Open): void {
    if (this.#open[open.index] !== open) return;
    const last = this.#open.pop() ?? open;
    last.index = open.index;
    if (last !== open) this.#open[last.index] = last;
    if (this.#member) this.#route.freed();
    else if (this.#open.length === 0) this.#route.drained(this);
  }

  /** No longer a member: idle connections end now, busy ones with what they carry. */
  leave(): void {
    this.#member = false;
    this.#http1.retire();
    this.#http2.retire();
    if (this.#open.length === 0) this.#route.drained(this);
  }

  /** Tells what is still open that the end is near. */
  notice(): void {
    for (const open of Array.from(this.#open)) open.notice();
  }

  /** Closes what is still open. */
  cut(): void {
    for (const open of Array.from(this.#open)) open.cut();
  }
}

/** The same place of the same launch: its connections may be used on. */
export const sameMember = (one: RouteMember, other: RouteMember): boolean =>
  one.incarnation === other.incarnation &&
  one.activation === other.activation &&
  one.backend.host === other.backend.host &&
  one.backend.port === other.backend.port;
