import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { listenerOf, lives } from '@idunn/kernel/ownership';
import {
  type Envelope,
  type LoadedActivation,
  type Machine,
  messageOf,
  readActivation,
} from '@idunn/workload/attending';
import { AttendedFile } from './attended-file.ts';
import { Coalescer } from './coalescer.ts';
import { LIMITS } from './limits.ts';
import type { ProbeResult } from './model/reading.ts';
import type { AttendedRecord } from './model/record.ts';
import { Prober, type ProberParts, type ProberView } from './prober.ts';
import { Turnstile } from './probes/turnstile.ts';

export interface AttendantOptions {
  readonly fleet: string;
  readonly bootId: string;
  readonly stateFile: string;
  readonly machine: Machine;
  readonly log: (line: string) => void;
}

/** The activation and process to attend. */
export type AttendRequest = Pick<AttendedRecord, 'activation' | 'directory' | 'pid' | 'startTime'>;

export interface AttendantMetrics {
  readonly targets: number;
  readonly probes: number;
  readonly badReadings: number;
  readonly inFlight: number;
  readonly cpuSeconds: number;
  readonly residentBytes: number;
}

export interface LatestPresence {
  readonly activation: string;
  readonly envelope: Envelope;
  readonly ageMs: number;
}

/** Probes and signs presence for every program in the fleet that does not sign its own. */
export class Attendant {
  readonly #options: AttendantOptions;
  readonly #probers = new Map<string, Prober>();
  readonly #file: AttendedFile;
  readonly #coalescer: Coalescer;
  readonly #turnstiles = { connection: new Turnstile(LIMITS.connections), command: new Turnstile(LIMITS.commands) };
  readonly #listeners = new Set<(heard: LatestPresence) => void>();
  #probes = 0;
  #badReadings = 0;

  private constructor(options: AttendantOptions) {
    this.#options = options;
    this.#coalescer = new Coalescer(options.machine);
    const { fleet, bootId, stateFile } = options;
    this.#file = new AttendedFile(stateFile, { fleet, bootId }, () =>
      [...this.#probers.values()].map(({ record }) => record),
    );
  }

  /** Resumes the activations that an earlier attendant attended during this boot. */
  static async open(options: AttendantOptions): Promise<Outcome<Attendant>> {
    const attendant = new Attendant(options);
    const records = await attendant.#file.read();
    if (!records.ok) return records;
    const living = records.value.filter(({ pid, startTime }) => lives(pid, startTime) !== 'no');
    // Stagger the first probes. A thousand at once would cause a load spike.
    for (const [index, record] of living.entries()) {
      const taken = attendant.#take(record, (index / living.length) * LIMITS.spreadMs);
      if (!taken.ok) options.log(`${record.activation} is attended no more: ${taken.refusal.reason}`);
    }
    return ok(attendant);
  }

  /** Starts attending a process. Repeating the call changes nothing. Returns the newest presence, if there is one. */
  async attend(ask: AttendRequest): Promise<Outcome<{ readonly presence: LatestPresence | null }>> {
    const known = this.#probers.get(ask.activation)?.record;
    if (known?.pid === ask.pid && known.startTime === ask.startTime)
      return ok({ presence: this.#newest(ask.activation) });
    const { pid, startTime } = ask;
    if (lives(pid, startTime) === 'no') {
      return refused(refusal('attended-process-gone', `Process ${pid} of ${ask.activation} is gone.`));
    }
    if (known === undefined && this.#probers.size >= LIMITS.targets) {
      return refused(refusal('attendant-limit-reached', `${LIMITS.targets} programs are attended already.`));
    }
    this.#drop(ask.activation);
    const taken = this.#take({ ...ask, epoch: null, verdict: 'unproven' }, 0);
    if (!taken.ok) return taken;
    const kept = await this.#file.keep();
    if (kept.ok) return ok({ presence: this.#newest(ask.activation) });
    this.#drop(ask.activation);
    return kept;
  }

  async forget(activation: string): Promise<Outcome<'forgotten'>> {
    if (this.#drop(activation)) void this.#keep();
    return ok('forgotten');
  }

  /** Resolves once the epoch is saved, so a presence signed under it stays valid if the attendant restarts. */
  async grant(activation: string, epoch: number): Promise<Outcome<'granted'>> {
    const prober = this.#probers.get(activation);
    if (prober === undefined) {
      return refused(refusal('attended-unknown', `Activation ${activation} is not attended.`));
    }
    if (prober.grant(epoch) === 'outdated') {
      return refused(refusal('attended-epoch-outdated', `Lease ${epoch} is older than that of ${activation}.`));
    }
    const kept = await this.#file.keep();
    return kept.ok ? ok('granted') : kept;
  }

  /**
   * Returns one page of attended programs, ordered by activation. `after` is the last activation of the previous page.
   */
  list(after: string): readonly ProberView[] {
    const names = [...this.#probers.keys()].filter((activation) => activation > after).sort();
    return names.slice(0, LIMITS.page).flatMap((activation) => this.view(activation) ?? []);
  }

  view(activation: string): ProberView | null {
    return this.#probers.get(activation)?.view() ?? null;
  }

  metrics(): AttendantMetrics {
    const { user, system } = process.cpuUsage();
    return {
      targets: this.#probers.size,
      probes: this.#probes,
      badReadings: this.#badReadings,
      inFlight: this.#turnstiles.connection.inside + this.#turnstiles.command.inside,
      cpuSeconds: (user + system) / 1e6,
      residentBytes: process.memoryUsage.rss(),
    };
  }

  /** Calls the listener with each presence as it is signed. Returns a function that unsubscribes. */
  subscribe(listener: (heard: LatestPresence) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Shuts down gracefully. The attended activations stay in the file for the next attendant. */
  async close(): Promise<void> {
    for (const prober of this.#probers.values()) prober.stop();
    await this.#keep();
  }

  #newest(activation: string): LatestPresence | null {
    const presence = this.#probers.get(activation)?.presence ?? null;
    return presence === null ? null : { activation, ...presence };
  }

  #take(record: AttendedRecord, delayMs: number): Outcome<Prober> {
    const read = this.#read(record);
    if (!read.ok) return read;
    const { attended } = read.value.launch;
    if (attended === null) {
      return refused(refusal('attended-launch-invalid', `Activation ${record.activation} speaks for itself.`));
    }
    try {
      const prober = new Prober(read.value, attended, record, this.#parts());
      this.#probers.set(record.activation, prober);
      prober.begin(delayMs);
      return ok(prober);
    } catch (error) {
      return invalid(record, error);
    }
  }

  #read(record: AttendedRecord): Outcome<LoadedActivation> {
    try {
      const activation = readActivation(record.directory, record.activation);
      const { fleet } = activation.launch.audience;
      if (fleet === this.#options.fleet) return ok(activation);
      return refused(refusal('attended-launch-invalid', `${record.directory} belongs to fleet ${fleet}.`));
    } catch (error) {
      return invalid(record, error);
    }
  }

  #parts(): ProberParts {
    const { machine, log } = this.#options;
    return {
      machine,
      log,
      turn: (kind, look) => this.#turnstiles[kind].pass(() => this.#counted(look)),
      listener: listenerOf,
      coalescer: this.#coalescer,
      spoke: ({ record }, envelope) => {
        for (const listener of this.#listeners) listener({ activation: record.activation, envelope, ageMs: 0 });
      },
      verdict: () => this.#keep(),
      gone: ({ record }) => {
        log(`process ${record.pid} of ${record.activation} is gone`);
        void this.forget(record.activation);
      },
    };
  }

  async #counted(look: () => Promise<ProbeResult>): Promise<ProbeResult> {
    const finding = await look();
    this.#probes += 1;
    if (!finding.good) this.#badReadings += 1;
    return finding;
  }

  async #keep(): Promise<void> {
    const kept = await this.#file.keep();
    if (!kept.ok) this.#options.log(kept.refusal.reason);
  }

  #drop(activation: string): boolean {
    this.#probers.get(activation)?.stop();
    return this.#probers.delete(activation);
  }
}

const invalid = ({ activation }: AttendedRecord, error: unknown): Outcome<never> =>
  refused(refusal('attended-launch-invalid', `Activation ${activation} cannot be attended: ${messageOf(error)}.`));
