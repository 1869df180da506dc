import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { ownsNamespace } from '../ladder/identity.ts';
import type { Slot } from '../ladder/model.ts';
import { type Floorless, floorCommand } from '../registry/floorless.ts';
import { shown, type TargetRef } from '../registry/reference.ts';
import { missingFloor, type SlotRegistry } from '../registry/registry.ts';
import { type GuardKeys, missingKeys } from './keys.ts';

/** Not exported, so that no other file can construct a `Clearance`. */
const KEY = Symbol('guard');
let mint: (slot: Slot) => Clearance;
let slotOf: (value: unknown) => Slot | null;

/**
 * The guard's permission to change one slot. Every operation that changes something takes one, and only the guard can
 * create one. The private field is a brand for the compiler, and is checked again when the clearance is used.
 */
export class Clearance {
  readonly #slot: Slot;

  private constructor(slot: Slot, key: symbol) {
    if (key !== KEY) throw new TypeError('only the guard makes a clearance');
    this.#slot = slot;
    Object.freeze(this);
  }

  get slot(): Slot {
    return this.#slot;
  }

  static {
    mint = (slot) => new Clearance(slot, KEY);
    slotOf = (value) => (typeof value === 'object' && value !== null && #slot in value ? value.#slot : null);
    Object.freeze(this.prototype);
  }
}

/** Returns the slot that a reference means, or why it may not be changed. It creates no clearance. Pure. */
export function judge(registry: SlotRegistry, keys: GuardKeys, ref: TargetRef): Outcome<Slot> {
  const resolution = registry.resolve(ref);
  if (resolution.kind === 'unknown') return refused(unknownTarget(registry, ref));
  const { slot } = resolution;
  const missing = slot.guarded ? missingKeys(keys) : [];
  const floorless = slot.guarded ? missingFloor(registry) : null;
  if (missing.length === 0) return floorless === null ? ok(slot) : refused(noFloor(slot, floorless));
  const { text } = shown(ref);
  const keysMissing = missing.join(' and ');
  const reason = `${text} means the guarded slot ${slot.name}; missing is ${keysMissing}.`;
  const remedy = `If ${slot.name} is really meant, repeat the command with ${keysMissing}.`;
  return refused(refusal('guard-key-missing', reason, { remedy, detail: about(ref, registry.notesOn(slot)) }));
}

/**
 * The refusal for a slot that only the ladder file guards. Anyone who edits that file could remove the guard unnoticed.
 */
function noFloor({ name }: Slot, floorless: Floorless): Refusal {
  const reason = `${name} is guarded by ${floorless.ladder} alone: one edit of that file would take the guard away.`;
  const remedy = `Keep what it guards where that file does not reach: ${floorCommand(floorless)}`;
  return refusal('guard-floor-missing', reason, { remedy });
}

/** The only way to get a clearance. It always goes through `judge`. */
export function clear(registry: SlotRegistry, keys: GuardKeys, ref: TargetRef): Outcome<Clearance> {
  const judged = judge(registry, keys, ref);
  return judged.ok ? ok(mint(judged.value)) : judged;
}

/** The first check in every use of a clearance. It inspects the value, not the type, so a cast cannot forge one. */
export function requireCovers(clearance: Clearance, namespace: string): Outcome<Slot> {
  const slot = slotOf(clearance);
  if (slot === null) {
    return refused(refusal('clearance-not-genuine', `The clearance for ${namespace} was not made by the guard.`));
  }
  if (ownsNamespace(slot, namespace)) return ok(slot);
  const reason = `The clearance is for ${slot.name}, and ${namespace} does not belong to that slot.`;
  return refused(refusal('clearance-elsewhere', reason));
}

/**
 * Like `requireCovers`, for a slot passed to an application. It must be the slot that was cleared, not just have its
 * namespace.
 */
export function requireSlot(clearance: Clearance, { name, namespace }: Slot): Outcome<Slot> {
  const covered = requireCovers(clearance, namespace);
  if (!covered.ok || covered.value.name === name) return covered;
  return refused(refusal('clearance-elsewhere', `The clearance is for ${covered.value.name}, and not for ${name}.`));
}

/** Whether the clearance is genuine and covers the namespace. */
export const covers = (clearance: Clearance, namespace: string): boolean => requireCovers(clearance, namespace).ok;

/**
 * An unknown target is treated as guarded, whatever keys are given. A tool that accepts any text would act on a typo.
 */
export function unknownTarget(registry: SlotRegistry, ref: TargetRef): Refusal {
  const { kind, text } = shown(ref);
  const names = registry.ladder.slots.map(({ name }) => name).join(', ');
  const notes = registry.demotions.map(({ because }) => `The configuration tried to lower the guard: ${because}`);
  return refusal('slot-unknown', `No slot is meant by the ${kind} ${text}; there are ${names}.`, {
    detail: about(ref, notes),
  });
}

const about = (ref: TargetRef, notes: readonly string[]) => ({ target: { ...shown(ref) }, notes });
