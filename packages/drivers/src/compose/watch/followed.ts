import type { IncomingMessage } from 'node:http';
import { messageOf, pause, within } from '@idunn/kernel';
import { call } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { type InspectedContainer, inspect } from '../inspected.ts';
import { serviceOf } from './containers.ts';
import { type ContainerEvent, noteAfter } from './events.ts';
import { layersOf } from './layer.ts';
import { appendLines, logFileOf } from './log-file.ts';
import { type ContainerLine, LineDecoder, nanosecondsOf, sinceOf } from './log-lines.ts';
import { type ContainerNote, readNote, writeNote } from './notes.ts';
import type { ProjectSecrets, Redact } from './secrets.ts';

/** Lines are written in batches. After a full one the reader rests, so that a flood cannot occupy the daemon. */
const BATCH = { bytes: 262_144, ms: 50 };
/** If a removal cannot wait for the whole log, only this many lines of its end are read. */
const LAST_LINES = 1_000;

/** Follows one live container: copies its log from Docker into a file of the target, and counts its restarts. */
export class FollowedContainer {
  /** By website, what its probes have found wrong. The activation that owns the container keeps this up to date. */
  readonly websiteFaults = new Map<string, string>();
  readonly #context: ComposeContext;
  readonly #target: string;
  readonly #id: string;
  readonly #secrets: ProjectSecrets;
  readonly #actions = new Set<string>();
  #note: ContainerNote;
  #reading: Promise<void> | null = null;
  #stop = new AbortController();
  /** Whether Docker may have log lines that have not been read yet. */
  #isBehind = true;
  #isClosed = false;
  #warned = '';

  constructor(context: ComposeContext, target: string, id: string, secrets: ProjectSecrets) {
    this.#context = context;
    this.#target = target;
    this.#id = id;
    this.#secrets = secrets;
    this.#note = readNote(context, target, id);
  }

  get note(): ContainerNote {
    return this.#note;
  }

  hear(event: ContainerEvent): void {
    const note = noteAfter(this.#note, event, this.#actions);
    if (note !== this.#note) this.#keep(note);
    this.#actions.add(event.action);
    if (event.action !== 'start') return;
    this.#actions.clear();
    void this.read();
  }

  /** Reads whatever is new, also after a reading that is under way. Resolves once the container has stopped. */
  read(): Promise<void> {
    this.#isBehind = true;
    return this.resume();
  }

  /** Reads only if an earlier reading failed, or there was none. */
  resume(): Promise<void> {
    this.#reading ??= this.#readAll().finally(() => (this.#reading = null));
    return this.#reading;
  }

  /** Notes that Idunn has stopped the container, and waits at most `ms` for its last lines. */
  async rest(ms: number): Promise<void> {
    this.#keep({ ...this.#note, isAtRest: true });
    await within(this.#context.timers, ms, this.read());
  }

  noteCarried(paths: readonly string[]): void {
    if (paths.length > 0 || this.#note.carried?.length) this.#keep({ ...this.#note, carried: [...paths] });
  }

  /** Completes the log of a stopped container, and waits at most twice `ms`. */
  async finish(ms: number): Promise<void> {
    const { timers } = this.#context;
    const isLate = (await within(timers, ms, this.read())) === 'late';
    this.close();
    if (!isLate) return;
    this.#stop = new AbortController();
    await within(timers, ms, this.#copy(LAST_LINES));
    this.close();
  }

  close(): void {
    this.#isClosed = true;
    this.#stop.abort();
  }

  async #readAll(): Promise<void> {
    while (this.#isBehind && !this.#isClosed) {
      this.#isBehind = false;
      if (await this.#copy(null)) continue;
      this.#isBehind = true;
      return;
    }
  }

  /** Copies the new log lines into the file. Returns whether all lines that Docker can give were read. */
  async #copy(tail: number | null): Promise<boolean> {
    const { signal } = this.#stop;
    try {
      const found = await inspect(this.#context.engine, this.#id);
      if (!found.ok || found.value === null) return found.ok;
      const container = found.value;
      const layers = layersOf(container);
      if (layers.length > 0 && layers[0] !== this.#note.layers[0]) this.#keep({ ...this.#note, layers });
      const redact = await this.#secrets.redactor();
      if (!redact.ok) return this.#warn(container, redact.refusal.reason);
      const since = sinceOf(BigInt(this.#note.loggedNs) + 1n);
      const query = { stdout: '1', stderr: '1', timestamps: '1', follow: '1', since, tail: String(tail ?? 'all') };
      if (tail !== null) this.#remark(container, 'some lines may be left out here', BigInt(this.#note.loggedNs));
      const request = { method: 'GET', path: `/containers/${this.#id}/logs`, query, signal } as const;
      const read = await call(this.#context.engine.socket, request, (stream) =>
        this.#copyStream(container, stream, redact.value, signal),
      );
      if (read.ok || read.refusal.code !== 'container-engine-refused') return read.ok;
      // Docker cannot give this log, as with the log driver `none`. Asking again would not help.
      if (this.#note.loggedNs === '0') {
        this.#remark(container, read.refusal.reason, nanosecondsOf(this.#context.clock.wallMs()));
      }
      return true;
    } catch {
      // The disk is full. Docker keeps the lines, so the next reading gets them.
      return false;
    }
  }

  async #copyStream(container: InspectedContainer, stream: IncomingMessage, redact: Redact, signal: AbortSignal) {
    const { timers } = this.#context;
    const decoder = new LineDecoder(!container.Config.Tty);
    let batch: ContainerLine[] = [];
    let [bytes, withdraw] = [0, (): void => {}];
    const write = (): void => {
      const lines = batch.map(({ atNs, text }) => ({ atNs, text: redact(text) }));
      withdraw();
      [batch, bytes] = [[], 0];
      try {
        if (!signal.aborted) this.#append(container, lines);
      } catch (error) {
        this.#warn(container, messageOf(error));
        stream.destroy(new Error('the log cannot be written'));
      }
    };
    try {
      for await (const chunk of stream as AsyncIterable<Buffer>) {
        if (bytes === 0) withdraw = timers.after(BATCH.ms, write);
        batch.push(...decoder.take(chunk));
        if ((bytes += chunk.length) < BATCH.bytes) continue;
        write();
        await pause(timers, BATCH.ms, signal);
      }
      batch.push(...decoder.end());
    } finally {
      write();
    }
  }

  #remark(container: InspectedContainer, text: string, atNs: bigint): void {
    if (atNs > 0n) this.#append(container, [{ atNs, text: `idunn: ${text}` }]);
  }

  #append(container: InspectedContainer, lines: readonly ContainerLine[]): void {
    const launch = this.#secrets.launch?.launch;
    if (launch === undefined || lines.length === 0) return;
    const file = logFileOf(this.#context.directories.logs, this.#target, container);
    appendLines(file, lines, { bytes: launch.limits.logBytes, files: launch.limits.logFiles });
    const newest = lines.reduce((most, { atNs }) => (atNs > most ? atNs : most), BigInt(this.#note.loggedNs));
    this.#keep({ ...this.#note, loggedNs: String(newest) });
  }

  #keep(note: ContainerNote): void {
    this.#note = note;
    writeNote(this.#context, this.#target, this.#id, note);
  }

  #warn(container: InspectedContainer, reason: string): false {
    const text = `The log of the container ${serviceOf(container)} is not being kept: ${reason}`;
    if (text !== this.#warned) this.#context.warn((this.#warned = text), this.#target);
    return false;
  }
}
