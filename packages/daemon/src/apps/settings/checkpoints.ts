// Puts a service's binding and secrets back if the command that has changed them fails. Otherwise the failed change
// would fail every later deployment too.

import { askedEntry, type EngineApi, type Requester, recordsOf, releaseUp, requesterIn } from '@idunn/authority';
import type { BindingDocument } from '@idunn/config';
import { inline, withTopLevel } from '@idunn/config/toml';
import { questionsOf, type Refusal, StoreFault, Turns } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import { CHECKPOINT_KIND, changeSchema, type PendingChange } from './checkpoint-record.ts';

/** How many checkpoints stay in memory. A command that has succeeded, or has died, never closes its own. */
const OPEN_LIMIT = 256;
/** A command saves its changes at once. If it took longer, as at a prompt, some changes may be another person's. */
const CHANGE_MS = 60_000;
const SUCCEEDED: ReadonlySet<string> = new Set(['admitted', 'unchanged', 'done']);
/** After these refusals, the command may ask for a grant or a value, and deploy again. */
const ANSWERABLE: ReadonlySet<string> = new Set(['compose-not-granted', 'compose-invalid', 'compose-database-older']);

type Edit = Omit<PendingChange, 'operation' | 'isLeft'>;

interface Checkpoint extends Pick<PendingChange, 'target' | 'by' | 'live' | 'before'> {
  readonly versions: ReadonlyMap<string, number>;
  readonly untilMs: number;
  /** `tied`: a deployment has what the command has changed, so a later edit is somebody else's. */
  state: 'open' | 'tied' | 'undone';
}

const isAnswerable = (why: Refusal | null | undefined): boolean =>
  questionsOf(why).length > 0 || ANSWERABLE.has(why?.code ?? '');

/** A consent is no setting, and stays: Idunn asks only once. */
const withConsentsOf = ({ binding: { accept } }: BindingDocument, text: string): string =>
  accept === undefined ? text : withTopLevel(text, 'accept', inline(accept));

export class Checkpoints {
  readonly #context: DaemonContext;
  readonly #engine: () => Pick<EngineApi, 'transaction'>;
  readonly #onUndo: (target: string) => Promise<unknown>;
  readonly #open = new Map<string, Checkpoint>();
  /** By target. They are also records, so that the next daemon finishes the work (I6). */
  readonly #changes = new Map<string, PendingChange>();
  readonly #turns = new Turns();

  constructor(
    context: DaemonContext,
    engine: () => Pick<EngineApi, 'transaction'>,
    onUndo: (target: string) => Promise<unknown>,
  ) {
    this.#context = context;
    this.#engine = engine;
    this.#onUndo = onUndo;
  }

  async start(): Promise<void> {
    for (const { value } of await recordsOf(this.#context.store, CHECKPOINT_KIND, null)) {
      const change = changeSchema.parse(value);
      this.#changes.set(change.target, change);
      await this.settle(change.target);
    }
  }

  /** Notes the settings as they are now. `null` if nothing is live: such a service gets its settings one by one. */
  open(target: string, by: Requester): Promise<string | null> {
    return this.#turns.take(target, async () => {
      const live = await this.#liveRelease(target);
      const bound = live === null ? undefined : await this.#binding(target);
      if (live === null || bound === undefined) return null;
      const id = this.#context.machine.ids.fresh('checkpoint');
      const versions = await this.#versions(target);
      const untilMs = this.#context.machine.clock.monotonicMs() + CHANGE_MS;
      const before = bound.document.text;
      this.#open.set(id, { target, by: requesterIn(by), live, before, versions, untilMs, state: 'open' });
      if (this.#open.size > OPEN_LIMIT) this.#open.delete(this.#open.keys().next().value ?? '');
      return id;
    });
  }

  /** Ties what has changed since a checkpoint to the operation that deploys it. Call it before the submission. */
  tie(target: string, checkpoint: string, deployment: Pick<PendingChange, 'operation' | 'isLeft'>): Promise<void> {
    return this.#turns.take(target, async () => {
      const opened = this.#open.get(checkpoint);
      if (opened?.target !== target) return;
      // A second attempt, after a question, deploys the same change.
      const tied = this.#changes.get(target);
      const earlier = tied?.checkpoint === checkpoint ? tied : null;
      const change = opened.state === 'open' ? await this.#changeSince(checkpoint, opened) : earlier;
      opened.state = 'tied';
      if (change !== null) await this.#save(target, { ...change, ...deployment });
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
      const [opened, tied] = [this.#open.get(checkpoint), this.#changes.get(target)];
      if (tied?.checkpoint === checkpoint) {
        await this.#save(target, { ...tied, isLeft: true });
        await this.#settle(target, hasFailed);
      } else if (hasFailed && opened?.target === target && opened.state === 'open') {
        const change = await this.#changeSince(checkpoint, opened);
        if (change !== null) await this.#undo(change);
      }
      this.#open.delete(checkpoint);
      return opened?.state === 'undone';
    });
  }

  async #settle(target: string, hasFailed: boolean): Promise<void> {
    const change = this.#changes.get(target);
    if (change === undefined) return;
    const operation = await readRecord(this.#context.store, 'operation', change.operation);
    // Only the command knows whether its operation was refused, or is still to be submitted.
    if (operation === null && !hasFailed) return;
    const result = operation === null ? undefined : (await this.#engine().transaction(operation.transaction))?.result;
    if (result === null || (!change.isLeft && isAnswerable(result?.refusal))) return;
    if (!SUCCEEDED.has(result?.outcome ?? '')) await this.#undo(change);
    await this.#save(target, null);
  }

  async #undo({ target, checkpoint, by, live, before, after, secrets: changed }: Edit): Promise<void> {
    const { secrets, store, fleet, machine } = this.#context;
    const bound = await this.#binding(target);
    if (bound?.digest !== after || (await this.#liveRelease(target)) !== live) return;

    // The binding comes last, because its digest shows the next daemon that the work is not done.
    const [versions, previous] = [await this.#versions(target), await secrets.previous.values(target)];
    const own = changed.filter(({ name, version }) => versions.get(name) === version);
    const values = previous.filter(({ name, isInUse }) => isInUse && own.some((one) => one.name === name));
    if (values.length > 0 && !(await secrets.set(target, values, by)).ok) return;
    const text = withConsentsOf(bound, before);
    if (text !== bound.document.text && !(await rewriteBinding(bound, text)).ok) return;
    await fleet.read(target);
    for (const { name, isNew } of own) if (isNew) await secrets.remove(target, name, by);

    const entry = askedEntry(by, { kind: 'settings.undone', subject: target, atMs: machine.clock.wallMs(), body: {} });
    await store.commit({ mutations: [], history: [entry] });
    const opened = this.#open.get(checkpoint);
    if (opened !== undefined) opened.state = 'undone';
    await this.#onUndo(target);
  }

  /** `null` if nothing has changed, or if the changes may not be the command's own. */
  async #changeSince(checkpoint: string, opened: Checkpoint): Promise<Edit | null> {
    const { target, by, live, before, versions, untilMs } = opened;
    if (this.#context.machine.clock.monotonicMs() > untilMs) return null;
    const bound = await this.#binding(target);
    const secrets = (await this.#context.secrets.list(target))
      .filter(({ name, version, changedBy }) => versions.get(name) !== version && changedBy === by.actor)
      .map(({ name, version }) => ({ name, version, isNew: !versions.has(name) }));
    if (bound === undefined || (bound.document.text === withConsentsOf(bound, before) && secrets.length === 0))
      return null;
    return {
      schema: 'idunn.settings-checkpoint/v1',
      target,
      checkpoint,
      by,
      live,
      before,
      after: bound.digest,
      secrets,
    };
  }

  async #save(target: string, next: PendingChange | null): Promise<void> {
    const key = { space: CHECKPOINT_KIND.space, kind: CHECKPOINT_KIND.kind, id: target };
    const { kind } = await this.#context.store.commit({ mutations: [{ key, expect: 'any', next }] });
    if (kind !== 'committed') throw new StoreFault('store-write-failed', kind);
    if (next === null) this.#changes.delete(target);
    else this.#changes.set(target, next);
  }

  async #binding(target: string): Promise<BindingDocument | undefined> {
    const reading = await this.#context.fleet.readFor(target);
    return reading.ok ? reading.value.fleet.bindings.get(target) : undefined;
  }

  async #liveRelease(target: string): Promise<string | null> {
    const record = await readRecord(this.#context.store, 'target', target);
    return (record && releaseUp(record)?.release) ?? null;
  }

  async #versions(target: string): Promise<ReadonlyMap<string, number>> {
    return new Map((await this.#context.secrets.list(target)).map(({ name, version }) => [name, version]));
  }
}
