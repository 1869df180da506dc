import { ftruncateSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import {
  type Outcome,
  ok,
  type Refusal,
  readPlainFile,
  refusal,
  refused,
  replaceFile,
  type Written,
} from '@idunn/kernel';
import { type RouterState, STATE_SCHEMA } from '../model/schema.ts';
import { type Replayed, replay } from './replay.ts';

/** The size limit for reading the state file or its journal. */
export const STATE_LIMIT_BYTES = 67_108_864;

export const journalPath = (stateFile: string): string => `${stateFile}.journal`;

export function faultOf(written: Written): Refusal | null {
  switch (written.kind) {
    case 'durable':
      return null;
    case 'not-synced':
      return refusal('router-state-not-synced', `The state was replaced, not synced: ${written.because}.`);
    case 'failed':
      return refusal('router-state-not-written', `The state could not be written: ${written.because}.`);
  }
}

/** Returns the current state, without the fields that the persister adds. */
type Render = () => Omit<RouterState, 'schema' | 'sequence'>;

/**
 * Persists the router's state. A whole snapshot is made durable when it is staged. A publication only appends one line
 * to a journal, so no sync comes between the switch and its acknowledgement.
 */
export class StatePersister {
  readonly #path: string;
  readonly #journal: FileHandle;
  readonly #render: Render;
  #sequence: number;
  #journalBroken = false;
  #last: Promise<Written> = Promise.resolve({ kind: 'durable' });
  #next: Promise<Written> | null = null;
  #syncing: Promise<void> | null = null;

  /** Use `openState`. */
  constructor(path: string, journal: FileHandle, sequence: number, render: Render) {
    this.#path = path;
    this.#journal = journal;
    this.#sequence = sequence;
    this.#render = render;
  }

  /** False while a publication is in memory only. */
  get intact(): boolean {
    return !this.#journalBroken;
  }

  /** Writes the whole state. Calls that arrive while a write is under way share the next one. */
  persist(): Promise<Written> {
    if (this.#next === null) {
      this.#next = this.#last.then(() => {
        this.#next = null;
        return this.#write();
      });
      this.#last = this.#next;
    }
    return this.#next;
  }

  async #write(): Promise<Written> {
    const sequence = this.#sequence;
    const state: RouterState = { schema: STATE_SCHEMA, sequence, ...this.#render() };
    const written = await replaceFile(this.#path, `${JSON.stringify(state)}\n`);
    if (written.kind === 'durable' && sequence === this.#sequence) {
      // The journal can be emptied: the sequence is unchanged, so the state file includes every line, and none is being
      // written.
      ftruncateSync(this.#journal.fd, 0);
      this.#journalBroken = false;
    }
    return written;
  }

  /**
   * Records a publication that was just made in memory. Once this returns `written`, the publication survives a crash
   * of the router. `durable` is called when it also survives power loss. After `lost`, a write of the whole state is in
   * progress.
   */
  async mark(route: string, stage: string, durable: () => void): Promise<'written' | 'lost'> {
    this.#sequence++;
    const line = `${JSON.stringify({ sequence: this.#sequence, route, stage })}\n`;
    try {
      if (this.#journalBroken) throw new Error('the journal ends in a torn line');
      await this.#journal.write(line);
    } catch {
      // Nothing may follow a torn line. Writing the whole state empties the journal.
      this.#journalBroken = true;
      void this.persist().then((written) => written.kind === 'durable' && durable());
      return 'lost';
    }
    void this.#sync().then(durable, () => undefined);
    return 'written';
  }

  /** Runs one sync at a time. Callers that arrive during a sync share the next one. */
  async #sync(): Promise<void> {
    await this.#syncing?.catch(() => undefined);
    this.#syncing ??= this.#journal.datasync().finally(() => {
      this.#syncing = null;
    });
    await this.#syncing;
  }

  async close(): Promise<void> {
    await this.persist();
    await this.#syncing?.catch(() => undefined);
    await this.#journal.close();
  }
}

/**
 * Reads the last served state and opens the persister. `render` returns the current state for each write, and is first
 * called after this function resolves. Refuses an unreadable state (F9) and, on the first start, a disk that cannot be
 * written.
 */
export async function openState(
  path: string,
  fleet: string,
  render: Render,
): Promise<Outcome<{ readonly keeper: StatePersister; readonly state: RouterState }>> {
  const replayed = await load(path, fleet);
  if (!replayed.ok) return replayed;
  const { state, journalBytes } = replayed.value;
  try {
    if (state.sequence === 0 && state.routes.length === 0) {
      const written = await replaceFile(path, `${JSON.stringify(state)}\n`);
      if (written.kind !== 'durable') return notWritten(written.because);
    }
    const journal = await open(journalPath(path), 'a', 0o600);
    await journal.truncate(journalBytes);
    return ok({ keeper: new StatePersister(path, journal, state.sequence, render), state });
  } catch (error) {
    return notWritten(String(error));
  }
}

const notWritten = (because: string): Outcome<never> =>
  refused(refusal('router-state-not-written', `The router does not start: ${because}.`));

async function load(path: string, fleet: string): Promise<Outcome<Replayed>> {
  try {
    return replay(fleet, await textOf(path), await textOf(journalPath(path)));
  } catch (error) {
    return refused(refusal('router-state-unreadable', `The router does not start: ${String(error)}.`));
  }
}

/** `null` only when there is no such file; every other fault is thrown (I10). */
const textOf = async (path: string): Promise<string | null> =>
  (await readPlainFile(path, { limitBytes: STATE_LIMIT_BYTES }))?.toString('utf8') ?? null;
