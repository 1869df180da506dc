import { type ChangedRows, type Outcome, ok, refusal, refused, whyUnscrubbed } from '@idunn/kernel';
import type { Auditing } from '../audit/record.ts';
import { type Clearance, requireSlot } from '../guard/clearance.ts';
import type { Slot } from '../ladder/model.ts';
import { guardedChange } from '../operations/guarded.ts';
import type { AppData, Quiesced } from './app-data.ts';
import { neutralisingLoadOf } from './neutralising-load.ts';
import { type Part, requireComplete } from './report.ts';

export interface LoadRequest {
  readonly data: AppData;
  readonly clearance: Clearance;
  readonly slot: Slot;
  /** The unsealed bundle. */
  readonly staging: string;
  readonly auditing: Auditing;
  /**
   * Called after the slot is quiesced and before anything is replaced. Checks that no more would be lost than was
   * agreed.
   */
  readonly agreed?: () => Promise<Outcome<void>>;
  /** The consents `unscrubbed:WHAT` for the statements that may change no row. `all` suits the slot's own bundle. */
  readonly accept?: readonly string[] | 'all' | undefined;
}

export interface Loaded {
  readonly parts: readonly Part[];
  /** What was removed from the copy so that it has no outside effects. */
  readonly neutralised: readonly string[];
  /** The rows that each statement has changed. Only this package's databases count them. */
  readonly changedRows?: readonly ChangedRows[];
}

/**
 * Replaces a slot's data: quiesce, load, neutralise, resume. After a failed load, the slot restarts with its old data.
 */
export async function loadInto(request: LoadRequest): Promise<Outcome<Loaded>> {
  const { data, clearance, slot } = request;
  const step = <T>(what: string, change: () => Promise<Outcome<T>>): Promise<Outcome<T>> =>
    guardedChange(request.auditing, requireSlot(clearance, slot), `${what} the data of`, slot.namespace, change);

  const stopped = await step('quiesce', () => data.quiesce(clearance, slot));
  if (!stopped.ok) return stopped;
  const token = stopped.value;
  const outcome = await loadAndNeutralise(request, token, step);

  // This package's kinds of data neutralise the copy before it replaces anything. With any other kind, the copy is
  // already in place when neutralising fails. The slot then stays stopped, because it would send the queued mail.
  const holdsRealData = !outcome.ok && outcome.refusal.code === 'copy-not-neutralised' && !neutralisingLoadOf(data);
  if (holdsRealData) return outcome;
  const resumed = await step('resume', () => data.resume(clearance, slot, token));
  return outcome.ok && !resumed.ok ? resumed : outcome;
}

type Step = <T>(what: string, change: () => Promise<Outcome<T>>) => Promise<Outcome<T>>;

async function loadAndNeutralise(
  { data, clearance, slot, staging, agreed, accept }: LoadRequest,
  token: Quiesced,
  step: Step,
): Promise<Outcome<Loaded>> {
  const agreement = await agreed?.();
  if (agreement?.ok === false) return agreement;

  const loadNeutralised = neutralisingLoadOf(data, async (changed) => {
    const unscrubbed = accept === 'all' ? null : whyUnscrubbed(changed, { accept });
    return unscrubbed === null ? ok(null) : refused(unscrubbed);
  });
  if (loadNeutralised !== undefined) {
    const loadedAndNeutralised = await step('load', () =>
      step('neutralise', () => loadNeutralised(clearance, slot, staging, token)),
    );
    return loadedAndNeutralised.ok ? refuseIncomplete(loadedAndNeutralised.value) : loadedAndNeutralised;
  }

  const loaded = await step('load', () => data.load(clearance, slot, staging, token));
  if (!loaded.ok) return loaded;
  const { parts } = loaded.value;
  const neutralised = await step('neutralise', () => data.neutraliseAfterLoad(clearance, slot, token));
  if (!neutralised.ok) {
    const { code, reason } = neutralised.refusal;
    const detail = { code, reason };
    return refused(
      refusal('copy-not-neutralised', `${slot.name} holds the copy and was not started: ${reason}`, { detail }),
    );
  }
  return refuseIncomplete({ parts, neutralised: neutralised.value });
}

function refuseIncomplete(loaded: Loaded): Outcome<Loaded> {
  const complete = requireComplete(loaded.parts);
  return complete.ok ? ok(loaded) : complete;
}
