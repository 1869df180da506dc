// Drafts the files of an app and of its parts. Each is merged with the existing file before anything is written.
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Answer, answered, declined } from '@idunn/client';
import {
  type AnyProposal,
  type AskedVariable,
  type BindingResources,
  type Doubt,
  type Facts,
  filesOf,
  firstPortOf,
  freePort,
  type ProposedServer,
  quoted,
  shortened,
  tomlOrEmpty,
  valueAt,
} from '@idunn/init';
import { type FleetPlacement, placeInFleet } from '@idunn/install/setup';
import { SERVERS } from '@idunn/kernel';
import type { Environment } from '../edge/environment.ts';
import { chooseUsers } from '../setup/target-users.ts';
import { decidedIn, textAt } from './again.ts';
import { withOwnLines } from './proposed.ts';
import type { WorkTree } from './work-tree.ts';

export interface ProposalPlace extends Pick<WorkTree, 'recipe' | 'recipes' | 'writeRecipe'> {
  /** The program's directory in its work tree. */
  readonly directory: string;
  readonly facts: Facts;
  readonly fleet: FleetPlacement & BindingResources;
  /** The daemon runs as root, so the program gets users of its own. */
  readonly createsUsers: boolean;
  /** What to do about files that differ from the proposal. `show` also refuses. Defaults to `refuse`. */
  readonly again?: 'overwrite' | 'show' | 'refuse';
  /** The names of the options that were given. */
  readonly flags?: readonly string[];
  /** The service is being adopted from a systemd unit, and its data is copied in later. */
  readonly isAdopted?: boolean;
}

export type PartDraft = Extract<Awaited<ReturnType<typeof draftOf>>, { ok: true }>['value'];

/** Where the search for a sibling's port begins. */
const SIBLING_PORT = 8_180;

export const bindingFileOf = (fleet: string, target: string): string => join(fleet, 'bindings', `${target}.toml`);

/** The app's draft, and then one for each part. */
export async function draftsOf(
  environment: Environment,
  app: AnyProposal,
  place: ProposalPlace,
  print: boolean,
): Promise<Answer<readonly [PartDraft, ...PartDraft[]]>> {
  const first = await draftOf(app, place, print);
  if (!first.ok) return first;
  const drafts: [PartDraft, ...PartDraft[]] = [first.value];
  const { directory, push } = place.fleet;
  for (const part of app.kind === 'static' ? [] : (app.parts ?? [])) {
    const file = bindingFileOf(directory, part.target);
    const before = await textAt(file);
    if (!print && before !== null && !before.includes(`part_of = ${quoted(app.target)}`)) {
      const reason = `${file} is another service, and no part of ${app.target}; nothing was written`;
      return declined('init-exists', reason, 'Give the app another name with --target.');
    }

    const isTakenByDraft = (port: number): boolean => drafts.some(({ fleet }) => fleet.port === port);
    let port = (part.kind === 'server' ? firstPortOf(part.wanted) : SIBLING_PORT) - 1;
    do port = await freePort(join(directory, 'bindings'), port + 1);
    while (isTakenByDraft(port));
    const placed = await placeInFleet(environment, { fleet: directory, port }, part.target);
    if (!placed.ok) return placed;

    const { commit = place.facts.commit, ...decided } = decidedIn(before, place.facts.repository);
    const fleet = { ...placed.value, ...(push && { push }), ...decided };
    const draft = await draftOf(part, { ...place, facts: { ...place.facts, commit }, fleet, flags: [] }, print);
    if (!draft.ok) return draft;
    drafts.push(draft.value);
  }
  return answered(drafts);
}

async function draftOf(proposal: AnyProposal | ProposedServer, place: ProposalPlace, print: boolean) {
  const { directory, facts, fleet, createsUsers } = place;
  const { wiring, health, image, stores = [] } = 'stores' in proposal ? proposal : {};
  // A server always keeps files, and a ready-made image may keep some.
  const hasFiles = stores.length > 0 || proposal.kind === 'server' || wiring?.ready !== undefined;
  // An image with its own users has only one range of ids, so it cannot alternate between two users.
  const takesTurns = image?.needsRoot !== true && (health?.kind === 'idunn' || !hasFiles);
  const users =
    proposal.kind === 'static' || !createsUsers
      ? []
      : ((place.isAdopted === true ? undefined : fleet.users) ??
        (await chooseUsers(fleet.directory, proposal.target, takesTurns)));

  const { recipePath, missing, ...files } = filesOf(proposal, facts, { users, ...fleet });
  const bindingFile = bindingFileOf(fleet.directory, proposal.target);
  const oldRecipe = wiring?.recipe === undefined ? place.recipe : (place.recipes?.[wiring.recipe] ?? null);
  const before = await textAt(bindingFile);
  const proposed = { recipe: shortened(files.recipe, oldRecipe), binding: shortened(files.binding) };
  const merged =
    print || place.again === undefined
      ? answered({ ...proposed, doubts: [] })
      : await withOwnLines(proposed, recipePath === null ? null : oldRecipe, bindingFile, place.flags);
  if (!merged.ok) return merged;

  const recipe =
    recipePath === null ? null : { path: join(directory, recipePath), text: merged.value.recipe, before: oldRecipe };
  const binding = { path: bindingFile, text: merged.value.binding, before };
  const hasState = hasFiles || 'postgres' in proposal || wiring?.servers?.some(({ kind }) => SERVERS[kind].store);
  const { doubts } = merged.value;
  return answered({ proposal, wiring, fleet, users, proposed, recipe, binding, missing, doubts, stores, hasState });
}

/** Returns the recipe that the binding of a ready-made image contains as a string, or an empty string. */
function recipeInside(binding: string): string {
  const recipe = valueAt(tomlOrEmpty(binding), ['source', 'fallback', 'recipe']);
  return typeof recipe === 'string' ? recipe : '';
}

/** Whether the merged files have a person's value in this field, in place of the proposal's. */
function isEdited({ proposed, recipe, binding }: PartDraft, path: readonly string[]): boolean {
  const valuesIn = (...texts: string[]): unknown =>
    [...texts, ...texts.map(recipeInside)].map((text) => valueAt(tomlOrEmpty(text), path));
  return !isDeepStrictEqual(valuesIn(proposed.recipe, proposed.binding), valuesIn(recipe?.text ?? '', binding.text));
}

/** Whether a person has answered the doubt by editing the field that it is about. */
export const isSettled = ({ about: { field } = {} }: Doubt, drafts: readonly PartDraft[]): boolean =>
  drafts.some((draft) => draft.proposal.target === field?.target && isEdited(draft, field.path));

/** The values that the merged binding still lacks. */
export function askedOf(draft: PartDraft): readonly AskedVariable[] {
  const asked = 'asked' in draft.proposal ? (draft.proposal.asked ?? []) : [];
  return asked.filter(({ name }) => !isEdited(draft, ['environment', name]));
}
