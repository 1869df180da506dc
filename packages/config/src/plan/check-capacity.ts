import type { BindingDocument } from '../binding/parse.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import type { HostFacts } from './host-facts.ts';

/** Checks the recipe's minimum capacity against the machine's current resources. Nothing is reserved. */
export function checkCapacity(
  { recipe: { capacity }, document }: RecipeDocument,
  bound: BindingDocument,
  { cpuMillis, disk }: HostFacts,
): readonly ConfigFault[] {
  const short = (measure: 'cpu_millis' | 'disk_bytes', has: number | undefined, instead: string): ConfigFault[] => {
    const least = capacity[measure];
    // I10: a resource that could not be measured counts as insufficient.
    if (least === undefined || least <= (has ?? 0)) return [];
    const message = `capacity.${measure}: the recipe needs ${least}, ${instead}`;
    return [faultAt(document, ['capacity', measure], 'capacity-short', message, bound.document.place(['node']))];
  };
  const free = disk?.freeBytes.kind === 'seen' ? disk.freeBytes.value : undefined;
  const room = free === undefined ? 'and the free space could not be read' : `${disk?.path} has ${free} free`;
  return [...short('cpu_millis', cpuMillis, `this machine has ${cpuMillis}`), ...short('disk_bytes', free, room)];
}
