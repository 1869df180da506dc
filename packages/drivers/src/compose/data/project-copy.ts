// The daemon's side of a copy: it runs the copier's steps, and tells the operator what they mean.
import type { UnsavedServer } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere } from '@idunn/kernel/state-files';
import type { ReleaseProgress } from '@idunn/release';
import { makeDirectory } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import type { DataCopy } from '../ports.ts';
import { saveBeforeCopy, unsavedNotes } from '../redis/before-copy.ts';
import { FREEZE_BUDGET_MS, freezeLimitMs, planFreeze } from './budget.ts';
import type { FolderLinks } from './folders/seen.ts';
import type { Freezable } from './freezer.ts';
import { type CopiedPass, type CopierAnswer, type CopierStep, type MirrorPaths, runDataCopier } from './orders.ts';
import { notCopied } from './refusals.ts';
import { betweenFreezes, runningContainers, withThaw } from './thaw.ts';

/** The time limit of each step, as for every backup. */
const STEP_LIMIT_MS = 6 * 3_600_000;
/** How many freezes are tried before Idunn accepts a copy that may be inconsistent. */
const FREEZES_LIMIT = 2;
/**
 * The assumed duration of a snapshot's freeze. Nothing was measured, and the router holds requests meanwhile anyway.
 */
const SNAPSHOT_EXPECTED_MS = 15_000;

export interface ProjectCopyRequest extends MirrorPaths {
  readonly target: string;
  /** The Compose project that writes the data, if that is not the target's own. */
  readonly project?: string;
  /** Directories that are not copied. */
  readonly skipped?: readonly string[];
  /** The copy is a deployment's snapshot, and so must survive a power cut. */
  readonly isDurable?: boolean;
  /** Without it, every file is copied. */
  readonly links?: FolderLinks | undefined;
  /** A directory for the links, if they must not lie in the copy. */
  readonly apartIn?: string;
  readonly progress?: ReleaseProgress | undefined;
}

export interface FinishedCopy extends DataCopy {
  readonly entries: number;
  /** How many of its bytes are in linked files, which the project's copies share. */
  readonly linkedBytes: number;
  /** Whether a container was running, and so may have had data only in memory. */
  readonly wasLive: boolean;
  /** Why it may not be of one instant. */
  readonly whyTorn?: string | null;
}

interface InstantCopy extends FinishedCopy {
  readonly cpuMs: number;
  /** A note for each server that did not save. */
  readonly unsaved: readonly string[];
}

export class ProjectDataCopy {
  readonly #context: ComposeContext;
  readonly #request: ProjectCopyRequest;
  readonly #signal: AbortSignal;
  readonly #notes: string[] = [];
  /** The data directories that PostgreSQL has copied itself. */
  readonly #skipped: string[] = [];
  #cpuMs = 0;

  constructor(context: ComposeContext, request: ProjectCopyRequest, signal: AbortSignal) {
    this.#context = context;
    this.#request = request;
    this.#signal = signal;
  }

  /** Makes Redis and Valkey save. That takes time, so no visitor may be waiting. Returns those that did not. */
  save(): Promise<readonly UnsavedServer[]> {
    return saveBeforeCopy(this.#context, this.#request, this.#signal);
  }

  /** Copies while the containers run, until little is left. It freezes nothing. */
  async approach(): Promise<Outcome<CopiedPass>> {
    return this.#copied(await this.#run({ kind: 'approach' }, await this.#containers()));
  }

  /** Makes the whole copy, and keeps the freeze within its budget where possible. `isNear` follows `approach`. */
  async complete(isNear = false): Promise<Outcome<FinishedCopy>> {
    this.#notes.push(...unsavedNotes(await this.save()));
    const containers = await this.#containers();
    const near = this.#copied(await this.#run({ kind: 'approach', isNear }, containers));
    if (!near.ok) return near;
    if (near.value.isWhole) return ok(this.#result(near.value, containers));
    const plan = planFreeze(near.value);
    const failures: string[] = [];
    // Copy the databases before the other files, so that the copy contains the uploads that their rows refer to.
    for (const path of plan.selfCopying) {
      this.#say(`PostgreSQL copies ${path} itself, to keep the freeze short`);
      const answer = await this.#run({ kind: 'base-backup', path }, await this.#containers());
      if (answer.kind === 'done') this.#skipped.push(path);
      else if (answer.kind === 'failed' && !this.#signal.aborted) failures.push(`${path}: ${answer.because}`);
      else return this.#refusal(answer);
    }
    for (const path of this.#skipped)
      this.#notes.push(`it is not of one instant: PostgreSQL copied ${path} itself, before the other volumes`);
    for (const failure of failures) this.#notes.push(`PostgreSQL could not copy itself, and was frozen (${failure})`);
    const expectedMs = failures.length > 0 ? near.value.tookMs : plan.expectedMs;
    if (expectedMs > FREEZE_BUDGET_MS && containers.length > 0) {
      const text = `${this.#request.target} will stand still for about ${seconds(expectedMs)} while its data is copied`;
      if (this.#request.progress === undefined) this.#context.warn(text, this.#request.target);
      this.#say(text);
    }
    return this.#finish(expectedMs, { checksCopy: failures.length > 0, isNear: false });
  }

  /**
   * Makes a whole copy of one instant, however long its freeze, or refuses. With `isUrgent`, only one pass comes before
   * the freeze.
   */
  async atOneInstant(isUrgent: boolean): Promise<Outcome<InstantCopy>> {
    const unsaved = unsavedNotes(await this.save());
    const copied = await (isThere(this.#request.from) ? this.#withoutServerCopies(isUrgent) : this.catchUp());
    if (!copied.ok) return copied;
    const because = copied.value.whyTorn ?? null;
    if (because !== null) return this.#refusal({ kind: 'failed', because });
    return ok({ ...copied.value, cpuMs: this.#cpuMs, unsaved });
  }

  async #withoutServerCopies(isUrgent: boolean): Promise<Outcome<FinishedCopy>> {
    if (isUrgent) return this.#finish(SNAPSHOT_EXPECTED_MS, { checksCopy: true, isNear: false });
    const containers = await this.#containers();
    const near = this.#copied(await this.#run({ kind: 'approach' }, containers));
    if (!near.ok) return near;
    // Without a list of containers, nothing would have shown the files that they write through memory.
    if (near.value.isWhole && containers.length > 0) return ok(this.#result(near.value, containers));
    return this.#finish(near.value.nextMs, { checksCopy: false, isNear: true });
  }

  /** Updates a copy that `approach` has made. Nothing may have used that copy since. `unsaved` is from `save`. */
  async catchUp(unsaved: readonly UnsavedServer[] = []): Promise<Outcome<FinishedCopy>> {
    this.#notes.push(...unsavedNotes(unsaved));
    const { from, to, index, outside } = this.#request;
    // A folder of the machine may have years of data at the first start.
    if (Array.isArray(outside) && outside.some(({ source }) => isThere(source))) await makeDirectory(from);
    // Before the first start there is no data. Empty the copy, so that an undo restores no stale files.
    if (!isThere(from)) {
      for (const path of [index ?? to, to]) await removeTree(path);
      await makeDirectory(to);
      return ok({ bytes: 0, linkedBytes: 0, entries: 0, frozenMs: 0, notes: [], wasLive: false });
    }
    return this.#finish(SNAPSHOT_EXPECTED_MS, { checksCopy: false, isNear: true });
  }

  /** Makes the copy from hard links, which takes no room. Nothing may write to either side afterwards. */
  async link(): Promise<Outcome<unknown>> {
    const answer = await this.#run({ kind: 'link' }, []);
    return answer.kind === 'done' ? ok(null) : this.#refusal(answer);
  }

  /** Records the linked files that a program has changed in place on this copy, whose overlay is still mounted. */
  async noteEdited(): Promise<void> {
    const answer = await this.#run({ kind: 'find-edited' }, []);
    if (answer.kind === 'edited') await this.#request.links?.note({ edited: answer.paths });
  }

  /** Whether the copy still equals the live data. Returns false if that is not certain. */
  async isCurrent(): Promise<boolean> {
    return (await this.#run({ kind: 'compare' }, await this.#containers())).kind === 'same';
  }

  async #finish(
    expectedMs: number,
    how: Readonly<{ checksCopy: boolean; isNear: boolean }>,
  ): Promise<Outcome<FinishedCopy>> {
    const [context, { target }] = [this.#context, this.#request];
    const step = { kind: 'finish', limitMs: freezeLimitMs(expectedMs), ...how } as const;
    let frozenMs = 0;
    for (let attempt = 1; ; attempt++) {
      const { answer, containers, before, after } = await betweenFreezes(context, target, () => this.#freeze(step));
      const copied = this.#copied(answer);
      if (!copied.ok) return copied;
      frozenMs += copied.value.frozenMs;
      const because = whyNotOneInstant(copied.value, before, after);
      if (because !== null && attempt < FREEZES_LIMIT && copied.value.frozenMs < step.limitMs) continue;
      if (because !== null) this.#notes.push(`${MARKS.torn}: ${because}`);
      if (frozenMs > FREEZE_BUDGET_MS) this.#notes.push(`the containers stood still for ${seconds(frozenMs)}`);
      return ok({ ...this.#result({ ...copied.value, frozenMs }, containers), whyTorn: because });
    }
  }

  /**
   * Runs a step that may freeze, and lists the containers around it. Call it in `betweenFreezes`, or a job's container
   * could start after the first list, and write during the freeze.
   */
  async #freeze(step: CopierStep) {
    const [context, { target, project }] = [this.#context, this.#request];
    const before = await runningContainers(context, target, project);
    const containers = before.ok ? before.value : [];
    const answer = await withThaw(context, target, containers, () => this.#run(step, containers));
    return { answer, containers, before, after: await runningContainers(context, target, project) };
  }

  #result(
    { bytes, linkedBytes, entries, frozenMs, flaws }: CopiedPass,
    containers: readonly Freezable[],
  ): FinishedCopy {
    return { bytes, linkedBytes, entries, frozenMs, notes: [...this.#notes, ...flaws], wasLive: containers.length > 0 };
  }

  /** The running containers, or none if Docker does not answer. The backup then goes on, and `#finish` reports it. */
  async #containers(): Promise<readonly Freezable[]> {
    const found = await runningContainers(this.#context, this.#request.target, this.#request.project);
    return found.ok ? found.value : [];
  }

  async #run(step: CopierStep, containers: readonly Freezable[]): Promise<CopierAnswer> {
    const [{ engine, timers, ids }, { from, to, index, mayBeLinked, writtenIn, outside, isDurable = false }] = [
      this.#context,
      this.#request,
    ];
    const copy = { from, to, index, mayBeLinked, writtenIn, outside, isDurable };
    const setting = { ...copy, socket: engine.socket, containers, daemon: process.pid };
    const how = { activation: ids.fresh('copy'), timers, signal: this.#signal, limitMs: STEP_LIMIT_MS };
    const skipped = [...this.#skipped, ...(this.#request.skipped ?? [])];
    const { links, apartIn } = this.#request;
    const linking = await links?.orders();
    const answer = await runDataCopier(
      { ...setting, ...step, skipped, linking: linking && { ...linking, apartIn } },
      how,
    );
    if (answer.kind === 'copied') this.#cpuMs += answer.cpuMs ?? 0;
    if (answer.kind === 'copied' && answer.folders !== undefined)
      await links?.note(answer.folders, apartIn === undefined);
    return answer;
  }

  #copied(answer: CopierAnswer): Outcome<CopiedPass> {
    return answer.kind === 'copied' ? ok(answer) : this.#refusal(answer);
  }

  #refusal(answer: CopierAnswer): Outcome<never> {
    return notCopied(this.#request, answer);
  }

  #say(text: string): void {
    this.#request.progress?.({ step: 'copy', text });
  }
}

function whyNotOneInstant(
  { isWhole }: CopiedPass,
  before: Outcome<readonly Freezable[]>,
  after: Outcome<readonly Freezable[]>,
): string | null {
  if (!before.ok || !after.ok) return 'the engine did not say which containers run';
  const started = after.value.find(({ pid }) => !before.value.some((one) => one.pid === pid));
  if (started !== undefined) return `${started.service} started during the copy`;
  return isWhole ? null : 'the containers did not stand still until its end';
}

export const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
