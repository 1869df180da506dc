import { canonicalJson, type Refusal } from '@idunn/kernel';
import { machineState } from '../../decisions/view.ts';
import type { BeatReport } from '../../model/beat.ts';
import type { Claim } from '../../model/claim.ts';
import type { Needs, Run } from '../../model/field-schemas.ts';
import type { RegionMember } from '../../model/member.ts';
import type { MemberEvent, RegionOptions } from '../../ports/region.ts';
import type { EndProof, Roster, SeenMember } from '../../ports/roster.ts';
import { GroupWatch } from './group-watch.ts';
import { BEAT_EVERY_MS, type HeartbeatPorts, HeartbeatSender } from './heartbeat-sender.ts';
import { type RegionLoop, regionLoop } from './loop.ts';
import { RegionReader } from './reader.ts';
import type { TimedBucket } from './timed-bucket.ts';

const READ_EVERY_MS = 1_000;

export type MembersPorts = HeartbeatPorts & { readonly bucket: TimedBucket };

/** The members' engine: it reads which members are present, and reports this boot's own presence. */
export class Members implements Roster {
  readonly reader: RegionReader;
  readonly heartbeatSender: HeartbeatSender;
  readonly group: GroupWatch | undefined;
  readonly self: string;
  claims: readonly Claim[] = [];
  readonly #ports: MembersPorts;
  readonly #emit: (event: MemberEvent) => void;
  readonly #reading: RegionLoop;
  readonly #beating: RegionLoop;
  readonly #surveying: RegionLoop | undefined;
  readonly #listeners: (() => void)[] = [];
  readonly #states = new Map<string, string>();
  #proofs: ReadonlySet<string> | null = null;
  #isStarted = false;
  #mustList = false;
  /** The number of the last round that served a `refresh` and got an answer to every request. */
  #lastFullRound = 0;
  #rounds = 0;
  #routerPeers = '';

  constructor(ports: MembersPorts, { self, group }: RegionOptions, emit: (event: MemberEvent) => void) {
    this.#ports = ports;
    this.#emit = emit;
    this.self = self.name;
    this.reader = new RegionReader(ports.bucket, ports.clock);
    this.heartbeatSender = new HeartbeatSender(ports, self);
    this.#reading = regionLoop(ports.timers, () => this.#read());
    this.#beating = regionLoop(ports.timers, () => this.#beat());
    const watch = group && new GroupWatch(group, ports.clock);
    this.group = watch;
    this.#surveying = watch && regionLoop(ports.timers, () => watch.round(this.reader.members()));
  }

  start(): void {
    this.#isStarted = true;
    void this.#reading.run();
    void this.#surveying?.run();
  }

  stop(): void {
    this.#isStarted = false;
    this.#reading.stop();
    this.#beating.stop();
    this.#surveying?.stop();
  }

  /** Reads members, ends and beats now. False when the bucket did not answer. */
  async refresh(): Promise<boolean> {
    const roundsBefore = this.#rounds;
    this.#mustList = true;
    await this.#reading.run();
    return this.#lastFullRound > roundsBefore;
  }

  beatNow(): Promise<void> {
    return this.#isStarted ? this.#beating.run() : Promise.resolve();
  }

  faults(): readonly (string | null)[] {
    return [this.#reading.fault(), this.#beating.fault(), this.#surveying?.fault() ?? null];
  }

  /** Why this daemon does not act. */
  refusal(): Refusal | null {
    return this.reader.refusal ?? this.heartbeatSender.refusal;
  }

  own(): RegionMember | undefined {
    return this.reader.members().find(({ name }) => name === this.self);
  }

  /**
   * The members whose heartbeats tell nothing now. This machine is one if its beats and its bucket are both unsteady.
   */
  unread(): ReadonlySet<string> {
    const names = this.reader.members().flatMap((member) => (this.#isWatched(member) ? [member.name] : []));
    const unread = names.filter((name) => this.reader.isUnread(name));
    return new Set(
      this.heartbeatSender.steadyMs() > 0 || this.#ports.bucket.isQuick() ? unread : [...unread, this.self],
    );
  }

  peers(): readonly SeenMember[] {
    const { accepted, report, isUpdating } = this.heartbeatSender;
    return this.reader.members().map((member) => {
      const seen = { ...this.reader.seen(member), doubt: this.group?.doubtOf(member) };
      if (member.name !== this.self || accepted === null) return seen;
      // For this machine, add the local changes that no beat has carried to the bucket yet.
      const beat = { ...accepted.beat, ...report, offer: { ...accepted.beat.offer, updating: isUpdating } };
      return { ...seen, beat, silentMs: this.#ports.clock.monotonicMs() - accepted.atMs };
    });
  }

  floor(): number {
    return this.reader.region?.format ?? 1;
  }

  proofOf(run: Run): EndProof | null {
    return this.reader.proofOf(run);
  }

  /** How long a member has been silent. Only the time in which this machine's own beats were steady counts. */
  missedForMs(name: string): number {
    const member = this.reader.members().find((candidate) => candidate.name === name);
    if (member === undefined || name === this.self || this.reader.isUnread(name)) return 0;
    return Math.min(this.reader.seen(member).silentMs, this.heartbeatSender.steadyMs());
  }

  standing(): 'present' | 'displaced' | 'unknown' {
    if (this.heartbeatSender.displaced !== null || this.proofOf(this.#ownRun()) !== null) return 'displaced';
    return this.heartbeatSender.accepted === null || this.refusal() !== null ? 'unknown' : 'present';
  }

  isBucketQuick(): boolean {
    return this.#ports.bucket.isQuick();
  }

  report(report: BeatReport, urgent: boolean): void {
    this.heartbeatSender.report = report;
    if (urgent) void this.beatNow();
  }

  know(claims: readonly Claim[]): void {
    const needsBefore = canonicalJson(this.#claimedNeeds());
    this.claims = claims;
    // Beat now: until the next beat, this member appears to have whatever a new claim needs.
    if (canonicalJson(this.#claimedNeeds()) !== needsBefore) void this.beatNow();
  }

  subscribe(listener: () => void): void {
    this.#listeners.push(listener);
  }

  #ownRun(): Run {
    return { member: this.self, run: this.#ports.clock.bootId };
  }

  #claimedNeeds(): Pick<Needs, 'interpreters' | 'users'> {
    const neededNames = (part: 'interpreters' | 'users'): string[] =>
      [...new Set(this.claims.flatMap(({ needs, wanted }) => (wanted === 'removed' ? [] : needs[part])))].sort();
    return { interpreters: neededNames('interpreters'), users: neededNames('users') };
  }

  /** A member that left matters only while a claim names it. */
  #matters({ name, wanted }: RegionMember): boolean {
    return wanted !== 'left' || this.claims.some((claim) => claim.home?.member === name && claim.wanted !== 'removed');
  }

  #isWatched(member: RegionMember): boolean {
    return member.name !== this.self && this.#matters(member);
  }

  async #read(): Promise<number> {
    const { clock } = this.#ports;
    const round = ++this.#rounds;
    const mustList = this.#mustList;
    const wasRead = this.reader.isRead;
    const fromMs = clock.monotonicMs();
    this.#mustList = false;

    const allAnswered = await this.reader.read(mustList, (member) => this.#isWatched(member));
    if (!this.#isStarted) return READ_EVERY_MS;
    if (allAnswered && mustList) this.#lastFullRound = round;

    const ended = this.reader.end(this.#ownRun())?.record.ended;
    if (ended)
      await this.heartbeatSender.displace(`This boot of ${this.self} was declared ended by ${ended.by}, but it runs.`);
    if (!wasRead && this.reader.isRead) void this.beatNow();
    if (this.reader.isRead) void this.#tellRouter();
    this.#notify();
    return Math.max(READ_EVERY_MS / 10, fromMs + READ_EVERY_MS - clock.monotonicMs());
  }

  async #beat(): Promise<number> {
    const standingBefore = this.standing();
    // A run counts as present only after checking that there is no end proof for it.
    if (!this.reader.isRead || this.reader.refusal !== null || standingBefore === 'displaced') return BEAT_EVERY_MS;
    const pauseMs = await this.heartbeatSender.beat(this.#claimedNeeds());
    if (this.standing() === 'displaced') this.#notify();
    else if (this.standing() !== standingBefore) void this.refresh();
    return pauseMs;
  }

  async #tellRouter(): Promise<void> {
    const peers = this.reader
      .members()
      .filter((member) => this.#isWatched(member))
      .map(({ name, address }) => ({ member: name, address }));
    const text = canonicalJson(peers);
    if (text === this.#routerPeers) return;
    this.#routerPeers = text;
    if (!(await this.#ports.traffic.setPeers(peers)).ok) this.#routerPeers = '';
  }

  #notify(): void {
    if (!this.#isStarted) return;
    for (const event of [...this.#changedStates(), ...this.#newProofs()]) this.#emit(event);
    for (const listener of this.#listeners) listener();
  }

  #changedStates(): readonly MemberEvent[] {
    const unread = this.unread();
    return this.peers().flatMap((peer): MemberEvent[] => {
      const machine = peer.member.name;
      const state = machine === this.self ? this.standing() : machineState(peer, unread);
      const previousState = this.#states.get(machine);
      const matters = this.#matters(peer.member);
      if (!matters) this.#states.delete(machine);
      if (state === 'unknown' || state === previousState || !matters) return [];
      this.#states.set(machine, state);
      if (state === 'displaced') return [{ event: 'displaced', machine }];
      if (state === 'silent' && previousState === 'alive') return [{ event: 'machine-silent', machine }];
      return state === 'alive' && (previousState === 'silent' || previousState === 'ended')
        ? [{ event: 'machine-back', machine }]
        : [];
    });
  }

  #newProofs(): readonly MemberEvent[] {
    if (!this.reader.isRead) return [];
    const knownWrites = this.#proofs;
    const records = this.reader.ends().map(({ record }) => record);
    this.#proofs = new Set(records.map(({ write }) => write));
    return records.flatMap(({ write, member, run, ended }) =>
      knownWrites === null || knownWrites.has(write) || ended === null
        ? []
        : [{ event: 'machine-ended', machine: member, run, ended }],
    );
  }
}
