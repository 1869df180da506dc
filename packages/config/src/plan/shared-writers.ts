// Checks `shared_writers`, the setting that lets two builds write to the same SQLite and file stores at once.

import { canonicalJson, SERVERS } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import { placesOfBinding, placesOfPlan } from '../combinations/places.ts';
import { runtimeHas } from '../combinations/runtimes.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Plan } from '../model/plan.ts';
import type { Recipe } from '../recipe/schema.ts';
import { isServerKind, serverStoreOf, traitsOf } from '../traits.ts';

const FIELD = ['state', 'shared_writers'] as const;

/** Whether two builds may write to the stores in the state root. */
export const sharesWriters = ({ state, rollout }: Binding): boolean =>
  state?.shared_writers === true && rollout.strategy !== 'stop-then-start';

/** `recipe` is omitted for a service that has files and no recipe. */
export function checkSharedWriters({ binding, document }: BindingDocument, recipe?: Recipe): ConfigFault[] {
  if (binding.state?.shared_writers !== true || (recipe !== undefined && recipe.state === undefined)) return [];
  // A region copies all volumes of such a runtime at one instant, so it does not matter how many containers write.
  const isCopiedWhole = runtimeHas(binding.workload, 'scales-process-types');
  const places = placesOfBinding(binding).filter((place) => place !== 'region' || !isCopiedWhole);
  const cell = refusedCell('shared-writers', places);
  const where = 'state.shared_writers needs a service that stays on one Linux machine';
  if (cell !== null) return cellFaults(cell, document, FIELD, 'feature-not-yet-supported', where);
  const why = whyNotShared(recipe ?? {}, binding);
  return why === null ? [] : [faultAt(document, FIELD, 'invalid-value', `state.shared_writers ${why}`)];
}

function whyNotShared({ state: asked, health }: Partial<Recipe>, { state, workload, source }: Binding): string | null {
  if (source.server) return 'would let two database servers write the same files: take it out';
  if (asked?.store.every(({ kind }) => isServerKind(kind))) {
    return 'needs a SQLite or file store in the recipe: for a database server alone, write overlap = true instead';
  }
  if (health?.kind === 'idunn') return 'is for an unmodified program, and this one uses the SDK: take it out';
  if (workload.alternate_user !== undefined)
    return 'needs one user for both versions: take workload.alternate_user out';
  const server = serverStoreOf(state)?.kind;
  if (server && !SERVERS[server].canOverlap)
    return `cannot let two versions use a ${SERVERS[server].title} store: take it out`;
  if (server && state?.overlap === false) return 'contradicts overlap = false: take one of them out';
  return state?.transition === 'fresh-root' ? 'cannot set the state aside: use transition = "migrate"' : null;
}

/** Whether `shared_writers` is all that the service lacks for replicas and canaries. */
export function lacksSharedWriters(plan: Plan): boolean {
  const { isFencedByLogin, sharesFiles } = traitsOf(plan.state);
  const hasSqlite = plan.state?.stores.some(({ kind }) => kind === 'sqlite');
  return isFencedByLogin && !sharesFiles && !hasSqlite && writersOfFiles(plan)?.canShare === true;
}

/**
 * Tells `status` whether two builds share the stores in the state root, and whether they could. Returns `null` if the
 * setting does not apply, as for a program without a rehearsal.
 */
export function writersOfFiles(plan: Plan): { readonly sharedWriters: boolean; readonly canShare: boolean } | null {
  const { state, rehearsal, rollout, transition, launch } = plan;
  if (state === null || state.stores.length === 0 || rehearsal === null) return null;
  // With `keepsUnchanged`, each rehearsal decides that anew.
  if (traitsOf(state).keepsUnchanged) return null;
  const server = serverStoreOf(state)?.kind;
  const isRuledOut =
    rollout.strategy === 'stop-then-start' ||
    transition?.kind === 'fresh-root' ||
    (server && !SERVERS[server].canOverlap);
  const canShare =
    !isRuledOut && launch.endpoint !== null && refusedCell('shared-writers', placesOfPlan(plan)) === null;
  return { sharedWriters: traitsOf(state).sharesFiles, canShare };
}

/** Whether two plans are equal but for what `overlap` or `shared_writers` changes. */
export const differsOnlyInOverlap = (plan: Plan, other: Plan): boolean =>
  withoutOverlap(plan) === withoutOverlap(other);

/** The plan as comparable text. It leaves out the users too, because sharing files requires a single user. */
const withoutOverlap = (plan: Plan): string =>
  canonicalJson({
    ...plan,
    source: { ...plan.source, selection: null },
    launch: { ...plan.launch, identity: null },
    state: [plan.state?.root ?? null, plan.state?.stateId ?? null],
    bindingDigest: null,
    filesFrom: null,
  });
