import type { Socket } from 'node:net';
import type { RouteMember } from '@idunn/authority';
import { TRANSPARENT_MEMBER } from '@idunn/config/model/stand-ins';
import { FIRST_WEBSITE } from '@idunn/config/model/websites';
import type { Clock, Timers } from '@idunn/kernel';
import type { RequestHead } from '../http/request-head.ts';
import { Http1Pool } from '../http1/pool.ts';
import { Http2Pool } from '../http2/pool.ts';
import { LIMITS } from '../limits.ts';
import { memberOf, type StagedMember } from '../model/snapshot.ts';
import { backendsOf } from '../model/websites.ts';
import { type Absence, BackendAddress } from './backend-address.ts';
import { clientAddress } from './client-key.ts';
import { ClientPools } from './client-pools.ts';
import { sourceOf } from './client-source.ts';
import { faultBarrier } from './fault-barrier.ts';
import type { Backend, BackendEvents, Pool } from './sides.ts';
import { ignore } from './socket.ts';
import type { Open, StreamEnds, Upstream } from './upstream.ts';

/** What a member needs of its route. */
export interface MemberRoute {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly speaksHttp2: boolean;
  /** A request or stream to a member has ended. */
  freed(website: string): void;
  /** The member has left, and its last request or stream has ended. */
  drained(member: Member): void;
  /** The member has become absent, or listens again. */
  absenceChanged(member: Member): void;
  faulted(error: unknown): void;
}

/** A container sees the router's own peer, as under Docker, and never an address that a header claims. */
const TRUSTS_NOBODY = (): boolean => false;

/** A route member's backend for one website, with its own connection pool and its open requests. */
export class Member implements Upstream {
  readonly identity: RouteMember;
  readonly website: string;
  readonly address: BackendAddress;
  /** Why this upstream gets no requests. `null` if it gets them. */
  absence: Absence | null = null;
  readonly #route: MemberRoute;
  readonly #http1: Http1Pool;
  readonly #http2: Pool;
  /** `null` unless the member sees its clients' addresses. */
  readonly #byClient: { readonly http1: ClientPools; readonly http2: ClientPools } | null;
  /**
   * This is an array because a `Set`'s discarded hash tables keep finished exchanges alive until a full garbage
   * collection.
   */
  readonly #open: Open[] = [];
  #member = true;

  constructor(address: BackendAddress, website: string, route: MemberRoute) {
    this.website = website;
    this.identity = memberOf(address.member);
    this.address = address;
    this.#route = route;
    const faulted = (error: unknown): void => route.faulted(error);
    const http1 = (dial: () => Socket): Http1Pool => new Http1Pool(dial, route.timers, faulted);
    const http2 = (dial: () => Socket): Pool => new Http2Pool(this.identity.backend, dial, faultBarrier(faulted));
    const connect = (client?: string): Socket => this.connect(client);
    this.#http1 = http1(connect);
    this.#http2 = http2(connect);
    this.#byClient = seesClients(this.identity, website)
      ? { http1: new ClientPools(http1, connect), http2: new ClientPools(http2, connect) }
      : null;
  }

  get open(): number {
    return this.#open.length;
  }

  get allOpen(): readonly Open[] {
    return this.#open;
  }

  /** Starts a connection, from the address of `client` if the member sees its clients. */
  connect(client?: string): Socket {
    return this.address.connect((absence) => this.markAbsent(absence), this.#byClient === null ? undefined : client);
  }

  get keptConnections(): number {
    return this.#http1.kept;
  }

  /**
   * Opens connections before a switch, so that held requests need not wait for them. They time out like any idle one.
   */
  async connectAhead(count: number): Promise<void> {
    if ((await this.address.look()) !== null || !this.#member) return;
    // Ignore a failure: it does not show that the member will be absent after the switch.
    this.#http1.openAhead(count, () => this.address.connect(ignore));
  }

  stream({ client }: StreamEnds, reached: () => void): Socket {
    return this.connect(client.address).once('connect', reached);
  }

  markAbsent(absence: Absence): void {
    const wasThere = this.absence === null;
    this.absence = absence;
    if (!wasThere) return;
    this.#route.absenceChanged(this);
    this.#lookAgain(LIMITS.absentLookMs.first);
  }

  /** Polls, because no event reports that a running process is listening again. */
  #lookAgain(afterMs: number): void {
    if (!this.#member || this.absence?.kind === 'ended') return;
    const look = async (): Promise<void> => {
      this.absence = this.absence?.kind === 'busy' ? null : await this.address.look();
      if (this.absence === null) this.#route.absenceChanged(this);
      else this.#lookAgain(Math.min(2 * afterMs, LIMITS.absentLookMs.longest));
    };
    this.#route.timers.after(afterMs, () => void look().catch((error: unknown) => this.#route.faulted(error)));
  }

  /**
   * Sends a request over HTTP/2 if the service speaks it. A WebSocket always uses HTTP/1.1, because only that has
   * upgrades (RFC 9113, 8.6). Any other upgrade offer can be ignored.
   */
  send(head: RequestHead, events: BackendEvents, fresh: boolean): Backend {
    const isHttp2 = this.#route.speaksHttp2 && head.upgrade?.toLowerCase() !== 'websocket';
    const pools = isHttp2 ? this.#byClient?.http2 : this.#byClient?.http1;
    const client = pools === undefined ? null : sourceOf(clientAddress(head.lines, TRUSTS_NOBODY));
    if (pools !== undefined && client !== null) return pools.of(client).send(head, events, fresh);
    return (isHttp2 ? this.#http2 : this.#http1).send(head, events, fresh);
  }

  begin(open: Open): void {
    open.index = this.#open.push(open) - 1;
  }

  end(open: Open): void {
    if (this.#open[open.index] !== open) return;
    const last = this.#open.pop() ?? open;
    last.index = open.index;
    if (last !== open) this.#open[last.index] = last;
    if (this.#member) this.#route.freed(this.website);
    else if (this.#open.length === 0) this.#route.drained(this);
  }

  /** Leaves the route. Idle connections close soon, and busy ones when their requests finish. */
  leave(): void {
    this.#member = false;
    this.#route.timers.after(LIMITS.leaveMs, () => {
      this.#http1.retire();
      this.#byClient?.http1.retire();
    });
    this.#http2.retire();
    this.#byClient?.http2.retire();
    if (this.#open.length === 0) this.#route.drained(this);
  }

  /** Warns the open requests and streams that they will be closed soon. */
  notice(): void {
    for (const open of Array.from(this.#open)) open.notice();
  }

  /** Closes the member's remaining requests and streams. */
  cut(): void {
    for (const open of Array.from(this.#open)) open.cut();
  }
}

/**
 * One `Member` for each website that `staged` serves. Those among `known` are reused, with their connections. A new one
 * starts to look for its listener.
 */
export function membersOf(staged: StagedMember, known: readonly Member[], route: MemberRoute): readonly Member[] {
  return backendsOf(staged).map(([website, backend]) => {
    const wanted = website === FIRST_WEBSITE ? staged : withoutSocket({ ...staged, backend });
    const same = known.find((member) => member.website === website && sameMember(member.identity, wanted, website));
    if (same !== undefined) return same;
    const address = new BackendAddress(wanted, route.clock.bootId, route.timers);
    address.prepare();
    return new Member(address, website, route);
  });
}

/** A process's Unix socket replaces only the backend of the first website. */
function withoutSocket(member: StagedMember): StagedMember {
  if (typeof member.process !== 'object') return member;
  const { socket: _, ...process } = member.process;
  return { ...member, process };
}

const seesClients = ({ activation, transparentWebsites }: RouteMember, website: string): boolean =>
  activation === TRANSPARENT_MEMBER || transparentWebsites?.includes(website) === true;

/** Whether both are the same address of the same launch, so that the connections can be reused. */
const sameMember = (one: RouteMember, other: RouteMember, website: string): boolean =>
  seesClients(one, website) === seesClients(other, website) &&
  one.incarnation === other.incarnation &&
  one.activation === other.activation &&
  one.backend.host === other.backend.host &&
  one.backend.port === other.backend.port;
