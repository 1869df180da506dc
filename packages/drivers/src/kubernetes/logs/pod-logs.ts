import { appendFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { sideBySide, Turns } from '@idunn/kernel';
import { isDirectory, makeDirectory } from '@idunn/system/files';
import { activationFiles } from '../../runtime/activations/activation-directory.ts';
import { redactText, rotateIfLarge } from '../../runtime/activations/log-file.ts';
import { logPathIn } from '../../runtime/activations/log-names.ts';
import { notedSpans, thinned, writeSpans } from '../../runtime/activations/log-times.ts';
import { Redactors } from '../../runtime/activations/redactors.ts';
import { LINE_LIMIT_BYTES, type Start, statsOf, TOO_LONG } from '../../runtime/logs/log-cursor.ts';
import type { TimedLine } from '../../runtime/logs/port.ts';
import { linesOf } from '../connection/transport.ts';
import { labelOf, MAIN, ROUTER } from '../names.ts';
import type { KubePod } from '../objects.ts';
import { containerOf, isDeleted, isOnLostNode, lastEndOf, obstacleOf, reasonOf } from '../pods/status.ts';
import type { ClusterContext } from '../sets/context.ts';
import type { SetOwner } from '../sets/read.ts';

/** `read` limits the lines read from a container at once. `saved` limits the lines saved when a process stops. */
const LINES = { read: 20_000, saved: 1_000 } as const;
/** A node that has gone silent unnoticed delays a reader or a stop by no more than this. */
const WAIT_MS = { read: 10_000, saved: 2_000 } as const;
const PODS_AT_ONCE = 16;
const SHOWN_CHARACTERS = 1_000;

export interface PodLine extends TimedLine {
  readonly pod: string;
  /** The runtime's time of the line. It has nanoseconds and a fixed width, so it can be compared as text. */
  readonly stamp: string;
}

export const hasLog = (pod: KubePod): boolean =>
  !isOnLostNode(pod) && (containerOf(pod)?.state?.running ?? lastEndOf(pod)) !== undefined;

/** Reads the logs of pods from their kubelets, and redacts them as they arrive (F30). */
export class PodLogs {
  readonly #context: ClusterContext;
  readonly #redactors: Redactors;
  readonly #saving = new Turns();

  constructor(context: ClusterContext) {
    this.#context = context;
    this.#redactors = new Redactors(context.options.roots.runtime, context.options.secretStore?.given);
  }

  /** Yields nothing if the kubelet has no such log, or if the activation's secrets are no longer known. */
  async *stream(pod: KubePod, query: Readonly<Record<string, string>>, signal: AbortSignal): AsyncGenerator<PodLine[]> {
    const { cluster, notes } = this.#context;
    const { name, uid } = pod.metadata;
    const [activation, process] = [labelOf(pod, 'activation'), labelOf(pod, 'process')];
    const redactor = await this.#redactors.of(activation);
    // Checked after the secrets were read, because a retirement may have begun meanwhile. A migration has no note.
    const { keptSecrets } = activationFiles(this.#context.options.roots.runtime, activation);
    const note = await notes.load(activation);
    if (note === null ? !isDirectory(keptSecrets) : note.isRetiring) return;

    const isOneOfMany = cluster.pods(labelOf(pod, 'target'), activation, process).length > 1;
    const prefix = isOneOfMany ? `[${name.slice(name.lastIndexOf('-') + 1)}] ` : '';
    const call = {
      path: cluster.api.path('pods', name, 'log'),
      query: { container: MAIN, timestamps: 'true', ...query },
    };
    const body = await cluster.transport.open(call, signal);
    if (body.statusCode !== 200) body.destroy();
    if (body.statusCode === 400 || body.statusCode === 404) return;
    if (body.statusCode !== 200) throw new Error(`the API server answered ${body.statusCode}`);

    for await (const lines of linesOf(body, LINE_LIMIT_BYTES)) {
      yield lines.flatMap((text) => {
        const stamp = /^\d{4}-\S+/.exec(text)?.[0];
        if (stamp === undefined) return [];
        const line =
          prefix + (text.length > LINE_LIMIT_BYTES ? TOO_LONG : redactText(redactor, text.slice(stamp.length + 1)));
        const atMs = Date.parse(stamp);
        return [{ activation, process, line, fromMs: atMs, toMs: atMs, pod: uid, stamp }];
      });
    }
  }

  /**
   * Reads the unsaved lines of a process's pods, sorted by time. It takes up to `start.lines` from each container's
   * current run, and as many from its previous run.
   */
  async read(owner: SetOwner, process: string, start: Start, withinMs: number = WAIT_MS.read): Promise<PodLine[]> {
    const { cluster, options } = this.#context;
    const sinceMs = Math.max(start.sinceMs ?? 0, (notedSpans(this.#file(owner, process)).at(-1)?.toMs ?? 0) + 1);
    const query = { tailLines: String(start.lines ?? LINES.read), sinceTime: new Date(sinceMs).toISOString() };
    const pods = cluster.pods(owner.target, owner.activation, process);
    const podLines: PodLine[] = [];
    const addRemark = (text: string): void => {
      const [line, atMs] = [`[${text}]`, options.clock.wallMs()];
      podLines.push({ activation: owner.activation, process, line, fromMs: atMs, toMs: atMs, pod: '', stamp: '' });
    };

    await sideBySide(pods.filter(hasLog), PODS_AT_ONCE, async (pod) => {
      const { state, lastState } = containerOf(pod) ?? {};
      // While a container waits for its restart, its current log is that of the last run, so `previous` is skipped.
      const runs = lastState?.terminated && !state?.waiting ? ['true', 'false'] : ['false'];
      const signal = AbortSignal.timeout(withinMs);
      try {
        for (const previous of runs) {
          for await (const lines of this.stream(pod, { ...query, previous }, signal)) podLines.push(...lines);
        }
      } catch (fault) {
        const why = signal.aborted ? 'its node does not answer' : String(fault);
        addRemark(`the log of ${pod.metadata.name} cannot be read: ${why}`);
      }
    });

    // `idunn status` lists only the main process's pods, so the log must say why any other pod could not run.
    for (const pod of process === MAIN ? [] : pods) {
      if (obstacleOf(pod) === null || ['Completed', 'Error'].includes(lastEndOf(pod)?.reason ?? '')) continue;
      addRemark(`${pod.metadata.name}: ${reasonOf(pod)}`);
    }
    return podLines.filter(({ toMs }) => toMs >= sinceMs).sort((one, other) => one.toMs - other.toMs);
  }

  /**
   * The last lines of a process's pods. For a failed candidate, only one pod that has exited is shown: its pods crash
   * in the same way, and their interleaved lines would hide the cause.
   */
  async tail(owner: SetOwner, lines: number, process: string = MAIN): Promise<readonly string[]> {
    const { cluster, notes } = this.#context;
    const allLines = await this.read(owner, process, { lines, sinceMs: null });
    const pods = notes.of(owner.activation)?.hasPassed ? [] : cluster.pods(owner.target, owner.activation, process);
    const crashed = pods.find(lastEndOf)?.metadata.uid;
    const crashedPodLines = allLines.filter(({ pod }) => pod === crashed);
    return (crashedPodLines.length > 0 ? crashedPodLines : allLines).map(({ line }) =>
      line.slice(0, SHOWN_CHARACTERS).toWellFormed(),
    );
  }

  /** Adds the pods' last lines to the log files, because a deleted pod takes its log with it. */
  async save(owner: SetOwner, onlyProcess?: string): Promise<void> {
    const pods = this.#context.cluster.pods(owner.target, owner.activation, onlyProcess);
    const processes = new Set(pods.filter((pod) => !isDeleted(pod)).map((pod) => labelOf(pod, 'process')));
    processes.delete(ROUTER);
    // A full disk must not keep a build from being stopped (I13).
    await Promise.allSettled(
      [...processes].map((process) =>
        this.#saving.take(this.#file(owner, process), () => this.#append(owner, process)),
      ),
    );
  }

  async #append(owner: SetOwner, process: string): Promise<void> {
    const read = await this.read(owner, process, { lines: LINES.saved, sinceMs: null }, WAIT_MS.saved);
    const lines = read.slice(-LINES.saved);
    const file = this.#file(owner, process);
    // Rotate the file, because each run of a job appends to it.
    const limits = this.#context.notes.of(owner.activation)?.logLimits;
    if (limits) rotateIfLarge(file, limits);

    const begunMs = lines[0]?.fromMs ?? this.#context.options.clock.wallMs();
    const [first = { end: 0, fromMs: begunMs, toMs: begunMs }, ...spans] = notedSpans(file);
    let end = (await statsOf(file))?.size ?? 0;
    for (const { line, fromMs, toMs } of lines) {
      end += Buffer.byteLength(line) + 1;
      spans.push({ end, fromMs, toMs });
    }
    await makeDirectory(dirname(file));
    await appendFile(file, lines.map(({ line }) => `${line}\n`).join(''), { mode: 0o600 });
    writeSpans(file, spans.length > 2 * LINES.saved ? thinned([first, ...spans]) : [first, ...spans]);
  }

  #file({ target, activation }: SetOwner, process: string): string {
    return logPathIn(this.#context.options.roots.logs, target, activation, process === MAIN ? undefined : process);
  }
}
