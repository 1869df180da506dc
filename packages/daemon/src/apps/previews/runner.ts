// Brings each preview to what its record asks for.
import { messageOf, type Outcome, refusal, refused, Turns } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { addressOf, previewUrl } from './address.ts';
import { isOvertaken, nextStep, type PreviewStep } from './decide.ts';
import type { PreviewDeps } from './deps.ts';
import { effectsOf } from './effects.ts';
import type { PreviewedService } from './grant.ts';
import { type Effects, type PreviewJournal, takeStep } from './lifecycle.ts';
import { titleOf } from './names.ts';
import type { PreviewRecord, PreviewWish } from './record.ts';
import type { RecordCache } from './record-cache.ts';

const WAITING = 'Waiting for';

interface Running {
  abort: AbortController;
  begun?: { readonly step: PreviewStep; readonly wish: PreviewWish };
  step: string;
}

export async function productionOf({ context }: PreviewDeps, service: string): Promise<Outcome<PreviewedService>> {
  const reading = await context.fleet.readFor(service);
  if (!reading.ok) return reading;
  const app = reading.value.fleet.bindings.get(service);
  if (app?.binding.previews !== undefined) return { ok: true, value: { app, settings: app.binding.previews } };
  const remedy = `Turn them on ${MARKS.underSettings}, or run idunn edit ${service} and add [previews] with a domain.`;
  return refused(refusal('previews-not-allowed', `The binding of ${service} allows no previews.`, { remedy }));
}

export class PreviewRunner {
  readonly #deps: PreviewDeps;
  readonly #records: RecordCache<PreviewRecord>;
  readonly #changed: () => void;
  readonly #running = new Map<string, Running>();
  readonly #turns = new Turns();
  #isStopped = false;

  constructor(deps: PreviewDeps, records: RecordCache<PreviewRecord>, changed: () => void) {
    [this.#deps, this.#records, this.#changed] = [deps, records, changed];
  }

  stepOf(name: string): string | null {
    const step = this.#running.get(name)?.step ?? null;
    if (step !== WAITING) return step;
    const service = this.#records.get(name)?.service;
    const isAtWork = (record: PreviewRecord): boolean => (this.#running.get(record.name)?.step ?? WAITING) !== WAITING;
    const other = this.#records.all().find((record) => record.service === service && isAtWork(record));
    return `${WAITING} ${other ? `the preview of ${titleOf(other.ref)}` : 'another preview'}, because they take turns`;
  }

  /** Takes the preview's steps until none is left. A step that has become useless is cancelled. */
  run(name: string): void {
    const record = this.#records.get(name);
    const current = this.#running.get(name);
    if (record && current?.begun && isOvertaken(current.begun.step, current.begun.wish, record.wish))
      current.abort.abort();
    if (current !== undefined || record === undefined || nextStep(record) === null) return;
    const running = { abort: new AbortController(), step: '' };
    this.#running.set(name, running);
    void this.#loop(name, running)
      .catch((err: unknown) => this.#isStopped || this.#deps.context.log.error({ part: 'previews', err }, name))
      .finally(this.#changed);
  }

  /** Stops recording results, so that the next daemon does not mistake this shutdown for a failed step. */
  stop(): void {
    this.#isStopped = true;
  }

  async #loop(name: string, running: Running): Promise<void> {
    try {
      for (let record = this.#records.get(name); record !== undefined; record = this.#records.get(name)) {
        const step = nextStep(record);
        if (step === null) return;
        const begun = { step, wish: record.wish };
        Object.assign(running, { abort: new AbortController(), begun, step: WAITING });
        this.#changed();
        const taken = await this.#inTurn(name, step, running);
        if (taken?.ok === false) return;
      }
    } finally {
      this.#running.delete(name);
    }
  }

  /**
   * Queues a step. A small server has room for only one build and one removal at a time; a removal wakes a database
   * server. Returns `null` if the step was cancelled or became unnecessary while it waited.
   */
  async #inTurn(name: string, step: PreviewStep, running: Running): Promise<Outcome<unknown> | null> {
    const { signal } = running.abort;
    const leftQueue = Promise.withResolvers<null>();
    const leave = (): void => leftQueue.resolve(null);
    signal.addEventListener('abort', leave);
    const turn = this.#turns.take(step === 'clear' ? 'removals' : 'builds', async () => {
      signal.removeEventListener('abort', leave);
      return signal.aborted ? null : this.#take(name, step, running);
    });
    return Promise.race([turn, leftQueue.promise]);
  }

  async #take(name: string, step: PreviewStep, running: Running): Promise<Outcome<unknown> | null> {
    const [deps, record] = [this.#deps, this.#records.get(name)];
    if (record === undefined || nextStep(record) !== step) return null;
    const journal = this.#journalOf(record);
    const progress = (text: string): void => {
      running.step = text;
      this.#changed();
    };
    const effects = effectsOf({
      deps,
      journal,
      progress,
      signal: running.abort.signal,
      production: () => productionOf(deps, record.service),
      usedPorts: () => this.#records.all().flatMap((preview) => preview.progress.members.map(({ port }) => port)),
    });
    progress('Preparing');
    const taken = await takeStep(step, record, withoutFaults(effects), journal);
    const latest = this.#records.get(name);
    const hasEnded = step !== 'clear' && latest?.progress.revision === record.wish.revision;
    if (hasEnded && !running.abort.signal.aborted) this.report({ ...latest, wish: record.wish });
    return taken;
  }

  /** Sets the status of the preview's commit at the forge. */
  report({ service, host, wish, progress: { revision, failure, migration } }: PreviewRecord): void {
    const app = this.#deps.context.fleet.last.fleet.bindings.get(service)?.binding;
    const url = app?.previews ? previewUrl(app, addressOf(app, app.previews), host) : null;
    const ended = failure
      ? ({ state: 'failure', refusal: failure } as const)
      : ({ state: 'success', migration } as const);
    this.#deps.parts.forge?.report({
      service,
      commit: wish.commit,
      url,
      ...(revision === wish.revision ? ended : { state: 'pending' }),
    });
  }

  #journalOf({ name, wish }: PreviewRecord): PreviewJournal {
    const update = async (change: (now: PreviewRecord) => PreviewRecord | undefined) => {
      if (this.#isStopped) throw new Error('the daemon is stopping');
      return this.#records.update(name, (record) => record && change(record)).finally(this.#changed);
    };
    return {
      write: async (change) => ({
        ...((await update((record) => ({ ...record, progress: { ...record.progress, ...change } }))) as PreviewRecord),
        wish,
      }),
      forget: async () => void (await update((record) => (record.wish.isRemoved ? undefined : record))),
    };
  }
}

/** A fault, such as a full disk, fails the step like a refusal. The operator then sees it in the list. */
function withoutFaults(effects: Effects): Effects {
  const guarded = (['members', 'fill', 'deploy', 'seed', 'clear'] as const).map((name) => [
    name,
    (...args: never[]) =>
      (effects[name] as (...words: never[]) => Promise<unknown>)(...args).catch((fault: unknown) =>
        refused(refusal('daemon-failed', messageOf(fault))),
      ),
  ]);
  return { ...effects, ...Object.fromEntries(guarded) };
}
