import { rm } from 'node:fs/promises';
import { type Outcome, ok, readPlainFile, refusal, refused, replaceFile, type Written } from '@idunn/kernel';
import { faultsOf } from '../model/schema.ts';
import { STATE_LIMIT_BYTES } from '../state/persister.ts';
import { type RegionState, regionStateSchema } from './schema.ts';

/** `STATE.region`: the router's key, peers and table. Only a router of a region has it. */
export class RegionFile {
  readonly #path: string;
  readonly #render: () => RegionState | null;
  #last: Promise<Written> = Promise.resolve({ kind: 'durable' });
  #next: Promise<Written> | null = null;
  #paused = false;

  constructor(stateFile: string, render: () => RegionState | null) {
    this.#path = `${stateFile}.region`;
    this.#render = render;
  }

  /** An unreadable file is a refusal: without its table, the router would serve a home that has been replaced. */
  async read(): Promise<Outcome<RegionState | null>> {
    const unreadable = (because: string): Outcome<never> =>
      refused(refusal('router-state-unreadable', `The router does not start: ${this.#path} ${because}.`));
    try {
      const bytes = await readPlainFile(this.#path, { limitBytes: STATE_LIMIT_BYTES });
      if (bytes === null) return ok(null);
      const parsed = regionStateSchema.safeParse(JSON.parse(bytes.toString('utf8')));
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
