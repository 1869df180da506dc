// The steps of a restore that concern a project's outside places. `README.md` gives their order.
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { Replaced, ReplaceRequest, RestoreRequest } from '@idunn/authority';
import { PROJECT_STORE, type StateContract, traitsOf } from '@idunn/config';
import {
  acceptFlags,
  asking,
  consentTo,
  type Outcome,
  ok,
  type Question,
  refusal,
  refused,
  replaceFile,
  syncToDisk,
} from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { isThere, OWN_FILES } from '@idunn/kernel/state-files';
import { namesIn, readIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { runArchiver } from '../backups/run-archiver.ts';
import type { Scratch } from '../backups/scratch.ts';
import { stateOf } from '../backups/stores.ts';
import { isRestoredBy } from '../sqlite-lease/exchange.ts';
import { entryOfPlace, placeOfEntry } from './names.ts';
import { inPlace, OUTSIDE_AREA, readPlaces } from './places.ts';

/** A backup that is unpacked. */
export interface UnpackedBackup {
  /** It has the layout of a state root. */
  readonly root: string;
  /** Set if only these paths are restored. */
  readonly paths?: readonly string[];
}

const intentSchema = z.object({
  id: z.string(),
  writes: z.array(
    z.object({ name: z.string(), live: z.string(), parts: z.array(z.string()).readonly(), mayDelete: z.boolean() }),
  ),
  warnings: z.array(z.string()),
});
type Intent = z.infer<typeof intentSchema>;
/** `obstacle` says why the place cannot be written, as the end of a sentence that begins with "it". */
type PlaceQuestion = Question & { readonly name: string; readonly obstacle?: string | undefined };
type Judgement = Omit<Intent, 'id'> & { readonly questions: PlaceQuestion[] };

const unwritable = (name: string, obstacle: string | undefined): PlaceQuestion => ({
  name,
  obstacle,
  consent: consentTo('no-restore', name),
  danger: `The backup holds ${name}, which cannot be restored: it ${obstacle}.`,
});

const intentFile = ({ root }: StateContract): string => join(root, `${OWN_FILES}outside-restore.json`);
const entryIn = (root: string, name: string): string => join(root, OUTSIDE_AREA, entryOfPlace(name));

/** Removes `OUTSIDE` from the live data. It loses its name first, because a retry would write what is left of it. */
async function clear({ root }: StateContract): Promise<void> {
  const [area, discarded] = [join(root, OUTSIDE_AREA), join(root, `${OWN_FILES}outside-discarded`)];
  await removeTree(discarded);
  if (!isThere(area)) return;
  await rename(area, discarded);
  await syncToDisk(join(root, PROJECT_STORE.path));
  await removeTree(discarded);
}

function ask(questions: Judgement['questions']): Outcome<never> {
  const without = acceptFlags(questions.map(({ name }) => consentTo('no-restore', name)));
  const otherwise = questions.some(({ obstacle }) => obstacle === undefined)
    ? `To add only what is missing, use --path with --missing. To restore all else, add ${without}.`
    : 'Otherwise remove the cause, and run the restore again.';
  const plain = questions.map(({ consent, danger }) => ({ consent, danger }));
  return refused(asking('backup-not-accepted', plain, { otherwise }));
}

/** Only a project's data has `OUTSIDE`. A recipe may have a store of that name. */
const isOfProject = ({ plan }: RestoreRequest): boolean => traitsOf(plan.state).hasPlainCopy;

export class OutsideRestorer {
  readonly #scratch: Scratch;

  constructor(scratch: Scratch) {
    this.#scratch = scratch;
  }

  /** Asks while the service still runs. */
  async check(request: RestoreRequest, unpacked: UnpackedBackup, signal: AbortSignal): Promise<Outcome<unknown>> {
    if (!isOfProject(request)) return ok(null);
    const judged = await this.#judge(request, unpacked, signal);
    return judged.ok && judged.value.questions.length > 0 ? ask(judged.value.questions) : judged;
  }

  /**
   * Call it when the service has stopped, just before the data is swapped. It compares again, copies what will be
   * overwritten into the old data, and records what `finish` has to write. It changes no place.
   */
  async prepare(request: ReplaceRequest, unpacked: UnpackedBackup, signal: AbortSignal): Promise<Outcome<unknown>> {
    if (!isOfProject(request)) return ok(null);
    const [{ id, plan, file, accept = [] }, state] = [request, stateOf(request.plan)];
    await clear(state);
    const judged = await this.#judge(request, unpacked, signal);
    if (!judged.ok) return judged;
    // An undo never waits for consent, so it leaves such a place as it is.
    const mayAsk = request.replaced?.afterFailure !== true;
    if (judged.value.questions.length > 0 && mayAsk) return ask(judged.value.questions);

    const overwritten = judged.value.writes.filter(({ mayDelete }) => mayDelete);
    for (const { name, live, parts } of overwritten) {
      const orders = { kind: 'keep-place', live, copy: entryIn(state.root, name), parts } as const;
      const kept = await runArchiver(orders, this.#scratch.contextOf(id, signal));
      if (kept.ok) continue;
      await clear(state);
      if (!accept.includes(consentTo('no-undo'))) return kept;
      break;
    }
    // Those copies may have taken the room that a place needs.
    const checked = overwritten.length > 0 ? await this.#withoutUnwritable(id, unpacked, judged.value, signal) : judged;
    if (!checked.ok || (checked.value.questions.length > 0 && mayAsk)) {
      await clear(state);
      return checked.ok ? ask(checked.value.questions) : checked;
    }

    const { writes, warnings, questions } = checked.value;
    for (const { name, obstacle } of questions) {
      const [because, command] = [
        obstacle ? `, because it ${obstacle}` : '',
        `idunn restore ${plan.target} --from ${file}`,
      ];
      warnings.push(
        `${name} stays as the failed version left it${because}. To bring back all data as it was, run ${command}`,
      );
    }
    if (writes.length + warnings.length === 0) return ok(await removeTree(intentFile(state)));
    const written = await replaceFile(intentFile(state), JSON.stringify({ id, writes, warnings } satisfies Intent));
    if (written.kind === 'durable') return ok(null);
    return refused(refusal('restore-failed', `The restore cannot be recorded in ${state.root}: ${written.because}.`));
  }

  /** Call it with the outcome of the swap. It writes the places, and is safe to repeat. */
  async finish(request: ReplaceRequest, swapped: Outcome<Replaced>, signal: AbortSignal): Promise<Outcome<Replaced>> {
    if (!isOfProject(request)) return swapped;
    const [{ id }, state] = [request, stateOf(request.plan)];
    if (!swapped.ok) {
      if (swapped.refusal.code !== 'restore-unfinished' && !isRestoredBy(state, id)) await clear(state);
      return swapped;
    }
    const text = await readIfThere(intentFile(state));
    const stored = text === null ? undefined : intentSchema.parse(JSON.parse(text));
    const { writes = [], warnings = [] } = stored?.id === id ? stored : {};
    for (const { name, ...write } of isThere(join(state.root, OUTSIDE_AREA)) ? writes : []) {
      const orders = { kind: 'write-place', ...write, copy: entryIn(state.root, name) } as const;
      const written = await runArchiver(orders, this.#scratch.contextOf(id, signal));
      if (!written.ok) return refused({ ...written.refusal, code: 'restore-unfinished' });
    }
    await clear(state);
    if (warnings.length === 0) return swapped;
    return ok({ ...swapped.value, warnings: [...(swapped.value.warnings ?? []), ...warnings] });
  }

  async #judge(
    request: RestoreRequest,
    { root, paths }: UnpackedBackup,
    signal: AbortSignal,
  ): Promise<Outcome<Judgement>> {
    const { id, plan, accept = [] } = request;
    const places = readPlaces(stateOf(plan)) ?? [];
    const saved = (await namesIn(join(root, OUTSIDE_AREA))).map(placeOfEntry);
    const lacking = paths === undefined ? places.filter(({ name }) => !saved.includes(name)) : [];
    const warnings = lacking.map(({ name }) => `${name} was not restored, and stays as it is.`);
    const judgement: Judgement = { writes: [], warnings, questions: [] };

    for (const name of saved) {
      const place = places.find((one) => one.name === name);
      const [overwrite, noRestore] = [consentTo('overwrite', name), consentTo('no-restore', name)];
      if (place === undefined || place.isExcluded || accept.includes(noRestore)) {
        const because = place === undefined ? `, because ${plan.target} no longer writes there` : '';
        warnings.push(`${name} was not restored${because}. For a copy of it, add --path ${name} --beside.`);
      } else if (place.source === null) {
        judgement.questions.push(unwritable(name, place.leftOut));
      } else {
        const write = { live: place.source, parts: paths?.flatMap((path) => inPlace(path)?.rest ?? []) ?? [''] };
        const mayDelete = accept.includes(overwrite);
        const orders = { kind: 'compare-place', ...write, copy: entryIn(root, name) } as const;
        const changed = mayDelete ? ok([]) : await runArchiver(orders, this.#scratch.contextOf(id, signal));
        if (!changed.ok) return changed;
        const danger =
          `${name} has changed since the backup, and does not belong to Idunn. ` +
          `The restore would overwrite or delete files there, such as ${changed.value.join(', ')}.`;
        if (changed.value.length > 0) judgement.questions.push({ name, consent: overwrite, danger });
        else judgement.writes.push({ name, ...write, mayDelete });
      }
    }
    return this.#withoutUnwritable(id, { root }, judgement, signal);
  }

  /** Turns each write that would fail into a question. After the swap, such a failure would keep the site down. */
  async #withoutUnwritable(
    id: string,
    { root }: UnpackedBackup,
    { writes, warnings, questions }: Judgement,
    signal: AbortSignal,
  ): Promise<Outcome<Judgement>> {
    const places = writes.map(({ name, live, parts }) => ({ live, parts, copy: entryIn(root, name) }));
    const found =
      places.length === 0
        ? ok([])
        : await runArchiver({ kind: 'check-places', places }, this.#scratch.contextOf(id, signal));
    if (!found.ok) return found;
    const more = writes.flatMap(({ name }, at) => (found.value[at] ? unwritable(name, found.value[at]) : []));
    return ok({ writes: writes.filter((_, at) => !found.value[at]), warnings, questions: [...questions, ...more] });
  }
}
