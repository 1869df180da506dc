import { type Evidence, type Json, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Clearance } from '../guard/clearance.ts';
import type { Slot } from '../ladder/model.ts';
import type { DumpReport, LoadReport } from './report.ts';
import type { Watermark } from './watermark.ts';

/**
 * An application's proof that one of its slots is quiesced. Loading requires it, so the function signature enforces the
 * order. `quiesced` creates it, and it is valid only for that slot.
 */
export class Quiesced {
  readonly #slot: string;
  /** What the application needs to start the slot again. */
  readonly resumeToken: Json;

  constructor(slot: string, resumeToken: Json) {
    this.#slot = slot;
    this.resumeToken = resumeToken;
    Object.freeze(this);
  }

  isFor(slot: Slot): boolean {
    return this.#slot === slot.name;
  }
}

/** Declares that the slot is quiesced. Only an application's own `quiesce` can know that. */
export const quiesced = (slot: Slot, resumeToken: Json): Quiesced => new Quiesced(slot.name, resumeToken);

export function requireQuiesced(token: Quiesced, slot: Slot): Outcome<void> {
  if (token.isFor(slot)) return ok(undefined);
  return refused(refusal('slot-not-quiesced', `What was given does not say that ${slot.name} stands still.`));
}

/**
 * The interface between the ladder and an application. It hides everything that only the application knows: which parts
 * its data has, how it is stopped, and what a copy must not send out. Every method that changes a slot takes the
 * guard's clearance.
 */
export interface AppData {
  /** A short description of the data, which is written into every bundle. */
  describe(): string;
  /** Quiesces the slot: nothing writes until `resume`. */
  quiesce(clearance: Clearance, slot: Slot): Promise<Outcome<Quiesced>>;
  /** Starts the slot again. It is called explicitly after every load, even a failed one, and never by disposal. */
  resume(clearance: Clearance, slot: Slot, token: Quiesced): Promise<Outcome<void>>;
  /** Puts a consistent copy of the slot's data into an empty directory, and declares every part of it. */
  dump(slot: Slot, staging: string): Promise<Outcome<DumpReport>>;
  /** Replaces the slot's data by what is in the directory: all of it, or none. */
  load(clearance: Clearance, slot: Slot, staging: string, token: Quiesced): Promise<Outcome<LoadReport>>;
  /**
   * The watermark of the slot's data. `unknown` if it cannot be determined, and `absent` if the slot was seen to hold
   * no data.
   */
  watermark(slot: Slot): Promise<Evidence<Watermark>>;
  /**
   * Removes anything with outside effects from a loaded copy, such as queued mail. Returns one line for each thing
   * done. An empty list means that there was nothing to remove.
   */
  neutraliseAfterLoad(clearance: Clearance, slot: Slot, token: Quiesced): Promise<Outcome<readonly string[]>>;
}
