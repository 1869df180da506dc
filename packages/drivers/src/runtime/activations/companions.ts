import { dirname, join } from 'node:path';
import type { CompanionPort, CompanionRequest, CompanionRun, Exit, WorkloadEvent } from '@idunn/authority';
import { type Evidence, type Outcome, ok, refusal, refused, seen, Turns } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { makeDirectory, namesIn, placePrivate, readOwnIfThere, removeEmpty, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { JoinedProcess, JoinRequest } from '../supervisor/joining.ts';
import { activationFiles } from './activation-directory.ts';

/** The newest run of one companion, written after the spawn. `join` itself prevents two processes of one name. */
const runSchema = z.strictObject({
  run: z.int().positive(),
  pid: z.int(),
  proven: z.boolean(),
  /** How the process exited, if a daemon observed it. */
  how: z.exactOptional(z.string()),
  asked: z.exactOptional(z.literal(true)),
});
type RunRecord = z.infer<typeof runSchema>;

export interface CompanionContext {
  readonly runtime: string;
  readonly join: (request: JoinRequest) => Promise<Outcome<JoinedProcess>>;
  readonly joined: (activation: string) => Promise<readonly JoinedProcess[]>;
  readonly tell: (event: WorkloadEvent) => void;
}

/**
 * Counts the runs of companions and verifies each against the sealed release. The restart logic decides when one starts
 * again.
 */
export class Companions implements CompanionPort {
  readonly #context: CompanionContext;
  readonly #turns = new Turns();
  /** Keyed by the `ended` promise, because all objects for one process share it. */
  readonly #followed = new WeakSet<JoinedProcess['ended']>();

  constructor(context: CompanionContext) {
    this.#context = context;
  }

  startCompanion({ run, sealed, ...request }: CompanionRequest): Promise<Outcome<CompanionRun>> {
    const { target, name } = request;
    const { activation } = request.activation;
    return this.#turns.take(activation, async () => {
      const file = this.#file(activation, name);
      const before = readRun(file);
      let process = (await this.#context.joined(activation)).find((one) => one.name === name);
      if (process === undefined) {
        if (before !== null && before.run >= run) return ok(endedRun(name, before));
        const joined = await this.#context.join(request);
        if (!joined.ok) return joined;
        process = joined.value;
      }
      this.#follow(target, activation, process);
      const record = recordOf(process, before);
      if (record !== before) await writeRun(file, record);
      // Check again even if already proven: the first check may have run before a script's `exec`.
      const observed = await process.observe();
      if (observed.kind !== 'seen') return ok(livingRun(process, record));
      const how = mismatch(observed.value, sealed);
      if (how === null && record.proven) return ok(livingRun(process, record));
      if (how !== null) await process.stop(0);
      const judged = how === null ? { ...record, proven: true } : { ...record, how };
      await writeRun(file, judged);
      return ok(how === null ? livingRun(process, judged) : endedRun(name, judged));
    });
  }

  async stopCompanions(activation: string, names: readonly string[], graceMs: number): Promise<Outcome<'stopped'>> {
    const running = await this.#turns.take(activation, async () => {
      const found = (await this.#context.joined(activation)).filter(({ name }) => names.includes(name));
      for (const process of found) {
        const file = this.#file(activation, process.name);
        await writeRun(file, { ...recordOf(process, readRun(file)), how: 'was stopped for a deployment', asked: true });
      }
      return found;
    });
    // Wait outside the lock, so that `status` responds during the grace period.
    const answers = await Promise.all(running.map((process) => process.cutOff(graceMs)));
    const left = answers.find((answer) => answer.kind === 'unknown');
    return left === undefined ? ok('stopped') : refused(refusal('evidence-unknown', left.because));
  }

  companions(target: string, activation: string, names: readonly string[]): Promise<Evidence<readonly CompanionRun[]>> {
    return this.#turns.take(activation, async () => {
      const joined = await this.#context.joined(activation);
      const runs = names.flatMap((name) => {
        const record = readRun(this.#file(activation, name));
        const process = joined.find((one) => one.name === name);
        if (process === undefined) return record === null ? [] : [endedRun(name, record)];
        this.#follow(target, activation, process);
        return [livingRun(process, recordOf(process, record))];
      });
      return seen(runs);
    });
  }

  /** Deletes the records after the activation's process tree is gone. */
  forget(activation: string): Promise<void> {
    return this.#turns.take(activation, async () => {
      const directory = this.#directory(activation);
      for (const name of await namesIn(directory)) await unlinkIfThere(join(directory, name));
      await removeEmpty(directory);
    });
  }

  #follow(target: string, activation: string, { name, pid, ended }: JoinedProcess): void {
    if (this.#followed.has(ended)) return;
    this.#followed.add(ended);
    const file = this.#file(activation, name);
    const note = async (exit: Exit | null): Promise<void> => {
      const record = readRun(file);
      if (exit !== null && record?.pid === pid) await writeRun(file, { how: inWords(exit), ...record });
    };
    void ended
      .then((exit) => this.#turns.take(activation, () => note(exit)))
      // Ignore a failed write: on a full disk only the exit code is lost.
      .catch(() => {})
      .then(() => this.#context.tell({ kind: 'companion-ended', target, activation }));
  }

  #directory(activation: string): string {
    return join(activationFiles(this.#context.runtime, activation).own, 'companions');
  }

  #file(activation: string, name: string): string {
    return join(this.#directory(activation), `${name}.json`);
  }
}

/** A process without a record counts as the next run: the daemon died between spawning and recording it. */
const recordOf = ({ pid }: JoinedProcess, last: RunRecord | null): RunRecord =>
  last?.pid === pid ? last : { run: (last?.run ?? 0) + 1, pid, proven: false };

function livingRun(process: JoinedProcess, { run, proven }: RunRecord): CompanionRun {
  const { name, pid } = process;
  return { name, run, state: proven ? 'running' : 'starting', pid, runningMs: process.runningMs() };
}

const endedRun = (name: string, { run, how = 'ended', asked }: RunRecord): CompanionRun => ({
  name,
  run,
  state: 'ended',
  how,
  ...(asked === undefined ? {} : { asked }),
});

const inWords = ({ code, signal }: Exit): string =>
  code === null ? `was ended by ${signal}` : `${MARKS.exitedWithCode}${code}`;

type Observed = Extract<Awaited<ReturnType<JoinedProcess['observe']>>, { kind: 'seen' }>['value'];

/** Says how the running process differs from the sealed release, or returns `null` (I2). */
function mismatch(observed: Observed, { executable, entry }: CompanionRequest['sealed']): string | null {
  if (executable !== null && observed.executable !== executable) {
    return 'was killed, because it ran a program that is not sealed (name what a script runs with exec in becomes)';
  }
  if ((observed.entry?.digest ?? null) !== entry) return 'was killed, because its file is not the one that was sealed';
  return observed.argv === observed.launchedArgv ? null : 'was killed, because it ran with other arguments';
}

function readRun(file: string): RunRecord | null {
  const text = readOwnIfThere(file);
  return text === null ? null : runSchema.parse(JSON.parse(text));
}

async function writeRun(file: string, record: RunRecord): Promise<void> {
  await makeDirectory(dirname(file));
  await placePrivate(file, `${JSON.stringify(record)}\n`);
}
