import { rm } from 'node:fs/promises';
import { type Outcome, ok, readPlainFile, refusal, refused, replaceFile, type Written } from '@idunn/kernel';
import type { z } from 'zod';
import { faultsOf } from '../model/schema.ts';
import { STATE_LIMIT_BYTES } from './persister.ts';

/** A file beside the router's state, which only some routers have. It may hold keys, and `null` deletes it. */
export class SideFile<State> {
  readonly #path: string;
  readonly #schema: z.ZodType<State>;
  readonly #render: () => State | null;
  #last: Promise<Written> = Promise.resolve({ kind: 'durable' });
  #next: Promise<Written> | null = null;
  #paused = false;

  constructor(path: string, schema: z.ZodType<State>, render: () => State | null) {
    this.#path = path;
    this.#schema = schema;
    this.#render = render;
  }

  async read(): Promise<Outcome<State | null>> {
    const unreadable = (because: string): Outcome<never> =>
      refused(refusal('router-state-unreadable', `${this.#path} ${because}.`));
    try {
      const bytes = await readPlainFile(this.#path, { limitBytes: STATE_LIMIT_BYTES });
      if (bytes === null) return ok(null);
      const parsed = this.#schema.safeParse(JSON.parse(bytes.toString('utf8')));
      return parsed.success ? ok(parsed.data) : unreadable(`is not valid: ${faultsOf(parsed.error)}`);
    } catch (error) {
      // Leave out the JSON parser's message, because it would quote the file's text, including the secret key.
      return unreadable(error instanceof SyntaxError ? 'is no JSON' : `cannot be read: ${String(error)}`);
    }
  }

  /** Calls that arrive while a write is under way share the next one. */
  write(): Promise<Written> {
    this.#next ??= this.#last.then(() => {
      this.#next = null;
      return this.#paused ? { kind: 'failed', because: 'a successor is taking over' } : this.#replace();
    });
    this.#last = this.#next;
    return this.#next;
  }

  /** Resolves once the file is up to date. It writes again only if the last write failed. */
  async settled(): Promise<Written> {
    const last = await this.#last;
    return last.kind === 'durable' ? last : this.write();
  }

  /** Stops writing, because a successor now owns the file. */
  async pause(): Promise<void> {
    await this.settled();
    this.#paused = true;
    await this.#last;
  }

  resume(): void {
    this.#paused = false;
    void this.settled();
  }

  #replace(): Promise<Written> {
    const state = this.#render();
    if (state !== null) return replaceFile(this.#path, `${JSON.stringify(state)}\n`);
    return rm(this.#path, { force: true }).then(
      (): Written => ({ kind: 'durable' }),
      (error: unknown): Written => ({ kind: 'failed', because: String(error) }),
    );
  }
}
