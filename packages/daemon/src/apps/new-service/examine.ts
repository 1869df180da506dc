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
  /** An earlier binding with this text was for the same source. */
  readonly sourceLine: string;
}

/** Pure. The binding is `idunn init`'s template, filled with checked fields and with programs that were found. */
export function examine(asked: Examination): Answer<Examined> {
  const { wishes, facts, committed, fleet, port, access, user } = asked;
  const path = posix.join(facts.prefix, RECIPE);
  const proposed = proposalFor(asked, path);
  if (!proposed.ok) return { ok: false, refusal: { ...proposed.refusal, remedy: onPage(proposed.refusal.remedy) } };
  const proposal = proposed.value;
  const { target } = proposal;
  const service = proposal.kind === 'static' ? null : proposal;
  const { stores = [], postgres } = service ?? {};
  const own = uniqueUser(fleet, target);
  const overlaps = service?.health.kind === 'idunn' || stores.length === 0;
  const users = service === null || user.uid !== 0 ? [] : [own, ...(overlaps ? [`${own}-2`] : [])];
  const stateRoot = stateRootOf(asked.data, target);
  const { binding: text, missing, ...files } = filesOf(proposal, facts, { stateRoot, port, users, access });
  const recipe = committed ?? shortened(files.recipe);
  // Leave out the values that the form asks for, so that they do not count as mistakes in the files.
  const plain = filesOf(service === null ? proposal : { ...service, asked: [] }, facts, { stateRoot, port, access });
  const complete = committed ?? plain.recipe;
  const tasks = service === null ? [] : [...service.processes, service.releaseCommand ?? []].flat();
  const started = [service?.service, ...tasks.map(({ program }) => program)].flatMap((one) => one?.interpreter ?? []);
  const programs = [...proposal.steps.map(({ argv }) => argv[0]), ...started];
  const kept = [
    ...(postgres ? ['a PostgreSQL database'] : []),
    ...stores.map((one) => posix.join(stateRoot, one.path)),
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
    Data: kept.map((one) => `keeps ${one}`).join(', ') || 'none',
    Backups: kept.length === 0 ? '' : DAILY_BACKUPS,
  };
  const { optional = [], ...needs } = service === null ? { servers: [] } : needsOf(service, asked);
  const linked = needs.servers.flatMap((one) => one.variables.map((name) => ({ name, value: '', secret: false })));
  const unset = {
    what: `it may also read ${optional.join(', ')}`,
    remedy: 'If it needs one of them, add it to “Variables” or “Secrets”.',
  };
  // The deployment makes a mounted directory, with the files that the repository has in it.
  const inside = stores.flatMap((one) => (one.kind === 'files' && !one.mount ? posix.join(stateRoot, one.path) : []));
  return answered({
    target,
    recipe: { path, text: recipe, committed: committed !== null },
    ...needs,
    binding: withVariables(shortened(text), wishes.variables) + (committed === null ? fallbackText(recipe, path) : ''),
    checked: {
      recipe: users.length === 0 ? complete : withoutMigrations(complete),
      binding: withVariables(plain.binding, [...linked, ...(wishes.variables ?? [])]),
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
      ...(optional.length > 0 ? [unset] : []),
    ],
    grants: Object.entries(grants).flatMap(([what, value]) => (value === '' ? [] : [{ what, value }])),
    missing,
    users,
    directories: kept.length === 0 ? [] : [stateRoot, ...inside],
  });
}

function proposalFor({ wishes, facts, committed }: Examination, path: string): Answer<AnyProposal> {
  const { target = null, health = null, start = [], store, settings = {} } = wishes;
  const stores = store === undefined ? [] : [{ id: 'data', ...store }];
  const parsed = committed === null ? null : parseRecipe(committed, path);
  if (parsed?.ok === false) return parsed as Answer<never>;
  const recipe = parsed?.value.recipe;
  const wished = givenNames(wishes).some(namesServer) ? false : undefined;
  const postgres = recipe ? (recipe.state?.store ?? []).some(({ kind }) => kind === 'postgres') : wished;
  let proposed = proposeAlone(facts, { target, health, start, stores, postgres, tcp: false, embedded: false });
  // The first `up` finds a public key in its trial. The page may run none, so it asks for the key.
  const keys = proposed.ok ? proposed.value.doubts.flatMap(publicKeyOf) : [];
  if (recipe) {
    const own = proposalOf(recipe, facts, proposed.ok ? proposed.value : null);
    proposed = answered({ ...own, ...(recipe.tools && { tools: recipe.tools }) });
  } else if (proposed.ok) proposed = answered(withTools(proposed.value, facts));
  if (!proposed.ok || proposed.value.kind === 'static') return proposed;
  const { variables, open, doubts, asked = [] } = proposed.value;
  const isLeft = ({ name }: { readonly name: string }): boolean => !Object.hasOwn(settings, name);
  const given = Object.entries(settings).map(([name, value]) => ({ name, value, why: 'given on the page' }));
  return answered({
    ...proposed.value,
    variables: [...variables.filter(isLeft), ...given],
    open: open.filter((one) => isLeft(one) && keys.every(({ name }) => name !== one.name)),
    asked: [...asked, ...keys.filter(isLeft)],
    doubts: doubts.filter((one) => publicKeyOf(one).length === 0),
  });
}

const publicKeyOf = ({ isUnsafe, about }: Doubt): readonly AskedVariable[] =>
  isUnsafe && about?.variable?.endsWith('SECRET_KEY')
    ? [{ name: about.variable, why: 'without it, the app may use a key from its repository', isSecret: true }]
    : [];

const givenNames = ({ settings = {}, variables = [] }: ServiceWishes): string[] => [
  ...Object.keys(settings),
  ...variables.map(({ name }) => name),
];

/** The servers and values that a service still lacks. A variable that names a hosted server stands in for Idunn's. */
function needsOf(service: Proposal, { wishes, facts, committed }: Examination) {
  const given = givenNames(wishes);
  // MySQL is left out: it needs a store in the recipe, and the form of its URL depends on the app.
  const caches = declaredServers(facts, service).filter(
    ({ kind, variables }) => kind === 'redis' && !variables.some((name) => given.includes(name)),
  );
  const isOpen = ({ name }: { readonly name: string }): boolean =>
    !given.includes(name) && !caches.some(({ variables }) => variables.includes(name));
  const open = service.open.filter(isOpen);
  const required = committed === null ? [] : open.map(({ name, where }) => ({ name, why: where, isSecret: true }));
  return {
    servers: [...(service.postgres ? [{ kind: 'postgres' as const, variables: [] }] : []), ...caches],
    asked: [...(service.asked ?? []).filter(isOpen), ...required],
    optional: committed === null ? open.map(({ name }) => name) : [],
  };
}

function fallbackText(recipe: string, path: string): string {
  return `\n# Used while the commit has no ${path}.\n[source.fallback]\nrecipe = ${multiLine(recipe)}\n`;
}
