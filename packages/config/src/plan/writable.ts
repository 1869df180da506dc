import type { BindingDocument } from '../binding/parse.ts';
import { runtimeHas } from '../combinations/runtimes.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName } from '../document/path.ts';
import type { LaunchContract } from '../model/plan.ts';
import { writableAsked } from '../recipe/check-writable.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import type { Recipe } from '../recipe/schema.ts';
import type { HostFacts } from './host-facts.ts';

/** An image's writable paths are in its manager's contract instead. */
export function compileWritable({ service, state }: Recipe): Pick<LaunchContract, 'writable'> {
  if (service === undefined || service.image !== undefined) return {};
  const { artifact, scratch = [] } = service;
  const mounts = (state?.store ?? []).flatMap(({ id, mount }) =>
    mount === undefined ? [] : { path: mount, store: id },
  );
  return scratch.length + mounts.length === 0 ? {} : { writable: { artifact, scratch, mounts } };
}

/** Writable paths need a mount namespace. systemd creates one for a unit, and bubblewrap for any other process. */
export function checkWritableHere(
  { recipe, document }: RecipeDocument,
  bound: BindingDocument,
  { unconfined = null }: HostFacts,
): readonly ConfigFault[] {
  const [first] = writableAsked(recipe);
  if (first === undefined || recipe.service?.image !== undefined) return [];
  const { driver } = bound.binding.workload;
  const name = fieldName(first.at);
  if (unconfined === null || runtimeHas({ driver }, 'mounts')) return [];
  const message = `${name} needs bubblewrap. ${unconfined.reason} ${unconfined.remedy}`;
  return [faultAt(document, first.at, 'writable-paths-unavailable', message.replace(/\.$/, ''))];
}
