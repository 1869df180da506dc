import { type FileHandle, open } from 'node:fs/promises';
import { StringDecoder } from 'node:string_decoder';

/** How many final lines are kept of each stream. */
export const LAST_LINES = 30;
const LINE_LIMIT_CHARACTERS = 2_000;

type Stream = 'stdout' | 'stderr';

/**
 * The last lines of a step's output, in arrival order. Each stream has its own quota, so that a noisy one never
 * displaces the other's last lines.
 */
export class LastLines {
  readonly #line: (text: string) => void;
  readonly #streams = { stdout: new Lines(), stderr: new Lines() };
  #count = 0;
  constructor(line: (text: string) => void) {
    this.#line = line;
  }

  add(stream: Stream, chunk: Buffer): void {
    for (const text of this.#streams[stream].split(chunk)) this.#line(this.#keep(stream, text));
  }

  /** Like `add`, but emits no lines. For output past the limit, where an event per line would stall the daemon. */
  addQuietly(stream: Stream, chunk: Buffer): void {
    for (const text of this.#streams[stream].split(chunk).slice(-LAST_LINES)) this.#keep(stream, text);
  }

  /** The lines so far, unfinished ones included. */
  end(): readonly string[] {
    for (const stream of ['stdout', 'stderr'] as const) {
      const rest = this.#streams[stream].rest();
      if (rest !== '') this.#line(this.#keep(stream, rest));
    }
    const all = [...this.#streams.stdout.last, ...this.#streams.stderr.last];
    return all.toSorted((left, right) => left.order - right.order).map(({ text }) => text);
  }

  #keep(stream: Stream, text: string): string {
    const cut = text.slice(0, LINE_LIMIT_CHARACTERS).toWellFormed();
    const { last } = this.#streams[stream];
    last.push({ order: this.#count++, text: cut });
    if (last.length > LAST_LINES) last.shift();
    return cut;
  }
}

/** Splits one stream into lines, however its bytes arrive. */
class Lines {
  readonly last: { readonly order: number; readonly text: string }[] = [];
  readonly #decoder = new StringDecoder('utf8');
  #partial = '';

  split(chunk: Buffer): readonly string[] {
    const parts = (this.#partial + this.#decoder.write(chunk)).split(/\r?\n/);
    this.#partial = (parts.pop() ?? '').slice(-LINE_LIMIT_CHARACTERS);
    return parts;
  }

  rest(): string {
    const rest = this.#partial + this.#decoder.end();
    this.#partial = '';
    return rest;
  }
}

/** Collects both streams of a step. Writes the log file up to the limit, and always keeps the last lines. */
export class StepOutput implements AsyncDisposable {
  readonly #file: FileHandle;
  readonly #last: LastLines;
  readonly #limitBytes: number;
  #writing: Promise<unknown> = Promise.resolve();
  bytes = 0;

  private constructor(file: FileHandle, last: LastLines, limitBytes: number) {
    this.#file = file;
    this.#last = last;
    this.#limitBytes = limitBytes;
  }

  static async open(path: string, limitBytes: number, line: (text: string) => void): Promise<StepOutput> {
    return new StepOutput(await open(path, 'w', 0o600), new LastLines(line), limitBytes);
  }

  /** Resolves when the chunk is written; the caller reads no further before that, so memory stays bounded. */
  async add(stream: Stream, chunk: Buffer): Promise<'within' | 'over'> {
    const room = Math.max(0, this.#limitBytes - this.bytes);
    this.bytes += chunk.length;
    this.#last.add(stream, chunk.subarray(0, room));
    this.#last.addQuietly(stream, chunk.subarray(room));
    if (room > 0) {
      // A full disk only loses the log. The last lines are still kept.
      this.#writing = this.#writing.then(() => this.#file.writeFile(chunk.subarray(0, room))).catch(() => {});
      await this.#writing;
    }
    return this.bytes > this.#limitBytes ? 'over' : 'within';
  }

  async close(): Promise<readonly string[]> {
    await this.#file.close();
    return this.#last.end();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#file.close();
  }
}
