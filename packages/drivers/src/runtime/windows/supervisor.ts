import type { Exit, RunningLaunch, StopAnswer, WindowsHandle, WorkloadEvent } from '@idunn/authority';
import {
  absent,
  type Digest,
  type Evidence,
  messageOf,
  type Outcome,
  ok,
  pause,
  refusal,
  refused,
  seen,
  unknown,
} from '@idunn/kernel';
import { hasExited, kernel32, openJob, openProcess, windowsLife, withHandle } from '@idunn/kernel/ownership';
import { isSameRuntime, type ObservedRuntime, type WindowsIdentity } from '@idunn/readiness';
import type { DigestMemo } from '@idunn/release';
import { unlinkIfThere } from '@idunn/system/files';
import { keptNames } from '../activations/activation-directory.ts';
import type { WorkloadDriverOptions } from '../activations/options.ts';
import { FileDigests } from '../process/file-digests.ts';
import type { RecalledStart, StartRequest, Supervisor } from '../supervisor/port.ts';
import { askToEnd } from './ask-to-end.ts';
import { activeProcesses, endJob } from './job.ts';
import { calls, imageOf, readNumber } from './process.ts';
import { handleOf, readRecord, recordFile, recordFileNamed } from './record.ts';
import { launch } from './start.ts';

export interface WindowsDriverOptions extends WorkloadDriverOptions {
  readonly digests?: Pick<DigestMemo, 'recall'>;
}

/** Polling intervals. Node would need one thread per handle to wait for exits. */
const LOOK_MS = { watched: 100, stopping: 10 };
/** How long to wait for the processes of a terminated job to disappear. */
const KILL_MS = 10_000;

/** Runs each program in a job object of its own: see README.md here. */
export class WindowsSupervisor implements Supervisor<WindowsHandle> {
  readonly capabilities = { provesAllProcessesGone: true, canGate: false, survivesReboot: false };
  readonly #options: WindowsDriverOptions;
  readonly #digests: FileDigests;
  /** Handles of the processes that this agent started, which keep their exit codes. */
  readonly #children = new Map<string, number>();
  readonly #watched = new Map<string, WindowsHandle>();
  readonly #listeners: ((event: WorkloadEvent) => void)[] = [];
  #cancelLook: (() => void) | null = null;

  constructor(options: WindowsDriverOptions) {
    this.#options = options;
    this.#digests = new FileDigests(null, options.digests?.recall);
  }

  async start(request: StartRequest): Promise<Outcome<WindowsHandle>> {
    const { activation } = request.activation;
    const { roots, clock } = this.#options;
    if (this.#record(activation) !== null) {
      const found = await this.find(request.target, activation);
      if (found.kind === 'unknown') {
        return refused(refusal('activation-start-unknown', `Activation ${activation}: ${found.because}.`));
      }
      if (found.kind === 'seen' && livenessOf(found.value).kind === 'seen') return ok(found.value);
      return refused(refusal('activation-spent', `The program of ${activation} was started before and has ended.`));
    }

    const file = recordFile(roots.runtime, activation);
    const launched = await launch(request, { file, bootId: clock.bootId, digests: this.#digests });
    if (!launched.ok) return launched;
    this.#children.set(activation, launched.value.process);
    return ok(handleOf(launched.value.record));
  }

  async find(target: string, activation: string): Promise<Evidence<WindowsHandle>> {
    const record = this.#record(activation);
    if (record === null || record === 'damaged') {
      const jobProcesses = activeProcesses(activation);
      return jobProcesses.kind === 'seen'
        ? unknown('its job has processes, and no record of its start can be read')
        : jobProcesses;
    }
    if (record.target !== target) return unknown(`it is a launch of ${record.target}`);

    const handle = handleOf(record);
    const measured = await this.#measure(handle, null);
    if (measured.kind === 'unknown') return measured;
    if (measured.kind === 'seen') {
      const { pid } = record.identity;
      return measured.value.executable === record.executable
        ? seen(handle)
        : unknown(`process ${pid} runs other bytes`);
    }
    // The main process has ended, but the launch still counts while its job has other processes.
    const survivors = activeProcesses(activation);
    return survivors.kind === 'seen' ? seen(handle) : survivors;
  }

  async running(target: string): Promise<Evidence<readonly RunningLaunch[]>> {
    const recorded = await this.launched();
    if (recorded.kind !== 'seen') return recorded;
    const launches: RunningLaunch[] = [];
    for (const { activation } of recorded.value.filter((entry) => entry.target === target)) {
      const found = await this.find(target, activation);
      const isAlive = found.kind === 'seen' && livenessOf(found.value).kind === 'seen';
      if (found.kind !== 'absent') launches.push({ activation, pid: isAlive ? found.value.identity.pid : null });
    }
    return seen(launches);
  }

  /** Skips damaged records: only a power loss damages one, and no process survives that. */
  async launched(): Promise<Evidence<readonly { readonly target: string; readonly activation: string }[]>> {
    const { runtime } = this.#options.roots;
    const records = (await keptNames(runtime)).map((name) => readRecord(recordFileNamed(runtime, name)));
    const intact = records.filter((record) => record !== null && record !== 'damaged');
    return seen(intact.map(({ target, activation }) => ({ target, activation })));
  }

  async observe(handle: WindowsHandle, release: Digest): Promise<Evidence<ObservedRuntime<WindowsIdentity>>> {
    const liveness = livenessOf(handle);
    if (liveness.kind !== 'seen') return liveness;
    const record = this.#record(handle.activation);
    if (record === null || record === 'damaged') return unknown(`the start of ${handle.activation} is not on record`);
    if (record.release !== release) return unknown(`it was started from release ${record.release}`);
    const measured = await this.#measure(handle, record.entry);
    // Windows has no `exec`, so a process keeps the argv that it was created with.
    return measured.kind === 'seen'
      ? seen({ identity: handle.identity, argv: record.argv, ...measured.value })
      : measured;
  }

  async stop(handle: WindowsHandle, graceMs: number): Promise<StopAnswer> {
    const { activation, identity } = handle;
    const record = this.#record(activation);
    const isOtherProcess = record !== null && record !== 'damaged' && !isSameRuntime(record.identity, identity);
    if (isOtherProcess && activeProcesses(activation).kind !== 'absent') {
      return { kind: 'unknown', because: `${activation} was started as another process` };
    }

    // Hold the job open to count its processes. Without a handle, its name vanishes before the last ones have exited
    // (I1).
    const job = openJob(activation);
    try {
      const hasEnded = (): boolean => livenessOf(handle).kind === 'absent';
      const cancelAsk =
        graceMs > 0 && livenessOf(handle).kind === 'seen' ? askToEnd(identity.pid, identity.startTime) : null;
      const forced = !(await this.#holdsWithin(hasEnded, cancelAsk === null ? 0 : graceMs));
      cancelAsk?.();
      endJob(activation);
      const isGone = (): boolean => hasEnded() && activeProcesses(activation).kind === 'absent';
      if (await this.#holdsWithin(isGone, KILL_MS)) return { kind: 'gone', proof: 'tree-empty', forced };
      return { kind: 'unknown', because: `a process of ${activation} outlives the end of its job` };
    } finally {
      if (job.kind === 'seen') kernel32().CloseHandle(job.value);
    }
  }

  async lastExit(activation: string): Promise<Exit | null> {
    const child = this.#children.get(activation);
    if (child === undefined || !hasExited(child)) return null;
    return { code: readNumber('GetExitCodeProcess', (code) => calls().GetExitCodeProcess(child, code)), signal: null };
  }

  recall(activation: string): RecalledStart | null {
    const record = this.#record(activation);
    if (record === null || record === 'damaged') return null;
    const status = ({ seen: 'running', absent: 'ended', unknown: 'unknown' } as const)[livenessOf(record).kind];
    return { status, logLimits: record.log };
  }

  /** Deletes the record. `find` then relies on the job object. */
  async forget(activation: string): Promise<void> {
    await unlinkIfThere(recordFile(this.#options.roots.runtime, activation));
    this.#letGo(activation);
  }

  subscribe(listener: (event: WorkloadEvent) => void): void {
    this.#listeners.push(listener);
  }

  watch(handle: WindowsHandle): void {
    this.#watched.set(handle.activation, handle);
    this.#cancelLook ??= this.#options.timers.after(0, () => this.#look());
  }

  close(): void {
    this.#cancelLook?.();
    this.#watched.clear();
    for (const activation of this.#children.keys()) this.#letGo(activation);
  }

  #look(): void {
    const ended = [...this.#watched.values()].filter((handle) => livenessOf(handle).kind === 'absent');
    for (const { activation } of ended) this.#watched.delete(activation);
    const { timers } = this.#options;
    this.#cancelLook = this.#watched.size === 0 ? null : timers.after(LOOK_MS.watched, () => this.#look());
    for (const { target, activation } of ended) {
      for (const listener of this.#listeners) listener({ kind: 'died', target, activation });
    }
  }

  /** Digests the process's executable and its entry file. Returns `absent` if the process has ended. */
  async #measure(handle: WindowsHandle, entry: string | null) {
    const { pid, startTime } = handle.identity;
    try {
      const image = withHandle(openProcess(pid, startTime), (process) => seen(imageOf(process)));
      if (image.kind !== 'seen') return livenessOf(handle).kind === 'absent' ? absent : image;
      const executable = (await this.#digests.of(image.value)).digest;
      const measured = { executable, entry: entry === null ? null : await this.#digests.of(entry) };
      const liveness = livenessOf(handle);
      return liveness.kind === 'seen' ? seen(measured) : liveness;
    } catch (error) {
      return livenessOf(handle).kind === 'absent' ? absent : unknown(messageOf(error));
    }
  }

  async #holdsWithin(condition: () => boolean, withinMs: number): Promise<boolean> {
    const { clock, timers } = this.#options;
    const untilMs = clock.monotonicMs() + withinMs;
    while (!condition()) {
      if (clock.monotonicMs() >= untilMs) return false;
      await pause(timers, LOOK_MS.stopping);
    }
    return true;
  }

  #record(activation: string) {
    return readRecord(recordFile(this.#options.roots.runtime, activation));
  }

  #letGo(activation: string): void {
    const child = this.#children.get(activation);
    if (child !== undefined) kernel32().CloseHandle(child);
    this.#children.delete(activation);
  }
}

/**
 * Whether the main process lives. A pid that cannot be opened may belong to another user by now, so an empty job object
 * then proves that the process has ended.
 */
function livenessOf({ activation, identity }: Pick<WindowsHandle, 'activation' | 'identity'>): Evidence<'alive'> {
  const liveness = windowsLife(identity.pid, identity.startTime);
  return liveness.kind === 'unknown' && activeProcesses(activation).kind === 'absent' ? absent : liveness;
}
