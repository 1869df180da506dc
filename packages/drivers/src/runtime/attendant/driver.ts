import { existsSync } from 'node:fs';
import type {
  ChannelEvent,
  ChannelPort,
  Grant,
  LinkPort,
  ProcessHandle,
  RelinquishAnswer,
  WorkloadHandle,
} from '@idunn/authority';
import {
  absent,
  type Clock,
  type Evidence,
  type Header,
  type Json,
  ON_WINDOWS,
  type Outcome,
  ok,
  refusal,
  refused,
  SMALL_HEAP,
  seen,
  type Timers,
  unknown,
  type VerificationKey,
  verificationKey,
} from '@idunn/kernel';
import { ControlLink, type HelperAnswer, outcomeOf } from '@idunn/kernel/helper';
import { type Activation, isSameRuntime, mainProcess, type Presence } from '@idunn/readiness';
import { HelperSupervisor, hungAt, withOutdated } from '@idunn/system';
import type { z } from 'zod';
import { PresenceEar } from '../channel/presence-ear.ts';
import {
  type AttendantHello,
  type AttendantMetrics,
  type AttendantProtocol,
  type Attended,
  attendedSchema,
  heardSchema,
  helloSchema,
  listSchema,
  metricsSchema,
  PROTOCOL,
} from './protocol.ts';

export interface AttendantDriverOptions {
  readonly fleet: string;
  readonly audience: Header['audience'];
  /** The attendant's command, without its options. */
  readonly program: readonly [string, ...string[]];
  /** The digest of the installed attendant. A running attendant of another build is replaced. */
  readonly build: string;
  readonly controlSocket: string;
  readonly stateFile: string;
  readonly logFile: string;
  /** Called with the pid of each new attendant. */
  readonly onSpawn?: (pid: number) => void;
  readonly activationDirectory: (activation: string) => string;
  /** Reads the activation from its signed record. */
  readonly activation: (activation: string) => Promise<Outcome<Activation>>;
  /** The target's enrolled service signers; one of them must have signed a presence. */
  readonly anchors: (target: string) => readonly { readonly publicKey: string }[];
  /** Lets a waiting launcher exec its program. Called after the attendant knows the epoch. */
  readonly openGate: (handle: ProcessHandle, grant: Grant) => Promise<Outcome<'open'>>;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Logs dropped messages. */
  readonly log?: (text: string) => void;
}

export type AttendantStatus = AttendantHello & { readonly outdated: boolean };

/** The channel for unmodified programs. The attendant reports their presence. */
export interface AttendantDriver extends ChannelPort {
  /** True for an activation that was opened here and not closed since. */
  holds(activation: string): boolean;
  /** The attendant's status; `absent` if no program needs one and none was started. */
  status(): Promise<Evidence<AttendantStatus>>;
  /** Every attended program with its last reading. */
  attended(only?: readonly string[]): Promise<Evidence<readonly Attended[]>>;
  metrics(): Promise<Evidence<AttendantMetrics>>;
  readonly link: LinkPort;
  /** Stops the attendant permanently. Returns its pid, or `null` if none runs. */
  stop(): Promise<Outcome<number | null>>;
  /** Disconnects from the attendant, which keeps running. */
  letGo(): void;
}

interface Line {
  readonly handle: WorkloadHandle;
  readonly key: VerificationKey;
  /**
   * Whether to register this program again with a new attendant. Set after the first attempt, whether or not it
   * succeeded.
   */
  retold: boolean;
  presence: { readonly presence: Presence; readonly atMs: number } | null;
}

const ANSWER_MS = 5_000;
const ATTENDANT = {
  name: 'attendant',
  unreachable: 'attendant-unreachable',
  lost: 'attendant-answer-lost',
} as const;

export const createAttendantDriver = (options: AttendantDriverOptions): AttendantDriver => new Attendants(options);

class Attendants implements AttendantDriver {
  readonly #options: AttendantDriverOptions;
  readonly #ear: PresenceEar;
  readonly #lines = new Map<string, Line>();
  readonly #listeners: ((event: ChannelEvent) => void)[] = [];
  readonly #link: ControlLink<AttendantProtocol>;
  readonly #supervisor: HelperSupervisor<AttendantProtocol>;
  /** When the current or last connection came up, and when the attendant last sent anything. */
  #listened: { readonly sinceMs: number; readonly untilMs: number } | null = null;

  constructor(options: AttendantDriverOptions) {
    this.#options = options;
    this.#ear = new PresenceEar(options);
    const { fleet, controlSocket, stateFile, logFile, build, program, timers } = options;
    this.#link = new ControlLink({
      ...ATTENDANT,
      controlSocket,
      greeting: { fleet },
      timers,
      state: (state) => (state === 'up' ? this.#up() : this.#supervisor.lost()),
      notice: (notice) => this.#hear(notice),
      heard: () => {
        const nowMs = options.clock.monotonicMs();
        this.#listened = { sinceMs: this.#listened?.sinceMs ?? nowMs, untilMs: nowMs };
      },
    });
    const words = ['--fleet', fleet, '--control', controlSocket, '--state', stateFile, '--build', build, '--notify'];
    this.#supervisor = new HelperSupervisor({
      link: this.#link,
      launch: {
        name: 'attendant',
        argv: [...program, ...words],
        environment: SMALL_HEAP,
        files: ON_WINDOWS ? [stateFile] : [controlSocket, stateFile],
        logFile,
        failed: 'attendant-start-failed',
        onSpawn: options.onSpawn,
      },
      codes: { unreachable: 'attendant-unreachable', alreadyRunning: 'attendant-already-running' },
      replace: (hello) => this.#replace(hello),
      // A hung attendant is safe to kill: it holds no lease and no traffic, and its successor resumes from its file.
      hung: hungAt(controlSocket, options.clock),
      timers,
    });
  }

  get link(): LinkPort {
    return this.#supervisor;
  }

  async open(handle: WorkloadHandle): Promise<Outcome<'open'>> {
    const isNew = (): boolean => !isSame(this.#lines.get(handle.activation)?.handle, handle);
    if (isNew()) {
      const minted = await this.#options.activation(handle.activation);
      if (!minted.ok) return minted;
      const key = verificationKey(minted.value.publicKey);
      // A concurrent `open` may have received a presence meanwhile. A new entry would reject that as a replay.
      if (isNew()) this.#lines.set(handle.activation, { handle, key, retold: false, presence: null });
    }
    const running = await this.#supervisor.ensure();
    const line = this.#lines.get(handle.activation);
    if (!running.ok) {
      if (line !== undefined) line.retold = true;
      this.#supervisor.goOn();
      return running;
    }
    if (line === undefined) {
      return refused(refusal('channel-closed', `The attending of ${handle.activation} was given up.`));
    }
    const attended = await this.#attend(line);
    return attended.ok ? ok('open') : attended;
  }

  presence(activation: string): Evidence<{ readonly presence: Presence; readonly ageMs: number }> {
    const line = this.#lines.get(activation);
    if (line === undefined) return unknown('the program is not attended');
    if (line.presence === null) return absent;
    const { presence, atMs } = line.presence;
    return seen({ presence, ageMs: this.#options.clock.monotonicMs() - atMs });
  }

  /** The period in which the attendant was responding. Silence outside it says nothing about the program. */
  listened(activation: string): { readonly sinceMs: number; readonly untilMs: number } | null {
    if (!this.#lines.has(activation)) return null;
    const nowMs = this.#options.clock.monotonicMs();
    return this.#listened ?? { sinceMs: nowMs, untilMs: nowMs };
  }

  echo(): Promise<Evidence<Readonly<Record<string, string>>>> {
    return Promise.resolve(unknown('an attended program reads no lease row'));
  }

  relinquish(): Promise<RelinquishAnswer> {
    return Promise.resolve({ kind: 'silent', because: 'an attended program cannot be asked to stop writing' });
  }

  withdraw(): Promise<void> {
    return Promise.resolve();
  }

  /** The attendant stores the epoch before the gate opens, so that all of the program's presence reports carry it. */
  async grant(activation: string, grant: Grant): Promise<Outcome<'delivered'>> {
    if (grant.activation !== activation) throw new TypeError('a grant reaches the activation that it names');
    const line = this.#lines.get(activation);
    if (line === undefined) return refused(refusal('channel-closed', `Activation ${activation} is not attended.`));
    const granted = outcomeOf(await this.#link.call('grant', { activation, epoch: grant.epoch }, ANSWER_MS), ATTENDANT);
    if (!granted.ok) return granted;
    // Only the Linux process driver uses a gate.
    if (line.handle.driver !== 'process') return ok('delivered');
    const opened = await this.#options.openGate(line.handle, grant);
    return opened.ok ? ok('delivered') : opened;
  }

  async close(activation: string): Promise<void> {
    if (!this.#lines.delete(activation)) return;
    // A lost reply is harmless, because the attendant drops exited programs itself.
    await this.#link.call('forget', { activation }, ANSWER_MS);
  }

  subscribe(listener: (event: ChannelEvent) => void): void {
    this.#listeners.push(listener);
  }

  holds(activation: string): boolean {
    return this.#lines.has(activation);
  }

  async status(): Promise<Evidence<AttendantStatus>> {
    if (this.#lines.size === 0 && this.#link.hello === null) return absent;
    const running = withOutdated(await this.#supervisor.look(), this.#options.build);
    return running.ok ? seen(running.value) : unknown(running.refusal.reason);
  }

  async attended(only?: readonly string[]): Promise<Evidence<readonly Attended[]>> {
    const all: Attended[] = [];
    if (this.#lines.size === 0) return seen(all);
    if (only !== undefined) return this.#attendedOf(new Set(only));
    for (let after = ''; ;) {
      const page = read(listSchema, await this.#link.call('list', { after }, ANSWER_MS));
      if (page.kind !== 'seen') return page;
      const last = page.value.at(-1);
      if (last === undefined) return seen(all);
      all.push(...page.value);
      after = last.activation;
    }
  }

  async #attendedOf(targets: ReadonlySet<string>): Promise<Evidence<readonly Attended[]>> {
    const found: Attended[] = [];
    const lines = [...this.#lines.values()].filter(({ handle }) => targets.has(handle.target));
    for (const activation of lines.map(({ handle }) => handle.activation).sort()) {
      const view = read(attendedSchema.nullable(), await this.#link.call('view', { activation }, ANSWER_MS));
      if (view.kind !== 'seen') return view;
      if (view.value !== null) found.push(view.value);
    }
    return seen(found);
  }

  /** Used to explain a failure, so any error here becomes `null`. */
  async lastReading(activation: string): Promise<Json> {
    if (!this.#lines.has(activation)) return null;
    const view = read(attendedSchema.nullable(), await this.#link.call('view', { activation }, ANSWER_MS));
    const reading = view.kind === 'seen' ? (view.value?.reading ?? null) : null;
    if (reading === null) return null;
    const { good, said, status, body } = reading;
    return { good, said, status, body };
  }

  async prepareToAttend(): Promise<void> {
    await this.#supervisor.ensure();
  }

  async metrics(): Promise<Evidence<AttendantMetrics>> {
    if (this.#link.hello === null) return absent;
    return read(metricsSchema, await this.#link.call('metrics', {}, ANSWER_MS));
  }

  async stop(): Promise<Outcome<number | null>> {
    // An attendant that an earlier daemon started may run without being connected yet, so check its socket too.
    if (this.#link.hello === null && !existsSync(this.#options.controlSocket)) return ok(null);
    const running = await this.#supervisor.ensure();
    if (!running.ok) return running;
    this.#supervisor.letGo();
    const asked = outcomeOf(await this.#link.call('stop', {}, ANSWER_MS), ATTENDANT);
    return asked.ok ? ok(running.value.pid) : asked;
  }

  letGo(): void {
    this.#supervisor.letGo();
    this.#link.close();
  }

  async #attend(line: Line): Promise<Outcome<unknown>> {
    const { activation, identity } = line.handle;
    const main = mainProcess(identity);
    if (main === null) throw new TypeError(`${activation} is no process of this machine`);
    const { pid, startTime } = main;
    const directory = this.#options.activationDirectory(activation);
    const answer = await this.#link.call('attend', { activation, directory, pid, startTime }, ANSWER_MS);
    if (answer.kind === 'value') {
      line.retold = true;
      this.#hear(answer.value as object);
    }
    return outcomeOf(answer, ATTENDANT);
  }

  #up(): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#listened = { sinceMs: nowMs, untilMs: nowMs };
    void this.#retell();
  }

  /**
   * Registers the known programs with a new attendant; `open` handles those still being opened. One at a time, because
   * each reply carries a presence and a thousand at once would overload the link.
   */
  async #retell(): Promise<void> {
    for (const line of [...this.#lines.values()].filter(({ retold }) => retold)) {
      const attended = await this.#attend(line);
      if (attended.ok) continue;
      this.#options.log?.(`${line.handle.activation} is not attended: ${attended.refusal.reason}`);
      // The next connection registers all of them again.
      if (this.#link.hello === null) return;
    }
  }

  async #replace(hello: AttendantHello): Promise<'asked' | 'stays'> {
    const same = helloSchema.safeParse(hello).data;
    if (same?.build === this.#options.build && same.protocol === PROTOCOL) return 'stays';
    const asked = await this.#link.call('stop', {}, ANSWER_MS);
    return asked.kind === 'refused' ? 'stays' : 'asked';
  }

  #hear(told: object): void {
    const heard = heardSchema.safeParse(told);
    if (!heard.success) return this.#options.log?.('dropped a malformed message from the attendant');
    if (heard.data.presence === null) return;
    const { activation, envelope, ageMs } = heard.data.presence;
    const line = this.#lines.get(activation);
    if (line === undefined) return; // Another daemon's, or one that is just being closed.
    const presence = this.#ear.hear(line.handle, line.key, envelope);
    if (!presence.ok) {
      // The attendant resends its newest presence on request, so a replay is normal here.
      if (presence.refusal.code === 'presence-replayed') return;
      return this.#options.log?.(`dropped a presence of ${activation}: ${presence.refusal.reason}`);
    }
    line.presence = { presence: presence.value, atMs: this.#options.clock.monotonicMs() - ageMs };
    const { target } = line.handle;
    for (const tell of this.#listeners) tell({ kind: 'presence', target, activation, presence: presence.value });
  }
}

const isSame = (one: WorkloadHandle | undefined, other: WorkloadHandle): boolean =>
  one !== undefined && isSameRuntime(one.identity, other.identity);

function read<T>(schema: z.ZodType<T>, answer: HelperAnswer<unknown>): Evidence<T> {
  if (answer.kind !== 'value') {
    return unknown(answer.kind === 'refused' ? answer.refusal.reason : answer.because);
  }
  const parsed = schema.safeParse(answer.value);
  return parsed.success ? seen(parsed.data) : unknown('the attendant’s answer is malformed');
}
