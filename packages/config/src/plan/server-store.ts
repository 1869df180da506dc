// Checks and compiles a store that lies in a database server.

import { SERVER_STORE_KINDS, SERVERS } from '@idunn/kernel';
import { type BoundVariable, givenVariables, slotsOfVariable } from '../binding/environment.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import { placesOfBinding } from '../combinations/places.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Path } from '../document/path.ts';
import { isLoginSlot } from '../model/login.ts';
import type { PostgresStore, StateContract } from '../model/plan.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import type { Recipe } from '../recipe/schema.ts';
import { isServerKind, type ServerKind, serverStoreOf } from '../traits.ts';
import { sourceOf } from './secrets.ts';
import { sharesWriters } from './shared-writers.ts';

/** The longest state id. A database role's name has at most 63 bytes, and also holds an activation and an epoch. */
const STATE_ID_LIMIT = 30;

/** The fields of a binding's state that need one kind of store. */
const NEEDS_KIND = SERVER_STORE_KINDS.flatMap((kind) => {
  const fields: readonly (ServerKind | 'overlap')[] = kind === 'postgres' ? [kind, 'overlap'] : [kind];
  return fields.map((field) => [field, kind] as const);
});

export const carriesLogin = (value: BoundVariable): boolean => slotsOfVariable(value).some(isLoginSlot);

/** The variables of the service that carry its login. */
function loginVariableTexts({ service }: Recipe, binding: Binding): [name: string, text: string][] {
  const { environment } = binding;
  return givenVariables(service?.required_environment ?? [], binding).flatMap((name): [string, string][] => {
    const value = Object.hasOwn(environment, name) ? environment[name] : undefined;
    if (value === undefined || !carriesLogin(value)) return [];
    return [[name, typeof value === 'string' ? value : `{${slotsOfVariable(value).join()}}`]];
  });
}

/** The recipe's store in a server and the binding's server must both be there, or neither (I11). */
export function checkServerStore(
  recipeDocument: RecipeDocument,
  { binding, document }: BindingDocument,
): ConfigFault[] {
  const { recipe } = recipeDocument;
  const { state } = binding;
  const failoverFaults = checkSilentFailover(recipe, { binding, document });
  if (recipe.state === undefined || state === undefined || failoverFaults.length > 0) return failoverFaults;

  const index = recipe.state.store.findIndex(({ kind }) => isServerKind(kind));
  const store = recipe.state.store[index];
  const at = ['state', 'store', index];
  const notAdmitted = (message: string, grant: Path): ConfigFault =>
    faultAt(recipeDocument.document, at, 'not-admitted', message, document.place(grant));
  const invalid = (path: Path, message: string): ConfigFault => faultAt(document, path, 'invalid-value', message);
  const faults = checkUnusedServerSettings({ binding, document }, store?.kind);

  if (store === undefined || !isServerKind(store.kind)) return faults;
  const { kind } = store;
  const storeLabel = `a ${SERVERS[kind].title} store`;
  if (state[kind] === undefined) {
    return [notAdmitted(`${storeLabel} needs ${kind} = { secret = "${kind}" } in [state] of the binding`, ['state'])];
  }

  // A cluster refuses the field by itself.
  const isAdded = binding.secret[state[kind].secret]?.server !== undefined;
  // An added server moves with the service, so a region needs no fence in it.
  const cell = refusedCell(
    kind,
    placesOfBinding(binding).filter((place) => place !== 'region' || !isAdded),
  );
  const placeText = cell?.place === 'region' ? 'on a server outside its region' : 'with replicas';
  const unsupportedText = `${storeLabel} ${placeText}: not yet supported`;
  faults.push(...cellFaults(cell, document, ['state', kind], 'feature-not-yet-supported', unsupportedText));

  if ((state.id ?? binding.target).length > STATE_ID_LIMIT) {
    const message = `state.id names the database, and has at most ${STATE_ID_LIMIT} characters: set a shorter one`;
    faults.push(invalid(['state', 'id'], message));
  }
  if (state.transition === 'fresh-root') {
    faults.push(invalid(['state', 'transition'], `${storeLabel} has no root to set aside: use "migrate"`));
  }

  const variables = loginVariableTexts(recipe, binding);
  if (variables.length === 0) {
    const message =
      `the program gets no login: write DATABASE_URL = "{state-url:${store.id}}" in [environment] of the binding, ` +
      'and list DATABASE_URL in service.required_environment. To keep a database of your own, write ' +
      `own_database = true in place of ${kind} in [state]`;
    faults.push(notAdmitted(message, ['environment']));
  }
  for (const [name, text] of variables) {
    const otherSlot = slotsOfVariable(text).find((slot) => !isLoginSlot(slot));
    if (otherSlot !== undefined)
      faults.push(invalid(['environment', name], `${name} mixes a login with slot "${otherSlot}"`));
  }
  return faults;
}

/** Refuses the settings of `[state]` that are for another store than the one of `storeKind`. */
export const checkUnusedServerSettings = (
  { binding, document }: Pick<BindingDocument, 'binding' | 'document'>,
  storeKind?: string,
): ConfigFault[] =>
  NEEDS_KIND.flatMap(([field, kind]) => {
    const message = `state.${field} needs a [[state.store]] with kind = "${kind}" in the recipe`;
    const isUnused = binding.state?.[field] && storeKind !== kind;
    return isUnused ? [faultAt(document, ['state', field], 'not-requested', message)] : [];
  });

/** Only PostgreSQL can lock out a machine that may still run. Nothing would stop its writes to another store (R2). */
function checkSilentFailover({ state }: Recipe, bound: Pick<BindingDocument, 'binding' | 'document'>): ConfigFault[] {
  const isFenced = state === undefined || (state.store.length === 1 && state.store[0]?.kind === 'postgres');
  return isFenced ? [] : refuseSilentFailover(bound, 'needs a recipe without stores, or with only one in PostgreSQL');
}

/** The fault of `failover_without_confirmation`, if the binding has it. `why` follows the setting's name. */
export function refuseSilentFailover(
  { binding, document }: Pick<BindingDocument, 'binding' | 'document'>,
  why: string,
): ConfigFault[] {
  if (binding.region?.failover_without_confirmation !== true) return [];
  const message = `region.failover_without_confirmation ${why}: take it out`;
  return [faultAt(document, ['region', 'failover_without_confirmation'], 'invalid-value', message)];
}

/** Compiles the store in a database server. Without one it adds no field, so that other plans keep their digests. */
export function compileServerStore(recipe: Recipe, binding: Binding): Pick<StateContract, ServerKind> {
  const stores = recipe.state?.store ?? [];
  const store = stores.find(({ kind }) => isServerKind(kind));
  const { state, rollout } = binding;
  const server = serverStoreOf(state);
  if (store === undefined || state === undefined || server === undefined) return {};
  const [{ kind, secret }, pooler] = [server, state.postgres?.pooler];

  // `overlap` alone never lets two builds write files or SQLite (I1).
  const isAlone = stores.length === 1 && rollout.strategy !== 'stop-then-start';
  const overlap = (state.overlap === true && isAlone) || sharesWriters(binding);
  return {
    [kind]: {
      id: store.id,
      secret: sourceOf(binding, secret),
      ...(pooler !== undefined && { pooler }),
      variables: Object.fromEntries(loginVariableTexts(recipe, binding)),
      ...(overlap && { overlap }),
      ...(binding.region && { inRegion: true }),
      ...(state.backup_on_deploy === true && { backupOnDeploy: true }),
    },
  };
}

/** The state as far as the binding alone defines it. That is enough to check its server, and for nothing else. */
export function boundServerState(binding: Binding): StateContract | null {
  const { state, target } = binding;
  const server = serverStoreOf(state);
  if (state === undefined || server === undefined) return null;
  const [{ kind, secret }, pooler] = [server, state.postgres?.pooler];
  const store = {
    id: 'db',
    secret: sourceOf(binding, secret),
    ...(pooler !== undefined && { pooler }),
    ...(binding.region && { inRegion: true }),
    variables: {},
  };
  const placeholders = { schema: target, accepts: [], stores: [], lease: 'file', fence: 'sessions-ended' } as const;
  return { ...placeholders, stateId: state.id ?? target, root: state.root, [kind]: store };
}

export function boundPostgres(binding: Binding): (StateContract & { readonly postgres: PostgresStore }) | null {
  const state = boundServerState(binding);
  return state?.postgres === undefined ? null : { ...state, postgres: state.postgres };
}

/** Refuses to give a program Idunn's own login. It opens any role, so the program could never be locked out (P1). */
export function checkServerSecret(
  { binding, document }: BindingDocument,
  exposedSecrets: readonly string[],
): ConfigFault[] {
  const server = serverStoreOf(binding.state);
  if (server === undefined) return [];

  // A server of the fleet has one password, which another secret or a link can name too.
  const [{ kind, secret }, serverService] = [server, binding.secret[server.secret]?.server];
  const slots = Object.values(binding.environment).flatMap(slotsOfVariable);
  const name =
    exposedSecrets.find(
      (exposed) => exposed === secret || (serverService && binding.secret[exposed]?.server === serverService),
    ) ??
    Object.entries(binding.link ?? {})
      .flatMap(([link, { service }]) => (service === serverService ? `dependency-secret:${link}` : []))
      .find((slot) => slots.includes(slot));
  if (name === undefined) return [];
  const message = `the secret "${name}" is Idunn's own login, and no program may get it: use "{state-url:ID}" instead`;
  return [faultAt(document, ['state', kind], 'invalid-value', message)];
}
