import { type Outcome, ok, type Refusal, refused } from '@idunn/kernel';
import { whyNowhere } from '../../decisions/choose.ts';
import { type ForgetStep, forgetStep } from '../../decisions/forget.ts';
import { noSuchMember, withWanted } from '../../decisions/membership.ts';
import {
  AUTO_REBALANCE_GAP,
  planRebalance,
  type RequestedMove,
  requestedMoveOf,
  requestForLeader,
} from '../../decisions/planned-moves.ts';
import { outsidersToDrain, type ScaleStep, scaleStep, takesPart } from '../../decisions/scale.ts';
import { leaderOf, setOf, whyKept } from '../../decisions/sets.ts';
import { KEYS } from '../../model/keys.ts';
import type { RegionMember } from '../../model/member.ts';
import { standbysSchema } from '../../model/standbys.ts';
import type { MachineGroup, Scale } from '../../ports/machine-end.ts';
import type { MemberEvent, RegionOptions } from '../../ports/region.ts';
import { changeRecord } from '../change.ts';
import { type CommandParts, changeMember, requestMoves } from './commands.ts';

export const UPKEEP_EVERY_MS = 5_000;
/** A move that has had no destination for this long is dropped, so that it does not happen unexpectedly days later. */
const HOPELESS_MS = 60_000;
const REBALANCE_EVERY_MS = 600_000;
/** A reason to scale must last this long, so that a reboot or a start does not add a machine. */
const SCALE_AFTER_MS = 60_000;
/** A build or a rehearsal also takes memory and disk for a while. */
const MEASURED_AFTER_MS = 300_000;
/** Scaling in waits longer, because a drain interrupts services and a machine that has just joined is empty. */
const SPARE_AFTER_MS = 600_000;
const SCALE_AGAIN_MS = 600_000;
const SCALE_EVENTS = {
  grow: 'grow-asked',
  drain: 'shrink-begun',
  keep: 'shrink-withdrawn',
  shrink: 'shrink-asked',
} as const;

function delayMsOf(step: ScaleStep): number {
  if (step.step === 'drain') return SPARE_AFTER_MS;
  return step.step === 'grow' && step.isMeasured ? MEASURED_AFTER_MS : SCALE_AFTER_MS;
}

/** Background work that needs no command: dropping obsolete moves and members, `rebalance = "auto"`, and scaling. */
export class Upkeep {
  /** The refusal from the last attempt to scale. */
  scaleRefusal: Refusal | null = null;
  readonly #parts: CommandParts;
  readonly #options: RegionOptions;
  readonly #emit: (event: MemberEvent) => void;
  /** The conditions that held in the last round, and since when. */
  #lastRoundSince = new Map<string, number>();
  #thisRoundSince = new Map<string, number>();
  readonly #scaledMs = new Map<string, number>();
  /** The members that the Auto Scaling group has had on standby, as last read from the bucket. */
  #standbys: readonly string[] = [];

  constructor(parts: CommandParts, options: RegionOptions, emit: (event: MemberEvent) => void) {
    this.#parts = parts;
    this.#options = options;
    this.#emit = emit;
  }

  async round(): Promise<void> {
    const { members } = this.#parts;
    [this.#lastRoundSince, this.#thisRoundSince] = [this.#thisRoundSince, new Map()];
    if (members.standing() !== 'present' || members.unread().size > 0 || members.heartbeatSender.isUpdating) return;
    await this.#dropMoves();
    if (this.#options.rebalance === 'auto') await this.#rebalance();
    await this.#drainOutsiders();
    const scale = members.group ?? this.#options.scale;
    if (scale !== undefined) await this.#scale(scale.driver, scale.least);
    if (this.#options.end?.driver.how === 'aws-ec2') await this.#forget();
  }

  /** Notes that a condition is true in this round, and returns for how long it has been true without a break. */
  #heldMs(condition: string): number {
    const nowMs = this.#parts.ports.clock.monotonicMs();
    const sinceMs = this.#lastRoundSince.get(condition) ?? nowMs;
    this.#thisRoundSince.set(condition, sinceMs);
    return nowMs - sinceMs;
  }

  async #dropMoves(): Promise<void> {
    const { members } = this.#parts;
    const [peers, claims] = [members.peers(), members.claims];
    const moveKey = ({ service, stamp, to }: RequestedMove): string => `move ${service} ${stamp} ${to}`;
    const requests = peers.find(({ member }) => member.name === members.self)?.member.moves ?? [];
    const stale = requests.filter((request) => {
      const claim = claims.find(({ service }) => service === request.service);
      if (claim === undefined) return false;
      if (claim.stamp > request.stamp || leaderOf(claim, claims) !== claim) return true;
      if (whyKept(claim, claims) !== null) return true;
      const isStuck = claim.next === null && whyNowhere(claim, request.to, peers, claims) !== null;
      return isStuck && this.#heldMs(moveKey(request)) >= HOPELESS_MS;
    });
    if (stale.length === 0) return;
    const names = new Set(stale.map(moveKey));
    await changeMember(this.#parts, members.self, (member) => {
      const moves = member.moves.filter((request) => !names.has(moveKey(request)));
      for (const request of member.moves.filter((one) => names.has(moveKey(one)))) {
        const next = requestForLeader(request, claims);
        if (next !== null && !moves.some(({ service }) => service === next.service)) moves.push(next);
      }
      return ok({ ...member, moves });
    });
  }

  /**
   * Every member computes the same first move, and the service's home requests it. Any move in the region restarts the
   * wait.
   */
  async #rebalance(): Promise<void> {
    const { members, ports } = this.#parts;
    const [peers, claims] = [members.peers(), members.claims];
    const running = claims.filter(({ wanted }) => wanted === 'running');
    if (running.some((claim) => claim.next !== null || claim.home === null || requestedMoveOf(claim, peers))) return;
    // Each move raises a stamp. That changes the sum in the condition's name, and so restarts the wait.
    const stamps = claims.reduce((sum, { stamp }) => sum + stamp, 0);
    if (this.#heldMs(`calm ${stamps}`) < REBALANCE_EVERY_MS) return;
    const [move] = planRebalance(peers, claims, AUTO_REBALANCE_GAP);
    const leader = claims.find(({ service }) => service === move?.service);
    if (move?.from !== members.self || leader === undefined) return;
    // Only an operator may leave data behind.
    if (setOf(leader, claims).some(({ service }) => ports.machine.hasOwnData(service))) return;
    if (!(await ports.machine.isFrozen())) await requestMoves(this.#parts, move.from, [move]);
  }

  /** Changes what is wanted of a member, unless its record has changed since the decision. True if this call did it. */
  async #setWanted({ name, write }: RegionMember, wanted: RegionMember['wanted'], isSpare = false): Promise<boolean> {
    let isUnchanged = false;
    const changed = await changeMember(this.#parts, name, (stored) => {
      isUnchanged = stored.write === write;
      return ok(isUnchanged ? { ...withWanted(stored, wanted), ...(isSpare && { isSpare }) } : stored);
    });
    return changed.ok && isUnchanged;
  }

  async #drainOutsiders(): Promise<void> {
    const { members } = this.#parts;
    // Record the standbys before draining them, because their drain looks like that of a spare machine.
    const standbys = members.peers().flatMap(({ member, doubt }) => (doubt?.kind === 'standby' ? member.name : []));
    if (standbys.length > 0 && !(await this.#changeStandbys(standbys, [])).ok) return;
    for (const { member, doubt } of outsidersToDrain(members.self, members.peers())) {
      const machine = member.name;
      // AWS may list a new instance late, so one survey is not enough to drain it.
      if (doubt?.kind === 'foreign' && this.#heldMs(`foreign ${machine}`) < SCALE_AFTER_MS) continue;
      const detail = `${machine} ${doubt?.because}.`;
      // Mark a standby as spare, so that scaling ends its drain once it is back.
      const isSpare = doubt?.kind === 'standby';
      if (await this.#setWanted(member, 'draining', isSpare)) this.#emit({ event: 'machine-drained', machine, detail });
    }
  }

  /**
   * Adds and drops names in the bucket's record of standbys. With nothing to change, an existing record is only read.
   * Each write also removes the names of former members.
   */
  async #changeStandbys(add: readonly string[], drop: readonly string[]): Promise<Outcome<unknown>> {
    const { members, ports } = this.#parts;
    const changed = await changeRecord(ports, KEYS.standbys, standbysSchema, (stored) => {
      const before = stored?.members ?? [];
      const isSame = add.every((name) => before.includes(name)) && !drop.some((name) => before.includes(name));
      if (stored !== null && isSame) return ok(stored);
      const names = members.peers().map(({ member }) => member.name);
      const after = names.filter((name) => [...before, ...add].includes(name) && !drop.includes(name));
      return ok({ schema: 'idunn.standbys/v1', write: '', members: after } as const);
    });
    if (changed.ok) this.#standbys = changed.value.members;
    return changed;
  }

  async #forget(): Promise<void> {
    const { members, claims, ports } = this.#parts;
    const nextStep = (): ForgetStep | null =>
      members.reader.unreadable().length > 0 ? null : forgetStep(members.peers(), claims.all(), members.reader.ends());
    if (nextStep() === null) return;
    // Read the bucket again: the local copy may lack a claim that the machine took just before it ended.
    const isRead = (await members.refresh()) && (await claims.refresh());
    const step = isRead ? nextStep() : null;
    if (step?.step === 'delete') {
      for (const key of step.keys) if (!(await ports.bucket.remove([key])).ok) return;
    } else if (step !== null && (await this.#setWanted(step.member, 'left'))) {
      this.#emit({ event: 'machine-forgotten', machine: step.member.name });
    }
  }

  async #scale(driver: Scale | MachineGroup, least: number): Promise<void> {
    const { members, ports } = this.#parts;
    const nextStep = (): ScaleStep | null =>
      scaleStep(members.self, least, members.peers(), members.claims, this.#standbys);
    // Read the standbys again before deciding about a spare machine. Another member may have added one, or dropped its
    // own name before it drained itself.
    const isAboutSpare = 'survey' in driver && ['drain', 'keep', 'shrink'].includes(nextStep()?.step ?? '');
    if (isAboutSpare && !(await this.#changeStandbys([], [])).ok) return;

    const step = nextStep();
    if (step === null) {
      this.scaleRefusal = null;
      return;
    }

    const machine = step.step === 'grow' ? members.self : step.machine;
    const name = `${step.step} ${machine}`;
    const isDue = this.#heldMs(name) >= delayMsOf(step);
    const nowMs = ports.clock.monotonicMs();
    for (const [old, atMs] of this.#scaledMs) if (nowMs - atMs >= SCALE_AGAIN_MS) this.#scaledMs.delete(old);
    if (!isDue || this.#scaledMs.has(name)) return;
    if ((step.step === 'drain' || step.step === 'shrink') && (await ports.machine.isFrozen())) return;

    this.#scaledMs.set(name, nowMs);
    const done = await this.#carryOut(step, driver);
    this.scaleRefusal = done.ok ? null : done.refusal;
    if (done.ok) this.#emit({ event: SCALE_EVENTS[step.step], machine });
  }

  async #carryOut(step: ScaleStep, driver: Scale | MachineGroup): Promise<Outcome<unknown>> {
    const peers = this.#parts.members.peers();
    if (step.step === 'grow') return driver.grow(peers.filter(takesPart).length);
    const change = (changed: (member: RegionMember) => RegionMember): Promise<Outcome<unknown>> =>
      changeMember(this.#parts, step.machine, (member) => ok(changed(member)));
    switch (step.step) {
      case 'drain':
        if (this.#standbys.includes(step.machine)) {
          const dropped = await this.#changeStandbys([], [step.machine]);
          if (!dropped.ok) return dropped;
        }
        return change((current) =>
          current.wanted === 'active' ? { ...current, wanted: 'draining', isSpare: true } : current,
        );
      case 'keep':
        return change((current) => (current.isSpare === true ? withWanted(current, 'active') : current));
      case 'shrink': {
        const spare = peers.find(({ member }) => member.name === step.machine);
        // An instance passes requests on until it is terminated, so it stays a member until that is proven.
        if ('survey' in driver) return spare ? driver.shrink(spare.member) : refused(noSuchMember(step.machine));
        const shrunk = await driver.shrink(step.machine);
        return shrunk.ok ? change((current) => withWanted(current, 'left')) : shrunk;
      }
    }
  }
}
