// Obtains end proofs for silent members. A member first records a question in the bucket. The member that holds the
// question then asks the provider's driver whether the machine is off.

import { type Outcome, ok } from '@idunn/kernel';
import { type EndQuestion, questionToAsk } from '../../decisions/silence.ts';
import { type EndRecord, endedSchema } from '../../model/ended.ts';
import { KEYS } from '../../model/keys.ts';
import type { MemberEvent, RegionOptions } from '../../ports/region.ts';
import type { Traffic } from '../../ports/traffic.ts';
import { announceChange, type ChangePorts, changeRecord } from '../change.ts';
import { attemptWrite } from '../write.ts';
import { type RegionLoop, regionLoop } from './loop.ts';
import type { Members, MembersPorts } from './members.ts';

const EVERY_MS = 1_000;
/** A member's router is asked once it has missed a beat. */
const ASK_ROUTER_AFTER_MS = 6_500;
/** The final checks, and consecutive queries to a router, count only if they are at most this far apart. */
const FRESH_CHECK_MS = 5_000;
const CALL_AGAIN_MS = 15_000;
const PAUSE_BETWEEN_ENDS_MS = 600_000;

export interface SeenEnd {
  readonly machine: string;
  readonly runs: readonly string[];
  readonly ended: NonNullable<EndRecord['ended']>;
}

/**
 * Writes an end proof for each run that has none. The run in the member's record comes first in `runs`, but is written
 * last, because its proof makes the machine show as ended. From then on, a service that still waited for another run's
 * proof would raise no incident.
 */
export async function writeProofs(ports: ChangePorts, { machine, runs, ended }: SeenEnd): Promise<Outcome<'ended'>> {
  for (const run of runs.toReversed()) {
    const written = await changeRecord<EndRecord>(
      ports,
      KEYS.ended({ member: machine, run }),
      endedSchema,
      (stored) => {
        const asked = stored?.asked ?? { by: ended.by, atMs: ended.seenMs };
        return ok(stored?.ended ? stored : { schema: 'idunn.ended/v1', write: '', member: machine, run, asked, ended });
      },
    );
    if (!written.ok) return written;
  }
  await announceChange(ports);
  return ok('ended');
}

export async function routerAnswers(traffic: Traffic, name: string, address: string): Promise<boolean> {
  const answer = await traffic.ask(address);
  return answer.kind === 'seen' && answer.value.member === name;
}

/** Asks the provider's driver whether a silent machine is off, and records a yes as an end proof. */
export class EndAsker {
  /** Why the driver's last call for a machine proved nothing. */
  readonly failures = new Map<string, { readonly because: string; readonly atMs: number }>();
  readonly #ports: MembersPorts;
  readonly #members: Members;
  readonly #options: RegionOptions;
  readonly #emit: (event: MemberEvent) => void;
  readonly #loops: readonly RegionLoop[];
  /** For each silent member's router: when it was last queried, and since when it has not answered. */
  readonly #routers = new Map<string, { readonly atMs: number; readonly quietSinceMs: number | null }>();
  /** What the driver saw, kept until it is written to the bucket. */
  #unwritten: SeenEnd | null = null;

  constructor(ports: MembersPorts, members: Members, options: RegionOptions, emit: (event: MemberEvent) => void) {
    this.#ports = ports;
    this.#members = members;
    this.#options = options;
    this.#emit = emit;
    const rounds = [() => this.#askRouters(), () => this.#proveEnd()];
    this.#loops = rounds.map((round) => regionLoop(ports.timers, () => round().then(() => EVERY_MS)));
  }

  start(): void {
    for (const loop of this.#loops) void loop.run();
  }

  stop(): void {
    for (const loop of this.#loops) loop.stop();
    this.#routers.clear();
  }

  faults(): readonly (string | null)[] {
    return this.#loops.map((loop) => loop.fault());
  }

  routerAnswers(): ReadonlyMap<string, boolean> {
    return new Map([...this.#routers].map(([name, { quietSinceMs }]) => [name, quietSinceMs === null]));
  }

  async #askRouters(): Promise<void> {
    const silent = this.#members
      .peers()
      .filter(({ member, silentMs }) => member.name !== this.#members.self && silentMs > ASK_ROUTER_AFTER_MS)
      .filter(({ member, ended }) => {
        const isHome = this.#members.claims.some(({ home }) => home?.member === member.name);
        return isHome || (member.wanted !== 'left' && !ended);
      })
      .map(({ member }) => member);
    for (const byMachine of [this.#routers, this.failures]) {
      for (const name of byMachine.keys()) if (!silent.some((member) => member.name === name)) byMachine.delete(name);
    }
    await Promise.all(silent.map(({ name, address }) => this.#askRouter(name, address)));
  }

  async #askRouter(name: string, address: string): Promise<void> {
    const { clock, traffic } = this.#ports;
    const fromMs = clock.monotonicMs();
    const answers = await routerAnswers(traffic, name, address);
    const localMember = this.#members.own();
    // Queries go through this machine's router. While that is down, the other router was not asked, so it does not
    // count as quiet (I10).
    if (
      !answers &&
      (localMember === undefined || !(await routerAnswers(traffic, localMember.name, localMember.address)))
    ) {
      this.#routers.delete(name);
      return;
    }
    const atMs = clock.monotonicMs();
    const last = this.#routers.get(name);
    // Time during which this daemon was stalled does not count as time that the router was quiet.
    const sinceMs = last !== undefined && atMs - last.atMs <= FRESH_CHECK_MS ? (last.quietSinceMs ?? fromMs) : atMs;
    this.#routers.set(name, { atMs, quietSinceMs: answers ? null : sinceMs });
  }

  #question(): EndQuestion | null {
    const members = this.#members;
    const options = this.#options.end;
    if (options === undefined || members.standing() !== 'present' || members.own()?.wanted === 'left') return null;
    const nowMs = this.#ports.clock.monotonicMs();
    const mayCall = (name: string): boolean => nowMs - (this.failures.get(name)?.atMs ?? -Infinity) >= CALL_AGAIN_MS;
    return questionToAsk({
      self: members.self,
      steadyMs: members.heartbeatSender.steadyMs(),
      peers: members.peers().filter(({ member }) => !members.reader.isUnread(member.name) && mayCall(member.name)),
      claims: members.claims,
      ends: members.reader.ends(),
      routerQuietMs: new Map(
        [...this.#routers].map(([name, { atMs, quietSinceMs }]) => [name, atMs - (quietSinceMs ?? atMs)]),
      ),
      afterMs: options.afterMs,
      // The EC2 driver only reads the state and powers nothing off, so it needs no pause.
      pauseMs: options.driver.how === 'aws-ec2' ? 0 : (options.pauseMs ?? PAUSE_BETWEEN_ENDS_MS),
    });
  }

  async #proveEnd(): Promise<void> {
    const { clock } = this.#ports;
    const question = this.#unwritten === null ? await this.#holdQuestion() : null;
    const driver = this.#options.end?.driver;
    if (question !== null && driver !== undefined) {
      const { member, runs } = question;
      const answer = await driver.prove(member);
      if (answer.kind === 'seen') {
        const ended = { how: driver.how, seenMs: clock.wallMs(), by: this.#members.self };
        this.#unwritten = { machine: member.name, runs, ended };
      } else {
        const because = answer.kind === 'unknown' ? answer.because : 'the machine was not found';
        this.failures.set(member.name, { because, atMs: clock.monotonicMs() });
      }
    }

    if (this.#unwritten === null || !(await writeProofs(this.#ports, this.#unwritten)).ok) return;
    this.#unwritten = null;
    await this.#members.refresh();
  }

  /** Returns a question that this member holds, after checking all its conditions again. */
  async #holdQuestion(): Promise<EndQuestion | null> {
    const { clock } = this.#ports;
    const question = this.#question();
    if (question === null) return null;
    if (!question.isHeld) await this.#writeQuestion(question);

    const { name, address } = question.member;
    const fromMs = clock.monotonicMs();
    await this.#askRouter(name, address);
    const [isRead] = await Promise.all([this.#members.refresh(), this.#members.beatNow()]);
    const rechecked = this.#question();
    const isFresh = isRead && clock.monotonicMs() - fromMs <= FRESH_CHECK_MS;
    return isFresh && rechecked?.isHeld === true && rechecked.member.name === name ? rechecked : null;
  }

  /** Tries to become the holder of the question. The next listing shows who won, so a lost reply is ignored here. */
  async #writeQuestion({ member, run, open }: EndQuestion): Promise<void> {
    const { bucket, clock, ids } = this.#ports;
    const about = { member: member.name, run };
    const asked = { by: this.#members.self, atMs: clock.wallMs() };
    const record: EndRecord = { schema: 'idunn.ended/v1', write: ids.fresh('write'), ...about, asked, ended: null };
    const over = this.#members.reader.end(about)?.version ?? null;
    const result = await attemptWrite(bucket, { key: KEYS.ended(about), schema: endedSchema, record, over });
    if (result.kind !== 'won') return;
    // The question about a stopped EC2 instance repeats for as long as it is stopped, so repeats emit no event.
    const isRoutine = open !== null && this.#options.end?.driver.how === 'aws-ec2';
    if (!isRoutine) this.#emit({ event: 'end-asked', machine: member.name });
    await announceChange(this.#ports);
  }
}
