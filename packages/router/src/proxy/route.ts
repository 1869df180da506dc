import type { Socket } from 'node:net';
import type { HoldOptions, QuiesceOptions } from '@idunn/authority';
import type { RouteContract, RouteLimits } from '@idunn/config';
import { FIRST_WEBSITE, websitesOf } from '@idunn/config/model/websites';
import type { Clock, Timers } from '@idunn/kernel';
import { LIMITS, WAKE_MS } from '../limits.ts';
import { type Log, whereOf } from '../log.ts';
import type { Sleep } from '../model/route-settings.ts';
import { identified, type MemberProcess, type RouteRecord, type Snapshot } from '../model/snapshot.ts';
import { Budget } from './budget.ts';
import { Faults } from './faults.ts';
import { LeavingMembers } from './leaving-members.ts';
import type { Member, MemberRoute } from './member.ts';
import type { Observations } from './observations.ts';
import type { Quiescence } from './quiescence.ts';
import { RouteCounts, type RouteMetrics } from './route-counts.ts';
import { moveHoldMs, moveRoom, passedLimits, type RouteEdge } from './route-edge.ts';
import { RouteHold } from './route-hold.ts';
import { openByActivation, RouteMembers } from './route-members.ts';
import type { RouteSurroundings } from './route-surroundings.ts';
import type { SettingsCache } from './settings-cache.ts';
import { RouteShare } from './share.ts';
import { reset } from './socket.ts';
import { type PassedStream, Stream, Streams } from './stream.ts';
import { type TrustsPeer, trustIn } from './trusted-proxies.ts';
import { WaitingLine } from './waiting-line.ts';
import { LiveWebsite } from './website.ts';
import type { WebsiteRoute } from './website-route.ts';

/** One live route: its websites, its present and draining members, and the requests that wait for a switch. */
export class LiveRoute implements MemberRoute, WebsiteRoute {
  readonly name: string;
  readonly target: string;
  readonly timers: Timers;
  readonly log: Log;
  readonly observations: Observations;
  readonly budget = new Budget(0);
  readonly line: WaitingLine;
  readonly streams = new Streams(() => this.first.counts.accepted());
  readonly faults: Faults;
  readonly counts = new RouteCounts();
  readonly members: RouteMembers = new RouteMembers(this);
  readonly leaving: LeavingMembers;
  readonly share: RouteShare = new RouteShare(this);
  readonly first: LiveWebsite;
  /** The websites of the contract in force, by name. */
  #websites: ReadonlyMap<string, LiveWebsite>;
  readonly #hold: RouteHold;
  readonly #drained: RouteSurroundings['drained'];
  readonly #settings: SettingsCache | undefined;
  readonly clock: Clock;
  #served: Snapshot | null = null;
  #staged: Snapshot | null = null;
  #spared: readonly string[] = [];
  #edge: RouteEdge | null = null;
  #home: RouteEdge['home'] = 'here';
  /** The contract in force: that of the snapshot served here, or else the region's. */
  contract: RouteContract | null = null;
  trusts: TrustsPeer = () => false;
  limits: RouteLimits = {};
  /** The phase of sleep, or `null` unless every member sleeps. */
  sleep: Sleep['phase'] | null = null;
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
    this.first = new LiveWebsite(this, FIRST_WEBSITE);
    this.#websites = new Map([[FIRST_WEBSITE, this.first]]);
  }

  website(name: string): LiveWebsite | undefined {
    return this.#websites.get(name);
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
    const before = { home: this.#home, moving: this.#edge?.moving, isSite: this.#edge?.isSite };
    this.#edge = edge;
    this.#home = edge?.home ?? 'here';
    // A candidate is of this machine, so it gets nothing once the service's home is another (R6).
    if (this.#home !== 'here') this.share.end();
    this.#readSleep();
    this.#applyContract();
    if (this.#home === before.home && edge?.moving === before.moving) return;
    if (before.home === 'here' && this.#home !== 'here' && !before.isSite)
      for (const member of this.members.current) member.cut();
    if (this.#passesOn) this.#hold.endTerm();
    if (!this.holding) this.line.letGo('switched');
  }

  get home(): RouteEdge['home'] {
    return this.#home;
  }

  get #passesOn(): boolean {
    return typeof this.#home !== 'string';
  }

  get reachesHome(): boolean {
    return typeof this.#home !== 'string' && this.#home[0]?.absence === null;
  }

  /** The service is moving, and nothing serves it yet. */
  get awaitsHome(): boolean {
    if (this.#edge?.moving !== true) return false;
    return this.#home === 'nobody' || (this.#home === 'here' && this.members.current.length === 0);
  }

  get settings(): ReturnType<SettingsCache['of']> | undefined {
    return this.#settings?.of(this.target);
  }

  get isTransparent(): boolean {
    return this.settings?.isTransparent === true;
  }

  get noindex(): boolean {
    return this.settings?.noindex === true;
  }

  /** The router calls this after it has read the settings again. */
  settingsChanged(): void {
    const before = this.sleep;
    this.#readSleep();
    // Requests that have waited for a move must now ask for the wake, and get its time.
    const hasArrived = before === null && this.members.current.length === 0 && !this.holding;
    if ((before !== null || hasArrived) && before !== this.sleep) this.line.letGo('released');
  }

  #readSleep(): void {
    const { phase = null, activations } = this.settings?.sleep ?? {};
    const sleeps = ({ identity }: Member): boolean => activations?.includes(identity.activation) === true;
    this.members.sleepers = activations;
    // In a region, a service that has arrived asleep has no member until its wake.
    const maySleep = this.#home === 'here' && (this.members.current.length > 0 || this.#edge !== null);
    this.sleep = maySleep && this.members.current.every(sleeps) ? phase : null;
  }

  #applyContract(): void {
    const own = this.#served?.contract;
    const contract = (this.#home === 'here' ? own : undefined) ?? this.#edge?.contract ?? own ?? null;
    this.contract = contract;
    this.#applyWebsites();
    if (contract === null) return;
    this.trusts = trustIn(contract.trustedProxies);
    this.limits = this.#passesOn ? passedLimits(contract) : (contract.limits ?? {});
    this.budget.limit = contract.holdBytes;
    this.line.countLimit = contract.holdRequests;
  }

  #applyWebsites(): void {
    const websites = new Map([[FIRST_WEBSITE, this.first]]);
    // Requests may still wait for a website that the contract no longer has. They find no member.
    for (const website of this.#websites.values()) website.balancer.members = [];
    this.first.address = null;
    for (const address of websitesOf(this.contract)) {
      const { website: name = FIRST_WEBSITE } = address;
      const website = this.#websites.get(name) ?? new LiveWebsite(this, name);
      website.apply(address);
      website.balancer.members = this.members.current.filter((member) => member.website === name);
      websites.set(name, website);
    }
    this.#websites = websites;
  }

  /** Sets the process of each member that has none, looked up by activation. */
  identify(processes: Readonly<Record<string, MemberProcess>>): void {
    this.#served = identified(this.#served, processes);
    this.staged = identified(this.#staged, processes);
    this.members.identify(processes);
  }

  get vacant(): boolean {
    return this.isVacant(this.members.current);
  }

  /** Whether requests for these members must wait for the next one. */
  isVacant(members: readonly Member[]): boolean {
    if (this.sleep !== null || this.awaitsHome) return true;
    return this.#home === 'here' && members.length > 0 && members.every(({ absence }) => absence !== null);
  }

  absenceChanged(member: Member): void {
    const { absence } = member;
    const { activation } = member.identity;
    if (absence?.kind === 'busy') return;
    if (absence !== null && this.members.current.includes(member)) this.share.void('the incumbent took no requests');
    if (absence !== null) this.log.write('member-absent', { route: this.name, activation, because: absence.because });
    else if (!this.holding || !this.isHeld(member.website)) this.line.letGo('released');
  }

  get holding(): boolean {
    return this.#hold.isOn;
  }

  isHeld(website: string): boolean {
    return !this.#spared.includes(website);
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

  freed(website: string): void {
    if (this.limits.connections === undefined) return;
    this.share.admit();
    this.#websites.get(website)?.freed();
  }

  drained(member: Member): void {
    const { activation } = member.identity;
    this.leaving.delete(member);
    const hasOtherWebsite = this.leaving.all.some(({ identity }) => identity.activation === activation);
    if (!hasOtherWebsite) this.#drained(this.name, member.identity);
  }

  /** No former member has an open request or stream. */
  get atRest(): boolean {
    return this.leaving.all.length === 0;
  }

  /** Accepts a client's connection from the listener of the served snapshot. None of its data has been read. */
  acceptStream(client: Socket, passed?: PassedStream): void {
    const { first, streams } = this;
    const isAllowed = first.allows?.(passed?.client.address ?? client.remoteAddress ?? '') !== false;
    if (this.contract === null || !(isAllowed || streams.isLooking)) {
      first.counts.accepted();
      if (isAllowed) first.counts.failed();
      return reset(client);
    }
    const stream = new Stream(first, client, this.contract.proxyProtocol, streams.isLooking, passed);
    streams.enter(stream);
    if (isAllowed) stream.begin();
    else stream.beginIfOwn();
  }

  /** Serves this snapshot from now on, and releases the waiting requests to it in order. `null` stops serving. */
  switchTo(snapshot: Snapshot | null): void {
    const before = this.members.current;
    this.#served = snapshot;
    this.members.switchTo(snapshot);
    this.#setSpared([]);
    this.share.switched(this.members.current);
    this.#readSleep();
    this.#applyContract();
    this.#hold.end();
    if (this.members.current.length === 0) this.counts.endSwitch();
    this.line.letGo('switched');
    this.leaving.add(before.filter((member) => !this.members.current.includes(member)));
  }

  /**
   * Holds new requests for `termMs` from now. When the hold expires, they go to whatever is served then. A repeated
   * call restarts the term.
   */
  hold(termMs: number, options: HoldOptions = {}): void {
    this.counts.beginSwitch(this.clock.monotonicMs());
    if (this.#passesOn) return;
    this.#hold.begin(termMs, options);
    if (options.cutAfterMs !== undefined)
      for (const request of this.members.olderThan(options.cutAfterMs)) request.cut();
  }

  quiesce(options: QuiesceOptions): number {
    this.counts.beginSwitch(this.clock.monotonicMs());
    return this.#passesOn ? 0 : this.#hold.quiesce(options);
  }

  release(): void {
    this.counts.endSwitch();
    this.#setSpared([]);
    this.#hold.release();
  }

  /**
   * Until the next publication or release, no hold covers these websites. Their backends also outlive the end of their
   * activation. A later call replaces the list.
   */
  spare(websites: readonly string[]): void {
    this.#setSpared(websites);
    if (websites.length > 0) this.line.letGo('released');
  }

  #setSpared(websites: readonly string[]): void {
    if (websites.length + this.#spared.length === 0) return;
    this.#spared = websites;
    const ended = (this.#served?.members ?? []).filter(({ process }) => process === 'gone');
    this.members.identify(Object.fromEntries(ended.map(({ activation }) => [activation, 'gone'])));
  }

  shun(activations: readonly string[]): void {
    this.members.shunned = activations;
    for (const website of this.#websites.keys()) this.freed(website);
  }

  /** Draining a candidate also ends its share. */
  drain(incarnation: string, withinMs: number): number {
    if (this.share.members.some(({ identity }) => identity.incarnation === incarnation)) this.share.end();
    return this.leaving.drain(incarnation, withinMs);
  }

  /** The router is about to stop. Warns every open request and stream. */
  notice(): void {
    this.share.notice();
    for (const member of [...this.members.current, ...this.leaving.all]) member.notice();
  }

  /** Closes everything that is open. */
  cut(): void {
    for (const member of [...this.members.current, ...this.share.members, ...this.leaving.all]) member.cut();
  }

  faulted(error: unknown): void {
    this.faults.add();
    this.log.write('exchange-fault', { route: this.name, error: whereOf(error) });
  }

  metrics(): RouteMetrics {
    return {
      route: this.name,
      target: this.target,
      generation: this.#served?.generation ?? 0,
      ...this.counts.read([...this.#websites.keys()]),
      faulted: this.faults.total,
      heldNow: this.line.length,
      sent: this.counts.sent,
      ...(this.sleep !== null && { sleeps: true }),
      keptBytes: this.budget.used,
      members: openByActivation(this.members.current),
      leaving: openByActivation(this.leaving.all),
    };
  }
}
