import type { Listener } from '@idunn/kernel/ownership';
import { lives } from '@idunn/kernel/ownership';
import {
  type AttendedContract,
  type Capacity,
  type Envelope,
  isRepeatedTogether,
  type LoadedActivation,
  type Machine,
  ObserverLink,
  type PresenceState,
  signCapacity,
  signPresence,
  TOGETHER_MS,
} from '@idunn/workload/attending';
import type { Coalescer } from './coalescer.ts';
import { LIMITS } from './limits.ts';
import { healthOf, judge, type ProbeHealth, type ProbeVerdict, stateOf } from './model/health.ts';
import { type ProbeReading, type ProbeResult, sentenceOf } from './model/reading.ts';
import type { AttendedRecord } from './model/record.ts';
import { endedPortRelay } from './probes/ended-helper.ts';
import { ofItself } from './probes/of-itself.ts';
import { lookAt, type Probing } from './probes/probe.ts';
import { withSecrets } from './probes/with-secrets.ts';

export interface ProberParts {
  readonly machine: Machine;
  /** Waits until the limit on concurrent probes allows another, then runs the probe. */
  readonly turn: (kind: 'connection' | 'command', look: () => Promise<ProbeResult>) => Promise<ProbeResult>;
  /** Finds the process that listens on the endpoint's port. */
  readonly listener: (record: AttendedRecord, port: number) => Promise<Listener>;
  /** Batches non-urgent work with that of other probers. */
  readonly coalescer: Pick<Coalescer, 'add' | 'soon' | 'drop'>;
  readonly spoke: (prober: Prober, presence: Envelope) => void;
  /** Saves the verdict before any presence is signed under it. */
  readonly verdict: (prober: Prober) => Promise<void>;
  /** Called when the process is confirmed gone, so there is nothing left to attend. */
  readonly gone: (prober: Prober) => void;
  readonly log: (line: string) => void;
}

export interface ProberView {
  readonly target: string;
  readonly activation: string;
  readonly state: PresenceState | null;
  readonly epoch: number | null;
  readonly verdict: ProbeVerdict;
  /** The number of consecutive readings with the same result as the newest. */
  readonly inARow: number;
  readonly reading: (ProbeReading & { readonly ageMs: number }) | null;
}

/**
 * Sequence numbers are microseconds of CLOCK_MONOTONIC. They keep rising across restarts within one boot, and
 * activations end at reboot.
 */
const MICROSECONDS = 1_000;

/**
 * Shortens a pause by up to a twentieth, so that it ends on a tick that all programs share. Probes in a row cost far
 * less than probes that each wake the attendant.
 */
function togetherMs(pauseMs: number, nowMs: number): number {
  const tickMs = LIMITS.probeTicksMs.find((one) => one * 20 <= pauseMs);
  return tickMs === undefined ? pauseMs : Math.ceil(pauseMs - ((nowMs + pauseMs) % tickMs));
}

/** Attends one activation: probes its program repeatedly and signs the resulting presence. */
export class Prober {
  readonly #activation: LoadedActivation;
  readonly #contract: AttendedContract;
  #record: AttendedRecord;
  readonly #parts: ProberParts;
  readonly #link: ObserverLink | null;
  #health: ProbeHealth;
  #epoch: number | null;
  #last: ProbeReading | null = null;
  /** The capacity that the newest reading reported. */
  #capacity: Capacity | undefined;
  #said: { readonly state: PresenceState; readonly envelope: Envelope; readonly atMs: number } | null = null;
  #sequence = 0;
  /** How many probes in a row found that the probe server or the port relay has ended. */
  #withoutHelper = 0;
  #quickMs: number;
  /** When this attendant let a waiting launcher's program start. */
  #grantedAtMs: number | null = null;
  #cancel = (): void => undefined;
  #stopped = false;

  constructor(activation: LoadedActivation, contract: AttendedContract, record: AttendedRecord, parts: ProberParts) {
    this.#activation = activation;
    this.#contract = contract;
    this.#record = record;
    this.#parts = parts;
    this.#health = healthOf(record.verdict);
    this.#epoch = record.epoch;
    this.#quickMs = LIMITS.quickMs[this.#kind];
    // Load every secret first, so that all output of the program can be redacted (F30).
    for (const name of activation.launch.secrets) activation.secrets.value(name);
    const { observer, target } = activation.launch;
    const log = (line: string): void => parts.log(`${target}: ${line}`);
    // When the observer reconnects, all probers resend their presence at the same moment.
    const connected = (): void => parts.coalescer.soon(this.#speakAgain);
    this.#link = observer === null ? null : new ObserverLink(observer.socket, parts.machine, connected, log);
  }

  /** Returns the same object until the epoch or the verdict changes, so that `AttendedFile` can cache its JSON. */
  get record(): AttendedRecord {
    const [epoch, { verdict }] = [this.#epoch, this.#health];
    if (this.#record.epoch !== epoch || this.#record.verdict !== verdict) {
      this.#record = { ...this.#record, epoch, verdict };
    }
    return this.#record;
  }

  /** The newest presence and its age; `null` before the first. */
  get presence(): { readonly envelope: Envelope; readonly ageMs: number } | null {
    if (this.#said === null) return null;
    return { envelope: this.#said.envelope, ageMs: this.#parts.machine.monotonicMs() - this.#said.atMs };
  }

  begin(delayMs: number): void {
    this.#link?.start();
    if (this.#waitsForGrant) this.#speak();
    this.#later(delayMs);
  }

  /** The authority sets the epoch. An epoch lower than one granted before is rejected (I5). */
  grant(epoch: number): 'granted' | 'outdated' {
    if (this.#epoch !== null && epoch < this.#epoch) return 'outdated';
    const waited = this.#waitsForGrant;
    if (this.#epoch === epoch) return 'granted';
    this.#epoch = epoch;
    this.#speak();
    if (waited) {
      this.#grantedAtMs = this.#parts.machine.monotonicMs();
      this.#later(0);
    }
    return 'granted';
  }

  view(): ProberView {
    const nowMs = this.#parts.machine.monotonicMs();
    return {
      target: this.#activation.launch.target,
      activation: this.#record.activation,
      state: this.#state,
      epoch: this.#epoch,
      verdict: this.#health.verdict,
      inARow: this.#health.run?.count ?? 0,
      reading: this.#last === null ? null : { ...this.#last, ageMs: nowMs - this.#last.atMs },
    };
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
    this.#parts.coalescer.drop(this.#speakAgain);
    this.#link?.stop();
  }

  get #kind(): 'connection' | 'command' {
    return this.#contract.probe.kind === 'command' ? 'command' : 'connection';
  }

  get #stateful(): boolean {
    return this.#activation.launch.state !== null;
  }

  /** The launcher is still waiting, so there is no program to probe yet. */
  get #waitsForGrant(): boolean {
    return this.#stateful && this.#epoch === null && this.#contract.runsBeforeGrant !== true;
  }

  get #state(): PresenceState | null {
    // A program that has lost its helper is reported as `failed`, because Idunn restarts it then. A `degraded` program
    // would stay without its helper for ever.
    if (this.#withoutHelper >= this.#contract.failures) return 'failed';
    const { runsBeforeGrant = false } = this.#contract;
    return stateOf(this.#health, { stateful: this.#stateful, runsBeforeGrant, epoch: this.#epoch });
  }

  #later(delayMs: number): void {
    this.#cancel();
    if (!this.#stopped) this.#cancel = this.#parts.machine.after(delayMs, () => void this.#turn());
  }

  async #turn(): Promise<void> {
    if (this.#liveness() === 'no') return this.#parts.gone(this);
    if (this.#waitsForGrant) {
      this.#repeat();
      return this.#later(this.#activation.launch.presenceEveryMs);
    }
    const { probe, timeoutMs, hasPortRelay } = this.#contract;
    const { endpoint, socket = null } = this.#activation.launch;
    const probing: Probing = { probe: withSecrets(probe, this.#activation), timeoutMs, endpoint, socket };
    const { machine } = this.#parts;
    let fromMs = machine.monotonicMs();
    const finding = await this.#parts.turn(this.#kind, async () => {
      fromMs = machine.monotonicMs();
      const result = await lookAt(probing, machine);
      if (result.good || !hasPortRelay || socket === null) return result;
      return (await endedPortRelay(socket)) ?? result;
    });
    // The first good reading, or the first after a bad one, counts only if the response came from this program.
    const isNew = this.#health.run?.good !== true;
    const judged = isNew
      ? await ofItself(finding, probing, (port) => this.#parts.listener(this.#record, port))
      : finding;
    if (this.#stopped) return;
    await this.#take(judged, fromMs);
    this.#later(this.#pauseMs(judged));
  }

  async #take({ isHelperGone, capacity, ...finding }: ProbeResult, fromMs: number): Promise<void> {
    this.#capacity = capacity;
    this.#withoutHelper = isHelperGone ? this.#withoutHelper + 1 : 0;
    const atMs = this.#parts.machine.monotonicMs();
    this.#last = { ...this.#shown(finding), atMs, tookMs: Math.round(atMs - fromMs) };
    const before = this.#health.verdict;
    this.#health = judge(this.#health, finding.good, this.#contract);
    if (this.#health.verdict !== before) await this.#parts.verdict(this);
    if (this.#state !== (this.#said?.state ?? null)) this.#speak();
    else this.#repeat();
  }

  /** Probe frequently while the program starts, then at its normal interval. */
  #pauseMs({ good: wasGood, status }: ProbeResult): number {
    const { intervalMs } = this.#contract;
    if (wasGood) return togetherMs(intervalMs, this.#parts.machine.monotonicMs());
    if (this.#health.verdict !== 'unproven') return intervalMs;
    // Probe very often here: requests are held while a granted program starts, and a refused connection costs the
    // program nothing.
    if (this.#grantedAtMs !== null && this.#kind === 'connection' && status === null) {
      const { leastMs, shareOfStart } = LIMITS.afterGrant;
      const startingMs = this.#parts.machine.monotonicMs() - this.#grantedAtMs;
      return Math.min(Math.max(leastMs, startingMs * shareOfStart), intervalMs);
    }
    const pauseMs = Math.min(this.#quickMs, intervalMs);
    this.#quickMs *= LIMITS.quickMs.growth;
    return pauseMs;
  }

  /** Repeats the newest presence if it is due before the next reading. A `degraded` presence is left to expire. */
  #repeat(): void {
    const state = this.#state;
    if (state === null || state === 'degraded') return;
    if (this.#said === null) return this.#speak();
    const { presenceEveryMs } = this.#activation.launch;
    const waits = isRepeatedTogether(presenceEveryMs);
    const nextMs = this.#parts.machine.monotonicMs() + this.#contract.intervalMs + (waits ? TOGETHER_MS : 0);
    if (nextMs - this.#said.atMs <= presenceEveryMs) return;
    if (waits) this.#parts.coalescer.add(this.#speakAgain);
    else this.#speak();
  }

  /** Sends the current presence again, as a periodic repeat or after the observer reconnects. */
  readonly #speakAgain = (): void => this.#speak();

  #liveness(): ReturnType<typeof lives> {
    return lives(this.#record.pid, this.#record.startTime);
  }

  /**
   * Signs the current state. `active` requires the latest reading to be good, so the presence of a hung program
   * expires.
   */
  #speak(): void {
    const state = this.#state;
    const vouches = state === 'active' || (state === 'warming' && this.#contract.runsBeforeGrant === true);
    if (this.#stopped || state === null || (vouches && this.#last?.good !== true)) return;
    // Checked last: never sign for a process that has exited, even if another process responds in its place (I5, F12).
    if (this.#liveness() !== 'yes') return;
    const { launch, keys } = this.#activation;
    this.#parts.coalescer.drop(this.#speakAgain);
    const atMs = this.#parts.machine.monotonicMs();
    this.#sequence = Math.max(this.#sequence + 1, Math.floor(atMs * MICROSECONDS));
    const word = {
      state,
      epoch: this.#epoch,
      endpoint: launch.endpoint,
      stateSchema: launch.state?.schema ?? null,
      capabilities: this.#contract.capabilities,
      detail: this.#detail(state),
    };
    const speaker = { ...launch, pid: this.#record.pid, keys };
    const envelope = signPresence(speaker, word, this.#sequence);
    this.#said = { state, envelope, atMs };
    this.#link?.send(envelope, this.#capacity && signCapacity(speaker, this.#capacity, this.#sequence));
    this.#parts.spoke(this, envelope);
  }

  /** A verdict names the evidence that it is based on (F5, F11). */
  #detail(state: PresenceState): string {
    if (this.#waitsForGrant) return 'its launcher waits for the grant';
    if (this.#last === null) return 'it has not been probed yet';
    const last = sentenceOf(this.#last);
    const { count } = this.#health.run ?? { count: 0 };
    return state === 'degraded' ? `bad ${count} times in a row, the last: ${last}` : last;
  }

  /** Redacts secrets before truncating, so no partial secret remains (F30). */
  #shown(finding: ProbeResult): ProbeResult {
    const clean = (text: string): string => this.#activation.secrets.redact(text);
    const body = finding.body === null ? null : clean(finding.body).slice(0, LIMITS.shownCharacters).toWellFormed();
    return { ...finding, said: clean(finding.said), body };
  }
}
