import type { Socket } from 'node:net';
import type { HoldOptions, QuiesceOptions } from '@idunn/authority';
import type { RouteContract, RouteLimits } from '@idunn/config';
import type { Clock, Timers } from '@idunn/kernel';
import type { RequestHead } from '../http/request-head.ts';
import { LIMITS, WAKE_MS } from '../limits.ts';
import { type Log, whereOf } from '../log.ts';
import { nameOf } from '../model/place.ts';
import type { Sleep } from '../model/route-settings.ts';
import { identified, type MemberProcess, type RouteRecord, type Snapshot } from '../model/snapshot.ts';
import { Budget } from './budget.ts';
import { Exchange } from './exchange.ts';
import { Faults } from './faults.ts';
import { LeavingMembers } from './leaving-members.ts';
import type { Member, MemberRoute } from './member.ts';
import type { Observations } from './observations.ts';
import { type RefusalCode, redirectToName, refuse } from './own-answer.ts';
import { PasswordGate } from './password-gate.ts';
import type { Quiescence } from './quiescence.ts';
import { RouteCounts, type RouteMetrics } from './route-counts.ts';
import { moveHoldMs, moveRoom, onwardTo, passedLimits, type RouteEdge } from './route-edge.ts';
import { RouteHold } from './route-hold.ts';
import { RouteMembers } from './route-members.ts';
import type { RouteSurroundings } from './route-surroundings.ts';
import { RoutedClient } from './routed-client.ts';
import type { ServingRoute } from './serving-route.ts';
import type { SettingsCache } from './settings-cache.ts';
import { RouteShare } from './share.ts';
import type { ClientSide } from './sides.ts';
import { reset } from './socket.ts';
import { type PassedStream, Stream, Streams } from './stream.ts';
import { type TrustsPeer, trustIn } from './trusted-proxies.ts';
import type { Upstream } from './upstream.ts';
import { WaitingLine } from './waiting-line.ts';

/** One live route: its members, the former members that are still draining, and the requests that wait for a switch. */
export class LiveRoute implements ServingRoute, MemberRoute {
  readonly name: string;
  readonly target: string;
  readonly timers: Timers;
  readonly log: Log;
  readonly observations: Observations;
  readonly budget = new Budget(0);
  readonly line: WaitingLine;
  readonly streams = new Streams(() => this.counts.accepted());
  readonly faults: Faults;
  readonly counts = new RouteCounts();
  readonly members: RouteMembers = new RouteMembers(this);
  readonly leaving: LeavingMembers;
  readonly share: RouteShare = new RouteShare(this);
  readonly #hold: RouteHold;
  readonly #drained: RouteSurroundings['drained'];
  readonly #settings: SettingsCache | undefined;
  readonly clock: Clock;
  #served: Snapshot | null = null;
  #staged: Snapshot | null = null;
  #edge: RouteEdge | null = null;
  #home: RouteEdge['home'] = 'here';
  /** The contract in force: that of the snapshot served here, or else the region's. */
  contract: RouteContract | null = null;
  gate: PasswordGate | null = null;
  trusts: TrustsPeer = () => false;
  /** A connection has become free, and is reserved for the longest-waiting request. */
  #reserved = false;
  limits: RouteLimits = {};
  /** The phase of sleep, or `null` unless every member sleeps. */
  sleep: Sleep['phase'] | null = null;
  /** The visitors' requests and streams that went to a member. */
  #sent = 0;
  readonly wanted: (() => void) | undefined;

  constructor(name: string, target: string, surroundings: RouteSurroundings) {
    this.name = name;
    this.target = target;
    this.clock = surroundings.clock;
    this.timers = surroundings.timers;
    this.log = surroundings.log;
    this.observations = surroundings.observations;
    this.faults = new Faults(surroundings.timers, surroundings.faults);
    this.line = new WaitingLine(surroundings.clock, surroundings.timers, this.budget, 0);
    this.leaving = new LeavingMembers(name, surroundings);
    this.#hold = new RouteHold(this);
    this.#drained = surroundings.drained;
    this.#settings = surroundings.settings;
    this.wanted = surroundings.wanted;
  }

  get record(): RouteRecord {
    return { route: this.name, target: this.target, served: this.#served, staged: this.staged };
  }

  get served(): Snapshot | null {
    return this.#served;
  }

  get staged(): Snapshot | null {
    return this.#staged;
  }

  set staged(snapshot: Snapshot | null) {
    this.#staged = snapshot;
    this.members.stage(snapshot);
  }

  /** Every contract whose addresses and certificates this route needs. */
  get contracts(): readonly RouteContract[] {
    return [this.#served, this.#staged, this.#edge].flatMap((part) => part?.contract ?? []);
  }

  get edge(): RouteEdge | null {
    return this.#edge;
  }

  /**
   * Waiting requests go to the new home. If this machine is no longer the home, its members get nothing further (R6).
   */
  set edge(edge: RouteEdge | null) {
    const before = { home: this.#home, moving: this.#edge?.moving };
    this.#edge = edge;
    this.#home = edge?.home ?? 'here';
    if (edge !== null) this.share.end();
    this.#applyContract();
    if (this.#home === before.home && edge?.moving === before.moving) return;
    if (before.home === 'here' && this.#home !== 'here') for (const member of this.members.current) member.cut();
    if (this.#passesOn) this.#hold.endTerm();
    if (!this.holding) this.line.letGo('switched');
  }

  get #passesOn(): boolean {
    return typeof this.#home !== 'string';
  }

  get #reachesHome(): boolean {
    return typeof this.#home !== 'string' && this.#home[0]?.absence === null;
  }

  /** The service is moving, and nothing serves it yet. */
  get awaitsHome(): boolean {
    if (this.#edge?.moving !== true) return false;
    return this.#home === 'nobody' || (this.#home === 'here' && this.members.current.length === 0);
  }

  get isTransparent(): boolean {
    return this.#settings?.of(this.target).isTransparent === true;
  }

  get noindex(): boolean {
    return this.#settings?.of(this.target).noindex === true;
  }

  /** The router calls this after it has read the settings again. */
  settingsChanged(): void {
    const before = this.sleep;
    this.#readSleep();
    if (before !== null && before !== this.sleep) this.line.letGo('released');
  }

  #readSleep(): void {
    const { phase = null, activations } = this.#settings?.of(this.target).sleep ?? {};
    const sleeps = ({ identity }: Member): boolean => activations?.includes(identity.activation) === true;
    this.members.sleepers = activations;
    this.sleep = this.members.current.length > 0 && this.members.current.every(sleeps) ? phase : null;
  }

  #applyContract(): void {
    const own = this.#served?.contract;
    const contract = (this.#home === 'here' ? own : undefined) ?? this.#edge?.contract ?? own ?? null;
    this.contract = contract;
    if (contract === null) return;
    const hash = contract.password?.hash;
    if (hash !== this.gate?.hash) this.gate = hash ? new PasswordGate(hash, (error) => this.faulted(error)) : null;
    this.trusts = trustIn(contract.trustedProxies);
    this.limits = this.#passesOn ? passedLimits(contract) : (contract.limits ?? {});
    this.budget.limit = contract.holdBytes;
    this.line.countLimit = contract.holdRequests;
  }

  /** Sets the process of each member that has none, looked up by activation. */
  identify(processes: Readonly<Record<string, MemberProcess>>): void {
    this.#served = identified(this.#served, processes);
    this.staged = identified(this.#staged, processes);
    this.members.identify(processes);
  }

  get vacant(): boolean {
    if (this.sleep !== null || this.awaitsHome) return true;
    const { current } = this.members;
    return this.#home === 'here' && current.length > 0 && current.every(({ absence }) => absence !== null);
  }

  get unserved(): boolean {
    return this.members.current.every(({ absence }) => absence !== null && absence.kind !== 'busy');
  }

  absenceChanged(member: Member): void {
    const { absence } = member;
    const { activation } = member.identity;
    if (absence?.kind === 'busy') return;
    if (absence !== null && this.members.current.includes(member)) this.share.void('the incumbent took no requests');
    if (absence !== null) this.log.write('member-absent', { route: this.name, activation, because: absence.because });
    else if (!this.holding) this.line.letGo('released');
  }

  get holding(): boolean {
    return this.#hold.isOn;
  }

  get quiescence(): Quiescence | null {
    return this.#hold.quiescence;
  }

  /** A new member may be expected. */
  get switchPending(): boolean {
    return !this.#passesOn && (this.holding || this.holdsLong || this.staged !== null || this.#edge?.moving === true);
  }

  get holdsLong(): boolean {
    return this.#hold.isLong;
  }

  get holdMs(): number {
    const longMs = Math.max(this.#hold.waitMs, this.sleep === null ? 0 : WAKE_MS);
    return Math.max(this.contract?.holdMs ?? 0, longMs, moveHoldMs(this.#edge));
  }

  get holdRequests(): number {
    return Math.max(this.line.countLimit, this.#hold.room, moveRoom(this.#edge));
  }

  get idleMs(): number {
    return this.contract?.idleMs ?? LIMITS.contractIdleMs;
  }

  get speaksHttp2(): boolean {
    return this.#served?.contract.serviceProtocol === 'h2c';
  }

  get saturated(): boolean {
    if (this.limits.connections === undefined || this.members.current.length === 0) return false;
    return this.#reserved || this.members.areFull;
  }

  /** Admits waiting requests on the next tick, because the finishing exchange is still on the stack. */
  freed(): void {
    if (this.limits.connections === undefined) return;
    this.share.admit();
    if (this.#reserved || !this.line.awaitsConnection) return;
    this.#reserved = true;
    process.nextTick(() => {
      this.#reserved = false;
      while (!this.holding && !this.saturated && this.line.awaitsConnection) this.line.admitOne();
    });
  }

  drained(member: Member): void {
    this.leaving.delete(member);
    this.#drained(this.name, member.identity);
  }

  /** No former member has an open request or stream. */
  get atRest(): boolean {
    return this.leaving.all.length === 0;
  }

  /** A request of a client, from the listener of the served snapshot. */
  accept(from: ClientSide, head: RequestHead, asked: string = head.target): void {
    // Idunn's own check must reach its route during maintenance too, and does not count as a visitor.
    const isOwn = head.nonce !== null && this.observations.expects(this.name, head.nonce);
    if (!isOwn) this.counts.accepted();
    const settings = isOwn ? undefined : this.#settings?.of(this.target);
    const client = settings === undefined ? from : new RoutedClient(from, head, asked, this, settings);
    // Only the home has the service's own maintenance page, so another machine answers only if it cannot reach the
    // home.
    if (settings?.inMaintenance === true && !this.#reachesHome) return refuse(client, 'route-in-maintenance');
    if (this.contract === null) {
      if (!isOwn) this.counts.failed();
      return refuse(client, 'route-without-member');
    }
    const other = isOwn ? undefined : this.contract.nameRedirects?.[nameOf(head.host)];
    const request = client instanceof RoutedClient ? client.forwarded : head;
    if (typeof other === 'string') redirectToName(client, other, head.host, asked, this.contract.tls !== null);
    else if (isOwn || this.gate === null) new Exchange(this, client, request).begin();
    else this.gate.check(client, head, this.trusts, () => new Exchange(this, client, request).begin());
  }

  /** Accepts a client's connection from the listener of the served snapshot. None of its data has been read. */
  acceptStream(client: Socket, passed?: PassedStream): void {
    if (this.contract === null) {
      this.counts.accepted();
      this.counts.failed();
      return reset(client);
    }
    const stream = new Stream(this, client, this.contract.proxyProtocol, this.streams.isLooking, passed);
    this.streams.enter(stream);
    stream.begin();
  }

  /** Serves this snapshot from now on, and releases the waiting requests to it in order. `null` stops serving. */
  switchTo(snapshot: Snapshot | null): void {
    const before = this.members.current;
    this.#served = snapshot;
    this.members.switchTo(snapshot);
    this.share.switched(this.members.current);
    this.#readSleep();
    this.#applyContract();
    this.#hold.end();
    if (this.members.current.length === 0) this.counts.endSwitch();
    this.line.letGo('switched');
    for (const member of before) if (!this.members.current.includes(member)) this.leaving.add(member);
  }

  /**
   * Holds new requests for `termMs` from now. When the hold expires, they go to whatever is served then. A repeated
   * call restarts the term.
   */
  hold(termMs: number, options: HoldOptions = {}): void {
    this.counts.beginSwitch(this.clock.monotonicMs());
    if (this.#passesOn) return;
    this.#hold.begin(this.members.allOpen, termMs, options);
    if (options.cutAfterMs !== undefined)
      for (const request of this.members.olderThan(options.cutAfterMs)) request.cut();
  }

  quiesce(options: QuiesceOptions): number {
    this.counts.beginSwitch(this.clock.monotonicMs());
    return this.#passesOn ? 0 : this.#hold.quiesce(this.members.allOpen, options);
  }

  release(): void {
    this.counts.endSwitch();
    this.#hold.release();
  }

  pick(passes: number, from: RequestHead | string | null, avoided: Upstream | null = null): Upstream | RefusalCode {
    if (this.#home !== 'here') return onwardTo(this.#home, passes);
    if (from !== null) this.#sent++;
    return this.members.pick(from, avoided) ?? 'route-without-member';
  }

  hasOther(member: Upstream): boolean {
    return this.members.hasOther(member);
  }

  shun(activations: readonly string[]): void {
    this.members.shunned = activations;
    this.freed();
  }

  has(member: Upstream): boolean {
    if (this.#home === 'nobody') return false;
    return (this.#home === 'here' ? this.members.current : this.#home).some((one) => one === member);
  }

  /** Draining a candidate also ends its share. */
  drain(incarnation: string, withinMs: number): number {
    if (this.share.members.some(({ identity }) => identity.incarnation === incarnation)) this.share.end();
    return this.leaving.drain(incarnation, withinMs);
  }

  /** The router is about to stop. Ends the share at once, and warns every open request and stream. */
  notice(): void {
    this.share.end();
    for (const member of [...this.members.current, ...this.leaving.all]) member.notice();
  }

  /** Closes everything that is open. */
  cut(): void {
    for (const member of [...this.members.current, ...this.leaving.all]) member.cut();
  }

  faulted(error: unknown): void {
    this.faults.add();
    this.log.write('exchange-fault', { route: this.name, error: whereOf(error) });
  }

  metrics(): RouteMetrics {
    const openOf = (member: Member) => ({ incarnation: member.identity.incarnation, open: member.open });
    return {
      route: this.name,
      target: this.target,
      generation: this.#served?.generation ?? 0,
      ...this.counts.totals,
      ...(this.counts.answers && { answers: this.counts.answers }),
      faulted: this.faults.total,
      heldNow: this.line.length,
      sent: this.#sent,
      ...(this.sleep !== null && { sleeps: true }),
      keptBytes: this.budget.used,
      members: this.members.current.map(openOf),
      leaving: this.leaving.all.map(openOf),
    };
  }
}
