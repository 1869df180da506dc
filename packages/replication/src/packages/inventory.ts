import type { AnyPlan } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { filesOf, keepText, readText } from './files.ts';

/** A package that this machine stored or installed. */
export interface HeldPackage {
  readonly package: Digest;
  /** This machine's own plan for the package. */
  readonly plan: AnyPlan;
  /**
   * The releases sealed from it on this machine, starting with the one for `plan`. There are several after an
   * interpreter was replaced.
   */
  readonly releases: readonly Digest[];
  /** False from the intent to install until binding and release are in place. */
  readonly isWhole: boolean;
}

export interface Inventory {
  readonly schema: 'idunn.package-inventory/v1';
  /** Most recently used first. */
  readonly held: readonly HeldPackage[];
  /**
   * Digests of the binding files that were packaged here or arrived in a package. Any other binding was written by an
   * operator.
   */
  readonly bindings: readonly Digest[];
}

/** Number of most recently used packages to keep: the running one and its successor. */
export const PACKAGES_KEPT = 2;
const BINDINGS_KEPT = 64;

export async function readInventory(state: string, service: string): Promise<Inventory> {
  const text = await readText(filesOf(state, service).inventory);
  return text === null ? { schema: 'idunn.package-inventory/v1', held: [], bindings: [] } : JSON.parse(text);
}

export async function changeInventory(
  state: string,
  service: string,
  change: (inventory: Inventory) => Inventory,
): Promise<void> {
  await keepText(filesOf(state, service).inventory, JSON.stringify(change(await readInventory(state, service))));
}

export const withFirst = (inventory: Inventory, first: HeldPackage): Inventory => ({
  ...inventory,
  held: [first, ...inventory.held.filter((one) => one.package !== first.package)],
});

export const withSecond = (inventory: Inventory, second: HeldPackage): Inventory => ({
  ...inventory,
  held: inventory.held.filter((one) => one.package !== second.package).toSpliced(1, 0, second),
});

export const withBinding = (inventory: Inventory, binding: Digest): Inventory => ({
  ...inventory,
  bindings: [...new Set([binding, ...inventory.bindings])].slice(0, BINDINGS_KEPT),
});
