import { messageOf } from '@idunn/kernel';
import { logPathIn } from '../../runtime/activations/log-names.ts';
import type { ComposeContext } from '../context.ts';
import { appendLines } from '../watch/log-file.ts';
import { type ContainerLine, type LineDecoder, nanosecondsOf } from '../watch/log-lines.ts';
import { watcherOf } from '../watch/watcher.ts';
import type { JobTicket } from './ticket.ts';

/** A job's log, where `idunn logs` also finds that of a recipe's job. */
export class JobLog {
  readonly file: string;
  readonly #context: ComposeContext;
  readonly #ticket: JobTicket;
  #hasWarned = false;

  constructor(context: ComposeContext, ticket: JobTicket) {
    this.#context = context;
    this.#ticket = ticket;
    this.file = logPathIn(context.directories.logs, ticket.target, ticket.activation, ticket.job);
  }

  /** Adds a line of Idunn's own. */
  note(text: string): void {
    this.#append([{ atNs: 0n, text: `idunn: ${text}` }]);
  }

  /** Copies a stream to its end. If the secrets are unknown, the stream is read and dropped (F30). */
  async copy(stream: AsyncIterable<Buffer>, decoder: LineDecoder): Promise<void> {
    const redactor = await watcherOf(this.#context).secretsOf(this.#ticket.target).redactor();
    if (!redactor.ok) this.note(`The output is withheld. ${redactor.refusal.reason}`);
    const write = (lines: readonly ContainerLine[]): void => {
      if (redactor.ok) this.#append(lines.map(({ atNs, text }) => ({ atNs, text: redactor.value(text) })));
    };
    for await (const chunk of stream) write(decoder.take(chunk));
    write(decoder.end());
  }

  #append(lines: readonly ContainerLine[]): void {
    const { target, job, logLimits } = this.#ticket;
    const nowNs = nanosecondsOf(this.#context.clock.wallMs());
    try {
      appendLines(
        this.file,
        lines.map(({ atNs, text }) => ({ atNs: atNs || nowNs, text })),
        logLimits,
      );
    } catch (error) {
      // A full disk must not stop a job, which may be the one that frees it.
      if (!this.#hasWarned) this.#context.warn(`The output of the job ${job} is lost: ${messageOf(error)}`, target);
      this.#hasWarned = true;
    }
  }
}
