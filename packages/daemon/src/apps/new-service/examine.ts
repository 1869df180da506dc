// Turns the facts about a repository into a proposed recipe and binding, and lists what the user must still give.

import { posix } from 'node:path';
import { type Answer, answered, type DeepReadonly, type ServiceDraft, type ServiceWishes } from '@idunn/client';
import { parseRecipe } from '@idunn/config';
import { multiLine } from '@idunn/config/toml';
import {
  type AnyProposal,
  type AskedVariable,
  DAILY_BACKUPS,
  type Doubt,
  declaredServers,
  type Facts,
  filesOf,
  namesServer,
  type Proposal,
  proposeAlone,
  RECIPE,
  shortened,
  stateRootOf,
  uniqueUser,
  withoutMigrations,
  withTools,
} from '@idunn/init';
import { proposalOf } from './from-recipe.ts';
import { onPage } from './remedies.ts';
import { tasksOf } from './tasks.ts';
import { withVariables } from './variables.ts';

export interface Examination {
  readonly wishes: ServiceWishes;
  readonly facts: Facts;
  /** The commit's own recipe. */
  readonly committed: string | null;
  readonly fleet: string;
  /** Where the services' data goes: the fleet's directory, unless their users cannot reach that. */
  readonly data: string;
  readonly port: number;
  readonly access: readonly string[];
  readonly user: { readonly name: string; readonly uid: number };
}

export interface Examined
  extends DeepReadonly<
    Pick<ServiceDraft, 'target' | 'recipe' | 'guesses' | 'doubts' | 'grants' | 'asked' | 'servers'>
  > {
  readonly binding: string;
  /** The recipe and binding without the fields that name system users, which do not exist yet. */
  readonly checked: { readonly recipe: string; readonly binding: string };
  readonly missing: readonly string[];
  readonly users: readonly string[];
  /** The state's directory and those that the program expects in it; none without state. */
  readonly directories: readonly string[];
}

export interface ReadSource
  extends Omit<Examined, 'checked'>,
    DeepReadonly<Pick<ServiceDraft, 'ref' | 'commit' | 'faults' | 'asProject'>> {
  /** The values to store, by name. They are no part of the draft (F30). */
  readonly secrets: Readonly<Record<string, string>>;
  /** A piece of the binding's text that names the source. An earlier binding that contains it has the same source. */
  readonly sourceLine: string;
}

/**
 * Proposes the files without side effects. The binding is the template of `idunn init`, filled with validated fields
 * and with the programs that were found.
 */
export function examine(examination: Examination): Answer<Examined> {
  const { wishes, facts, committed, fleet, port, access, user } = examination;
  const path = posix.join(facts.prefix, RECIPE);
  const proposed = proposalFor(examination, path);
  if (!proposed.ok) return { ok: false, refusal: { ...proposed.refusal, remedy: onPage(proposed.refusal.remedy) } };

  const proposal = proposed.value;
  const { target } = proposal;
  const service = proposal.kind === 'static' ? null : proposal;
  const { stores = [], postgres } = service ?? {};
  const serviceUser = uniqueUser(fleet, target);
  const overlaps = service?.health.kind === 'idunn' || stores.length === 0;
  const users = service === null || user.uid !== 0 ? [] : [serviceUser, ...(overlaps ? [`${serviceUser}-2`] : [])];

  const stateRoot = stateRootOf(examination.data, target);
  const { binding: text, missing, ...files } = filesOf(proposal, facts, { stateRoot, port, users, access });
  const recipe = committed ?? shortened(files.recipe);
  // Leave out the values that the form asks for, so that they do not count as mistakes in the files.
  const filesToCheck = filesOf(service === null ? proposal : { ...service, asked: [] }, facts, {
    stateRoot,
    port,
    access,
  });
  const recipeToCheck = committed ?? filesToCheck.recipe;

  const tasks = service === null ? [] : [...service.processes, service.releaseCommand ?? []].flat();
  const interpreters = [service?.service, ...tasks.map(({ program }) => program)].flatMap(
    (program) => program?.interpreter ?? [],
  );
  const programs = [...proposal.steps.map(({ argv }) => argv[0]), ...interpreters];
  const keptData = [
    ...(postgres ? ['a PostgreSQL database'] : []),
    ...stores.map((store) => posix.join(stateRoot, store.path)),
  ];
  const grants = {
    Source: `${facts.ref.replace('refs/heads/', '')} of ${facts.repository}, ${facts.commit.slice(0, 7)} or newer`,
    Programs: [...new Set(programs)].map((name) => facts.programs[name] ?? name).join(', '),
    ...(proposal.tools && {
      Installs: Object.entries(proposal.tools)
        .map((tool) => tool.join(' '))
        .join(', '),
    }),
    // A script of several lines is one that Idunn wrote. The recipe shows it whole.
    Build: proposal.steps
      .map(({ argv }) => argv.map((word) => (word.includes('\n') ? '…' : word)).join(' '))
      .join('; '),
    ...tasksOf(recipe, path),
    User:
      service === null
        ? ''
        : users.length > 0
          ? `${users.join(' and ')}, created for it`
          : `${user.name}, as the daemon`,
    Data: keptData.map((data) => `keeps ${data}`).join(', ') || 'none',
    Backups: keptData.length === 0 ? '' : DAILY_BACKUPS,
  };

  const { optional = [], ...needs } = service === null ? { servers: [] } : needsOf(service, examination);
  const linked = needs.servers.flatMap((server) =>
    server.variables.map((name) => ({ name, value: '', secret: false })),
  );
  const optionalDoubt = {
    what: `it may also read ${optional.join(', ')}`,
    remedy: 'If it needs one of them, add it to “Variables” or “Secrets”.',
  };
  // Leave out mounted directories, because the deployment creates them with the repository's files.
  const storeDirectories = stores.flatMap((store) =>
    store.kind === 'files' && !store.mount ? posix.join(stateRoot, store.path) : [],
  );
  return answered({
    target,
    recipe: { path, text: recipe, committed: committed !== null },
    ...needs,
    binding: withVariables(shortened(text), wishes.variables) + (committed === null ? fallbackText(recipe, path) : ''),
    checked: {
      recipe: users.length === 0 ? recipeToCheck : withoutMigrations(recipeToCheck),
      binding: withVariables(filesToCheck.binding, [...linked, ...(wishes.variables ?? [])]),
    },
    guesses: proposal.guesses.map(({ kind = 'suspected', what, because }) => ({
      what: kind === 'suspected' ? `probably ${what}` : what,
      because: because.replace('--health names', '“Health path” names'),
    })),
    doubts: [
      ...proposal.doubts
        .toSorted((one, other) => Number(other.isBlocking ?? false) - Number(one.isBlocking ?? false))
        .map(({ what, remedy, isBlocking, isUnsafe }) => ({
          what: isUnsafe ? `unsafe: ${what}` : isBlocking ? `it is unlikely to work yet: ${what}` : what,
          remedy: onPage(remedy),
        })),
      ...(optional.length > 0 ? [optionalDoubt] : []),
    ],
    grants: Object.entries(grants).flatMap(([what, value]) => (value === '' ? [] : [{ what, value }])),
    missing,
    users,
    directories: keptData.length === 0 ? [] : [stateRoot, ...storeDirectories],
  });
}

function proposalFor({ wishes, facts, committed }: Examination, path: string): Answer<AnyProposal> {
  const { target = null, health = null, start = [], store, settings = {} } = wishes;
  const stores = store === undefined ? [] : [{ id: 'data', ...store }];
  const parsed = committed === null ? null : parseRecipe(committed, path);
  if (parsed?.ok === false) return parsed as Answer<never>;
  const recipe = parsed?.value.recipe;
  const wantsPostgres = givenNames(wishes).some(namesServer) ? false : undefined;
  const postgres = recipe ? (recipe.state?.store ?? []).some(({ kind }) => kind === 'postgres') : wantsPostgres;
  let proposed = proposeAlone(facts, { target, health, start, stores, postgres, tcp: false, embedded: false });
  // A trial would detect a secret key that is public in the repository. The page may skip the trial, so the form asks
  // for the key.
  const exposedKeys = proposed.ok ? proposed.value.doubts.flatMap(exposedKeyVariables) : [];
  if (recipe) {
    const fromRecipe = proposalOf(recipe, facts, proposed.ok ? proposed.value : null);
    proposed = answered({ ...fromRecipe, ...(recipe.tools && { tools: recipe.tools }) });
  } else if (proposed.ok) proposed = answered(withTools(proposed.value, facts));
  if (!proposed.ok || proposed.value.kind === 'static') return proposed;

  const { variables, open, doubts, asked = [] } = proposed.value;
  const isUnset = ({ name }: { readonly name: string }): boolean => !Object.hasOwn(settings, name);
  const given = Object.entries(settings).map(([name, value]) => ({ name, value, why: 'given on the page' }));
  return answered({
    ...proposed.value,
    variables: [...variables.filter(isUnset), ...given],
    open: open.filter((variable) => isUnset(variable) && exposedKeys.every(({ name }) => name !== variable.name)),
    asked: [...asked, ...exposedKeys.filter(isUnset)],
    doubts: doubts.filter((doubt) => exposedKeyVariables(doubt).length === 0),
  });
}

const exposedKeyVariables = ({ isUnsafe, about }: Doubt): readonly AskedVariable[] =>
  isUnsafe && about?.variable?.endsWith('SECRET_KEY')
    ? [{ name: about.variable, why: 'without it, the app may use a key from its repository', isSecret: true }]
    : [];

const givenNames = ({ settings = {}, variables = [] }: ServiceWishes): string[] => [
  ...Object.keys(settings),
  ...variables.map(({ name }) => name),
];

/** The servers and values that a service still lacks. Idunn adds no server if a given variable names a hosted one. */
function needsOf(service: Proposal, { wishes, facts, committed }: Examination) {
  const given = givenNames(wishes);
  // MySQL is left out: it needs a store in the recipe, and the form of its URL depends on the app.
  const caches = declaredServers(facts, service).filter(
    ({ kind, variables }) => kind === 'redis' && !variables.some((name) => given.includes(name)),
  );
  const lacksValue = ({ name }: { readonly name: string }): boolean =>
    !given.includes(name) && !caches.some(({ variables }) => variables.includes(name));
  const open = service.open.filter(lacksValue);
  const required = committed === null ? [] : open.map(({ name, where }) => ({ name, why: where, isSecret: true }));
  return {
    servers: [...(service.postgres ? [{ kind: 'postgres' as const, variables: [] }] : []), ...caches],
    asked: [...(service.asked ?? []).filter(lacksValue), ...required],
    optional: committed === null ? open.map(({ name }) => name) : [],
  };
}

function fallbackText(recipe: string, path: string): string {
  return `\n# Used while the commit has no ${path}.\n[source.fallback]\nrecipe = ${multiLine(recipe)}\n`;
}
