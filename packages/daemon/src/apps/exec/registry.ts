import { askedEntry, type Requester } from '@idunn/authority';
import { type Clock, type JsonObject, type RecordStore, type RequiredRecord, StoreFault } from '@idunn/kernel';
import { EXEC_KIND, keyOfExec, type OpenExec, openExecSchema } from './record.ts';

/** Writes two history entries for each `exec`: one before it starts, and exactly one after it ends (I6). */
export class ExecRegistry {
  readonly #store: Pick<RecordStore, 'commit' | 'get' | 'list'>;
  readonly #clock: Clock;

  constructor(store: Pick<RecordStore, 'commit' | 'get' | 'list'>, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Throws unless the entry is durable: nothing runs unrecorded. */
  async begin(
    about: Pick<OpenExec, 'run' | 'subject' | 'activation'>,
    by: Requester,
    more: JsonObject,
    requires: readonly RequiredRecord[] = [],
  ): Promise<void> {
    const { run, subject, activation } = about;
    const next: OpenExec = { schema: 'idunn.open-exec/v1', ...about, actor: by.actor, tenant: by.tenant };
    const body = { run, activation, ...more };
    const result = await this.#store.commit({
      requires,
      mutations: [{ key: keyOfExec(run), expect: 'absent', next }],
      history: [askedEntry(by, { kind: 'exec.started', subject, atMs: this.#clock.wallMs(), body })],
    });
    if (result.kind !== 'committed')
      throw new StoreFault('store-write-failed', `The start of ${run} was not recorded.`);
  }

  /** Safe to repeat. If the write fails, the next daemon records the end. */
  async end(run: string, end: { readonly outcome: string } & JsonObject): Promise<void> {
    const held = await this.#store.get(keyOfExec(run));
    if (held === null) return;
    const { subject, actor, tenant } = openExecSchema.parse(held.value);
    await this.#store.commit({
      mutations: [{ key: held.key, expect: held.generation, next: null }],
      history: [{ kind: 'exec.ended', subject, actor, tenant, atMs: this.#clock.wallMs(), body: { run, ...end } }],
    });
  }

  async open(): Promise<readonly OpenExec[]> {
    const held = await this.#store.list(EXEC_KIND.space, EXEC_KIND.kind);
    return held.map(({ value }) => openExecSchema.parse(value));
  }
}
