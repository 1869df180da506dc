import { type Clock, messageOf, pause, type Timers } from '@idunn/kernel';
import {
  type AttendedContract,
  type Envelope,
  type LoadedActivation,
  ObserverLink,
  type PresenceState,
  readActivation,
  realMachine,
  signPresence,
} from '@idunn/workload/attending';
import { LIMITS } from '../limits.ts';
import { healthOf, judge, type ProbeHealth, stateOf } from '../model/health.ts';
import { type ProbeReading, type ProbeResult, sentenceOf } from '../model/reading.ts';
import type { ProberView } from '../prober.ts';

/** One check of all the pods of an activation. */
export interface SetFinding extends ProbeResult {
  /** This one finding decides the verdict, because the kubelet has already counted the readings. */
  readonly isVerdict?: true;
  /** The failure is permanent: if the set has not passed its probe yet, it never will. */
  readonly isFinal?: true;
  /** When to look again if nothing changes. Absent: when the next presence is due. */
  readonly againMs?: number;
}

export interface SetProbing {
  /** Holds the activation's keys and documents. */
  readonly directory: string;
  readonly instance: string;
  readonly hasPassed: boolean;
  readonly epoch: number | null;
  /** `null` if the set cannot be seen. Nothing is signed then (I10). */
  readonly look: (hasPassed: boolean) => Promise<SetFinding | null>;
  /** Stores the first pass before any presence is signed under it. */
  readonly passed: () => Promise<void>;
  readonly redact: (text: string) => Promise<string>;
  readonly spoke: (presence: Envelope) => void;
  readonly log: (line: string) => void;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Attends a set of pods, and signs one presence for all of them. It runs in the daemon, which can reach them. */
export class SetProber {
  readonly #parts: SetProbing;
  readonly #activation: LoadedActivation;
  readonly #contract: AttendedContract;
  readonly #link: ObserverLink | null;
  #health: ProbeHealth;
  #epoch: number | null;
  #last: ProbeReading | null = null;
  #hasFailed = false;
  #said: { readonly state: PresenceState; readonly atMs: number } | null = null;
  #sequence = 0;
  #woken = new AbortController();
  #isStopped = false;

  constructor(parts: SetProbing) {
    this.#parts = parts;
    this.#activation = readActivation(parts.directory, undefined);
    const { attended, observer } = this.#activation.launch;
    if (!attended) throw new TypeError('a pod needs a probe');
    this.#contract = attended;
    this.#health = healthOf(parts.hasPassed ? 'good' : 'unproven');
    this.#epoch = parts.epoch;
    this.#link = observer && new ObserverLink(observer.socket, realMachine, () => this.#speakAgain(), parts.log);
    this.#link?.start();
    void this.#attend();
  }

  /** Looks again at once. */
  wake(): void {
    this.#woken.abort();
  }

  grant(epoch: number): void {
    this.#epoch = epoch;
    this.#speakAgain();
  }

  view(): Pick<ProberView, 'activation' | 'state' | 'inARow' | 'reading'> {
    const reading = this.#last && { ...this.#last, ageMs: this.#parts.clock.monotonicMs() - this.#last.atMs };
    const { activation } = this.#activation.launch;
    return { activation, state: this.#state, inARow: this.#health.run?.count ?? 0, reading };
  }

  stop(): void {
    this.#isStopped = true;
    this.#link?.stop();
    this.wake();
  }

  get #state(): PresenceState | null {
    if (this.#hasFailed) return 'failed';
    const { runsBeforeGrant = false } = this.#contract;
    const stateful = this.#activation.launch.state !== null;
    return stateOf(this.#health, { stateful, runsBeforeGrant, epoch: this.#epoch });
  }

  #speakAgain(): void {
    this.#said = null;
    this.wake();
  }

  async #attend(): Promise<void> {
    while (!this.#isStopped) {
      this.#woken = new AbortController();
      const againMs = await this.#turn().catch((fault: unknown) => {
        this.#parts.log(messageOf(fault));
        return this.#contract.intervalMs;
      });
      await pause(this.#parts.timers, againMs, this.#woken.signal);
    }
  }

  /** Returns the time until the next round of probes. */
  async #turn(): Promise<number> {
    const { clock, look, passed, redact } = this.#parts;
    const { presenceEveryMs } = this.#activation.launch;
    const [fromMs, hasPassed] = [clock.monotonicMs(), this.#health.verdict !== 'unproven'];
    const finding = await look(hasPassed);
    if (finding === null) return presenceEveryMs;
    const { good, said, status, isVerdict, isFinal = false, againMs = presenceEveryMs } = finding;
    const body = finding.body && (await redact(finding.body)).slice(0, LIMITS.shownCharacters).toWellFormed();
    const atMs = clock.monotonicMs();
    const health = judge(this.#health, good, isVerdict ? { successes: 1, failures: 1 } : this.#contract);
    if (!hasPassed && health.verdict === 'good') await passed();
    const saidBefore = this.#last?.said;
    this.#last = {
      good,
      said: good ? said : await redact(said),
      status,
      body,
      atMs,
      tookMs: Math.round(atMs - fromMs),
    };
    this.#health = health;
    this.#hasFailed = isFinal;
    const state = this.#state;
    // As for a process: `active` needs a good reading, and a `degraded` presence is left to expire.
    const isDue = state !== 'degraded' && atMs + againMs - (this.#said?.atMs ?? 0) >= presenceEveryMs;
    const isBacked = good || health.verdict !== 'good';
    // An operator follows a start by these reports, so each new one is sent at once.
    const isNews = state !== this.#said?.state || (state === 'warming' && this.#last.said !== saidBefore);
    if (state !== null && isBacked && (isDue || isNews)) this.#speak(state, this.#last);
    return Math.min(againMs, presenceEveryMs);
  }

  #speak(state: PresenceState, reading: ProbeReading): void {
    if (this.#isStopped) return;
    const { launch, keys } = this.#activation;
    const { clock, instance, spoke } = this.#parts;
    // The sequence uses microseconds of the wall clock, because a set of pods outlives a reboot of this machine.
    this.#sequence = Math.max(this.#sequence + 1, Math.floor(clock.wallMs()) * 1_000);
    const word = {
      state,
      instance,
      epoch: this.#epoch,
      endpoint: launch.endpoint,
      stateSchema: launch.state?.schema ?? null,
      capabilities: this.#contract.capabilities,
      detail: sentenceOf(reading),
    };
    const envelope = signPresence({ ...launch, pid: process.pid, keys }, word, this.#sequence);
    this.#said = { state, atMs: reading.atMs };
    spoke(envelope);
    this.#link?.send(envelope);
  }
}
