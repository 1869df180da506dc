// Follows one run of a job to its end, under this daemon or a later one.
import type { JobEnd } from '@idunn/authority';
import { type Outcome, pause, within } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { type JobTicket, writeTicket } from './ticket.ts';

/** The bounds of the polling interval. It begins again with each sign that the run is about to end. */
const POLL_MS = { shortest: 25, longest: 1_000 } as const;
/** How long killed processes may take to go. A frozen one goes only when it is thawed. */
const KILL_MS = 30_000;
/** How long the last output may take to arrive. */
const OUTPUT_MS = 3_000;

/** The processes of one run. Each method throws if Docker does not answer (I10). */
export interface RunProcesses {
  /** Resolves when the output has ended. Never rejects. */
  readonly output: Promise<unknown>;
  /** How the command has ended, or `null` while it runs. */
  end(): Promise<JobEnd | null>;
  /** Sends the signal that asks for an exit. */
  interrupt(): Promise<void>;
  /** Whether the command has left processes running. */
  hasLeftovers(): Promise<boolean>;
  kill(): Promise<void>;
  /** Removes what the ended run has in Docker. */
  remove(): Promise<void>;
}

export const UNSEEN: JobEnd = { exit: null, isCutOff: false };

export function answerOf<T>(outcome: Outcome<T>): T {
  if (!outcome.ok) throw new Error(outcome.refusal.reason);
  return outcome.value;
}

export class FollowedRun {
  readonly #context: ComposeContext;
  readonly #processes: RunProcesses;
  readonly #closed: AbortSignal;
  #ticket: JobTicket;
  #following: Promise<JobEnd> | null = null;
  /** When the grace of a stop is over, by the monotonic clock. */
  #killAtMs: number | null = null;
  #pauseMs: number = POLL_MS.shortest;
  #woken = new AbortController();

  constructor(context: ComposeContext, ticket: JobTicket, processes: RunProcesses, closed: AbortSignal) {
    this.#context = context;
    this.#ticket = ticket;
    this.#processes = processes;
    this.#closed = closed;
    void processes.output.then(() => this.#wake());
  }

  get ticket(): JobTicket {
    return this.#ticket;
  }

  async runs(): Promise<boolean> {
    return this.#ticket.end === undefined && (await this.#processes.end()) === null;
  }

  /** Resolves once no process is left. After a rejection, the next call looks again. */
  ended(): Promise<JobEnd> {
    this.#following ??= this.#follow().catch((error: unknown) => {
      this.#following = null;
      throw error;
    });
    return this.#following;
  }

  /** Asks every process to exit, and kills it after `graceMs`. Throws if one may be left. */
  async stop(graceMs: number, { isFence }: { readonly isFence: boolean }): Promise<void> {
    const { clock, timers } = this.#context;
    // A run that has ended by itself keeps its result.
    if (await this.runs()) {
      if (isFence) await this.#note({ isCutOff: true });
      const isFirst = this.#killAtMs === null;
      this.#killAtMs = Math.min(this.#killAtMs ?? Number.POSITIVE_INFINITY, clock.monotonicMs() + graceMs);
      if (isFirst) await this.#processes.interrupt();
      this.#wake();
    }
    if ((await within(timers, graceMs + KILL_MS, this.ended())) === 'late') {
      throw new Error(`a process of the job ${this.#ticket.job} has not ended`);
    }
  }

  async #follow(): Promise<JobEnd> {
    const [{ clock, timers }, processes] = [this.#context, this.#processes];
    if (this.#ticket.end !== undefined) return this.#ticket.end;
    for (let end: JobEnd | null = null; ; await this.#pause()) {
      end ??= await processes.end();
      if (end !== null && !(await processes.hasLeftovers())) {
        await within(timers, OUTPUT_MS, processes.output);
        const result = { exit: end.exit, isCutOff: end.isCutOff || this.#ticket.isCutOff === true };
        await this.#note({ end: result });
        await processes.remove();
        return result;
      }
      // In a stop, children keep their grace even if a shell above them has died at once. Otherwise they end with the
      // command.
      if (this.#killAtMs === null ? end !== null : clock.monotonicMs() >= this.#killAtMs) await processes.kill();
    }
  }

  async #pause(): Promise<void> {
    const ms = this.#pauseMs;
    this.#pauseMs = Math.min(2 * ms, this.#killAtMs === null ? POLL_MS.longest : 4 * POLL_MS.shortest);
    await pause(this.#context.timers, ms, AbortSignal.any([this.#closed, this.#woken.signal]));
    this.#woken = new AbortController();
    if (this.#closed.aborted) throw new Error(`the job ${this.#ticket.job} is left to the next daemon`);
  }

  #wake(): void {
    this.#pauseMs = POLL_MS.shortest;
    this.#woken.abort();
  }

  /** The writes are ordered, so that an older ticket never replaces a newer one. */
  #writing: Promise<unknown> = Promise.resolve();

  #note(more: Partial<JobTicket>): Promise<void> {
    const write = async (): Promise<void> => {
      const next = { ...this.#ticket, ...more };
      await writeTicket(this.#context, next);
      this.#ticket = next;
    };
    const written = this.#writing.then(write);
    this.#writing = written.catch(() => {});
    return written;
  }
}
