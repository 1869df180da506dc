import { type JsonObject, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { ladderProblems } from '../ladder/check.ts';
import { LADDER_VERSION, type Ladder, type Slot } from '../ladder/model.ts';
import { fieldName } from '../ladder/parse.ts';
import { SLOT_FIELDS } from '../ladder/shape.ts';
import type { Floorless } from './floorless.ts';
import { type Demotion, merge } from './merge.ts';
import type { TargetRef } from './reference.ts';
import { type Resolution, resolve } from './resolve.ts';

/**
 * What happens when a configuration would unguard a guarded slot. `refuse` does not load it. `report-and-keep-guarded`
 * loads it with the slot guarded, and reports the attempt wherever the slot is used. There is no third option, because
 * a guard that a configuration can override protects nothing.
 */
export type DemotionPolicy = 'refuse' | 'report-and-keep-guarded';

let floorlessOf: (registry: SlotRegistry) => Floorless | null;

/** Every slot, checked and frozen, and what each reference means. Made by `createRegistry` and `loadOver` only. */
export class SlotRegistry {
  readonly #ladder: Ladder;
  readonly #demotions: readonly Demotion[];
  readonly #floorless: Floorless | null;

  /** Throws `TypeError` for slots that fail the ladder's checks, so that a registry cannot bypass them. */
  constructor(ladder: Ladder, demotions: readonly Demotion[], floorless: Floorless | null = null) {
    if (ladderProblems(ladder.slots).length > 0) throw new TypeError('a registry has no ambiguous slots');
    this.#ladder = frozen(structuredClone(ladder));
    this.#demotions = frozen(structuredClone(demotions));
    this.#floorless = frozen(structuredClone(floorless));
    Object.freeze(this);
  }

  get ladder(): Ladder {
    return this.#ladder;
  }

  /** Attempts to lower the guard that were blocked. */
  get demotions(): readonly Demotion[] {
    return this.#demotions;
  }

  resolve(ref: TargetRef): Resolution {
    return resolve(this.#ladder.slots, ref);
  }

  /** Sentences about attempts to lower the guard of this slot; they go into every refusal that touches it. */
  notesOn(slot: Slot): readonly string[] {
    return this.#demotions
      .filter((demotion) => [slot.name, ...(slot.aliases ?? [])].includes(demotion.slot))
      .map(({ because }) => `The configuration tried to lower the guard: ${because}`);
  }

  static {
    floorlessOf = (registry) => registry.#floorless;
  }
}

Object.freeze(SlotRegistry.prototype);

/** The baseline: slots declared in code, at least every guarded one. Checked as a ladder file is. */
export function createRegistry(slots: readonly Slot[], meta: JsonObject = {}): Outcome<SlotRegistry> {
  const read = z.array(declaredSlot).min(1).safeParse(slots);
  if (!read.success) {
    const messages = read.error.issues.map(
      ({ path, message }) => `${fieldName(['slots', ...(path as string[])])}: ${message}`,
    );
    return refused(refusal('invalid-value', `${messages.join('; ')}.`, { detail: { problems: messages } }));
  }
  return registryOf({ apiVersion: LADDER_VERSION, meta, slots: read.data as readonly Slot[] }, []);
}

/** Set if the ladder file alone decides what is guarded. Nothing guarded can then be changed. */
export const missingFloor = (registry: SlotRegistry): Floorless | null => floorlessOf(registry);

/** The registry of a ladder file that has no stored baseline. */
export const withoutFloor = ({ ladder, demotions }: SlotRegistry, floorless: Floorless): SlotRegistry =>
  new SlotRegistry(ladder, demotions, floorless);

/**
 * Merges a configuration over one or more baselines. The result is checked again, so the merge cannot introduce an
 * ambiguity.
 */
export function loadOver(
  baseline: SlotRegistry | readonly SlotRegistry[],
  config: Ladder,
  policy: DemotionPolicy = 'refuse',
): Outcome<SlotRegistry> {
  const checked = createRegistry(config.slots, config.meta);
  if (!checked.ok) return checked;
  const baselines = [baseline].flat();
  let { slots } = checked.value.ladder;
  const demotions: Demotion[] = [];
  for (const { ladder } of baselines) {
    const merged = merge(ladder.slots, slots);
    slots = merged.slots;
    demotions.push(...merged.demotions);
  }
  if (demotions.length > 0 && policy !== 'report-and-keep-guarded') {
    return refused(demotionRefusal(demotions, baselines));
  }
  return registryOf({ ...config, slots }, demotions);
}

const declaredSlot = z.strictObject({ ...SLOT_FIELDS, declaredAt: z.custom<Slot['declaredAt']>().optional() });

function registryOf(ladder: Ladder, demotions: readonly Demotion[]): Outcome<SlotRegistry> {
  const problems = ladderProblems(ladder.slots);
  const [first] = problems;
  if (first === undefined) return ok(new SlotRegistry(ladder, demotions));
  const messages = problems.map(({ path, message }) => `${fieldName(path)}: ${message}`);
  const same = problems.every(({ code }) => code === first.code);
  const detail = { problems: messages, demotions: demotions.map(({ because }) => because) };
  return refused(refusal(same ? first.code : 'configuration-invalid', `${messages.join('; ')}.`, { detail }));
}

function demotionRefusal(demotions: readonly Demotion[], baselines: readonly SlotRegistry[]): Refusal {
  const sentences = demotions.map(({ because }) => because);
  const slots = baselines.flatMap(({ ladder }) => ladder.slots);
  const files = [...new Set(slots.flatMap(({ declaredAt }) => declaredAt?.file ?? []))].join(' and ');
  const keep = 'Keep every guarded slot in the ladder file with guarded: true';
  const remedy = `${keep}; to stop guarding one, change ${files} first.`;
  return refusal('guard-demotion', `The configuration would lower the guard: ${sentences.join(' ')}`, {
    ...(files === '' ? {} : { remedy }),
    detail: { demotions: demotions.map((demotion) => ({ ...demotion })) },
  });
}

/** Freezes a value and all that it holds. */
function frozen<T>(value: T): T {
  if (typeof value === 'object' && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value);
    Object.values(value).forEach(frozen);
  }
  return value;
}
