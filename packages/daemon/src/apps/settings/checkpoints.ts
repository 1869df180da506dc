// Puts a service's binding and secrets back if the command that has changed them fails. Otherwise the failed change
// would fail every later deployment too.

import { type EngineApi, type Requester, recordsOf, requesterIn } from '@idunn/authority';
import { messageOf, questionsOf, type Refusal, RoundLoop, StoreFault, Turns } from '@idunn/kernel';
import { readRecord } from '../../core/records.ts';
import { CHECKPOINT_KIND, changeSchema, type PendingChange } from './checkpoint-record.ts';
import { type EditContext, hasEdits, noEdits, type OwnEdits, undoEdits, withLatest } from './own-edits.ts';

/** How many checkpoints stay in memory. A command that has succeeded, or has died, never closes its own. */
const OPEN_LIMIT = 256;
/** The pause before a failed undo is tried again. */
const RETRY_MS = 10_000;
const SUCCEEDED: ReadonlySet<string> = new Set(['admitted', 'unchanged', 'done']);
/** After these refusals, the command may ask for a grant or a value, and deploy again. */
const ANSWERABLE: ReadonlySet<string> = new Set(['compose-not-granted', 'compose-invalid', 'compose-database-older']);

type Engine = Pick<EngineApi, 'transaction' | 'reportCauses'>;

/**
 * A change is the command's own if it happens during one of its requests, or before the first: `up --image` writes the
 * binding itself. Between requests, as at a prompt, any change is somebody else's.
 */
interface Checkpoint {
  edits: OwnEdits;
  isBeforeRequests: boolean;
  runningRequests: number;
  /** `tied`: a deployment has the edits, and its outcome decides. */
  state: 'open' | 'tied' | 'undone';
}

const isAnswerable = (why: Refusal | null | undefined): boolean =>
  questionsOf(why).length > 0 || ANSWERABLE.has(why?.code ?? '');

export class Checkpoints {
  readonly #context: EditContext;
  readonly #engine: () => Engine;
  readonly #onUndo: (target: string) => Promise<unknown>;
  readonly #open = new Map<string, Checkpoint>();
  /** By target. They are also records, so that the next daemon finishes the work (I6). */
  readonly #changes = new Map<string, PendingChange>();
  readonly #turns = new Turns();
  readonly #retries: RoundLoop;

  constructor(context: EditContext, engine: () => Engine, onUndo: (target: string) => Promise<unknown>) {
    this.#context = context;
    this.#engine = engine;
    this.#onUndo = onUndo;
    this.#retries = new RoundLoop(context.machine.timers, async () => {
      for (const target of this.#changes.keys()) await this.settle(target);
      return null;
    });
  }

  async start(): Promise<void> {
    for (const { value } of await recordsOf(this.#context.store, CHECKPOINT_KIND, null)) {
      const change = changeSchema.parse(value);
      this.#changes.set(change.target, change);
    }
    await this.#retries.run();
  }

  stop(): Promise<void> {
    return this.#retries.stop();
  }

  /** Notes the settings as they are now. `null` if the service has never served. */
  open(target: string, by: Requester): Promise<string | null> {
    return this.#turns.take(target, async () => {
      // An undo that is still due comes first, because a new change would replace its record.
      await this.#settle(target, false);
      const edits = await noEdits(this.#context, target, requesterIn(by));
      if (edits === null) return null;
      const id = this.#context.machine.ids.fresh('checkpoint');
      this.#open.set(id, { edits, isBeforeRequests: true, runningRequests: 0, state: 'open' });
      if (this.#open.size > OPEN_LIMIT) this.#open.delete(this.#open.keys().next().value ?? '');
      return id;
    });
  }

  /** Runs a request of the command that has this checkpoint. */
  async during<T>(checkpoint: string, isReading: boolean, answer: () => Promise<T>): Promise<T> {
    const opened = this.#open.get(checkpoint);
    if (opened === undefined || (isReading && !opened.isBeforeRequests)) return answer();
    const count = (requests: number) =>
      this.#turns.take(opened.edits.target, async () => {
        await this.#catchUp(opened);
        opened.runningRequests += requests;
      });
    await count(isReading ? 0 : 1);
    return isReading ? answer() : answer().finally(() => count(-1));
  }

  /** Ties the command's edits to the operation that deploys them. Call it before each submission. */
  tie(target: string, checkpoint: string, deployment: { operation: string; isLeft: boolean }): Promise<void> {
    return this.#turns.take(target, async () => {
      const opened = this.#open.get(checkpoint);
      if (opened?.edits.target !== target) return;
      await this.#catchUp(opened);
      opened.state = 'tied';
      if (hasEdits(opened.edits)) await this.#save(target, changeOf(checkpoint, opened.edits, deployment));
    });
  }

  /** Whether a failure of the target's deployment would put this secret back. */
  covers(target: string, secret: string): boolean {
    return this.#changes.get(target)?.secrets.some(({ name }) => name === secret) === true;
  }

  /** Call it after each outcome of the target. */
  settle(target: string): Promise<void> {
    return this.#turns.take(target, () => this.#settle(target, false));
  }

  /** The command has failed, or no longer follows its deployment. Returns whether its change is undone. */
  close(target: string, checkpoint: string, hasFailed: boolean): Promise<boolean> {
    return this.#turns.take(target, async () => {
      const [found, tied] = [this.#open.get(checkpoint), this.#changes.get(target)];
      const opened = found?.edits.target === target ? found : undefined;
      if (opened !== undefined) await this.#catchUp(opened);
      if (tied?.checkpoint === checkpoint) {
        // After its deployment's question, the command may have saved more.
        await this.#save(target, changeOf(checkpoint, opened?.edits ?? tied, { ...tied, isLeft: true }));
      } else if (hasFailed && opened?.state === 'open' && hasEdits(opened.edits)) {
        await this.#save(target, changeOf(checkpoint, opened.edits, { operation: null, isLeft: true }));
      }
      await this.#settle(target, hasFailed && tied?.checkpoint === checkpoint);
      this.#open.delete(checkpoint);
      return opened?.state === 'undone';
    });
  }

  async #catchUp(opened: Checkpoint): Promise<void> {
    opened.edits = await withLatest(this.#context, opened.edits, opened.isBeforeRequests || opened.runningRequests > 0);
    opened.isBeforeRequests = false;
  }

  /** Never throws. If the undo fails, an incident is open until a later attempt succeeds. */
  async #settle(target: string, hasFailed: boolean): Promise<void> {
    const change = this.#changes.get(target);
    if (change === undefined) return;
    const obstacle = await this.#finish(change, hasFailed).catch(messageOf);
    if (obstacle !== null) this.#retries.runIn(RETRY_MS);
    const detail = `A failed command has changed the settings of ${target}, and they are still saved: ${obstacle}`;
    this.#engine().reportCauses(
      target,
      'settings',
      new Map(obstacle === null ? [] : [['settings-not-undone', detail]]),
    );
  }

  /** Returns what keeps a due undo from being done, or `null`. */
  async #finish(change: PendingChange, hasFailed: boolean): Promise<string | null> {
    const { target, checkpoint } = change;
    const verdict = await this.#verdictOn(change, hasFailed);
    if (verdict === 'undecided') return null;
    if (verdict === 'failed') {
      if (change.operation !== null) await this.#save(target, { ...change, operation: null });
      const undone = await undoEdits(this.#context, change);
      if (!undone.ok) return undone.refusal.reason;
      const opened = this.#open.get(checkpoint);
      if (undone.value && opened !== undefined) opened.state = 'undone';
      if (undone.value) await this.#onUndo(target);
    }
    await this.#save(target, null);
    return null;
  }

  async #verdictOn(change: PendingChange, hasFailed: boolean): Promise<'undecided' | 'succeeded' | 'failed'> {
    if (change.operation === null) return 'failed';
    const operation = await readRecord(this.#context.store, 'operation', change.operation);
    // Only the command knows whether its operation was refused, or is still to be submitted.
    if (operation === null) return hasFailed ? 'failed' : 'undecided';
    const result = (await this.#engine().transaction(operation.transaction))?.result;
    if (result === null || (!change.isLeft && isAnswerable(result?.refusal))) return 'undecided';
    return SUCCEEDED.has(result?.outcome ?? '') ? 'succeeded' : 'failed';
  }

  async #save(target: string, next: PendingChange | null): Promise<void> {
    const key = { space: CHECKPOINT_KIND.space, kind: CHECKPOINT_KIND.kind, id: target };
    const { kind } = await this.#context.store.commit({ mutations: [{ key, expect: 'any', next }] });
    if (kind !== 'committed') throw new StoreFault('store-write-failed', kind);
    if (next === null) this.#changes.delete(target);
    else this.#changes.set(target, next);
  }
}

const changeOf = (
  checkpoint: string,
  { target, by, live, before, after, secrets }: Omit<OwnEdits, 'versions'>,
  { operation, isLeft }: Pick<PendingChange, 'operation' | 'isLeft'>,
): PendingChange => ({
  schema: 'idunn.settings-checkpoint/v1',
  target,
  checkpoint,
  by,
  live,
  before,
  after,
  secrets,
  operation,
  isLeft,
});
