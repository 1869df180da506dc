import { posix } from 'node:path';
import { type Answer, answered, type DeepReadonly, type ServiceDraft, type ServiceWishes } from '@idunn/client';
import {
  type AnyProposal,
  bindingText,
  DAILY_BACKUPS,
  type Facts,
  namesServer,
  proposeAny,
  quoted,
  RECIPE,
  recipeText,
  stateRootOf,
  uniqueUser,
  withoutMigrations,
  withTools,
} from '@idunn/init';
import { parseRecipe } from '@idunn/release';
import { proposalOf } from './from-recipe.ts';

export interface Examination {
  readonly wishes: ServiceWishes;
  readonly facts: Facts;
  /** The commit's own recipe. */
  readonly committed: string | null;
  readonly fleet: string;
  readonly port: number;
  readonly user: { readonly name: string; readonly uid: number };
}

export interface Examined
  extends DeepReadonly<Pick<ServiceDraft, 'target' | 'recipe' | 'guesses' | 'doubts' | 'grants'>> {
  readonly binding: string;
  /** The recipe and binding without the fields that name system users, which do not exist yet. */
  readonly checked: { readonly recipe: string; readonly binding: string };
  readonly missing: readonly string[];
  readonly users: readonly string[];
  /** The state's directory and those that the program expects in it; none without state. */
  readonly directories: readonly string[];
}

/** Pure. The binding is `idunn init`'s template, filled with checked fields and with programs that were found. */
export function examine(asked: Examination): Answer<Examined> {
  const { facts, committed, fleet, port, user } = asked;
  const path = posix.join(facts.prefix, RECIPE);
  const proposed = proposalFor(asked, path);
  if (!proposed.ok) return { ok: false, refusal: { ...proposed.refusal, remedy: onPage(proposed.refusal.remedy) } };
  const proposal = proposed.value;
  const { target } = proposal;
  const service = proposal.kind === 'static' ? null : proposal;
  const { stores = [], open = [], postgres } = service ?? {};
  const own = uniqueUser(fleet, target);
  const overlaps = service?.health.kind === 'idunn' || stores.length === 0;
  const users = service === null || user.uid !== 0 ? [] : [own, ...(overlaps ? [`${own}-2`] : [])];
  const stateRoot = stateRootOf(fleet, target);
  const recipe = committed ?? recipeText(proposal, facts.prefix);
  // The values that are asked for are no mistakes in the files.
  const complete = committed ?? recipeText(service === null ? proposal : { ...service, asked: [] }, facts.prefix);
  const { text, missing } = bindingText(proposal, facts, { stateRoot, port, users });
  const programs = [...proposal.steps.map(({ argv }) => argv[0]), service?.service.interpreter ?? []].flat();
  const kept = [
    ...(postgres ? ['a PostgreSQL database'] : []),
    ...stores.map((one) => posix.join(stateRoot, one.path)),
  ];
  const grants = {
    Source: `reads ${facts.ref} of ${facts.repository}, from ${facts.commit.slice(0, 8)} on`,
    Programs: [...new Set(programs)].map((name) => facts.programs[name] ?? name).join(', '),
    ...(proposal.tools && {
      Installs: Object.entries(proposal.tools)
        .map((tool) => tool.join(' '))
        .join(', '),
    }),
    Build: proposal.steps.map(({ argv }) => argv.join(' ')).join('; '),
    User:
      service === null
        ? ''
        : users.length > 0
          ? `${users.join(' and ')}, created for it`
          : `${user.name}, as the daemon`,
    State: kept.map((one) => `keeps ${one}`).join(', ') || 'none',
    Backups: kept.length === 0 ? '' : DAILY_BACKUPS,
    Address: `127.0.0.1:${port}, on the daemon’s machine only`,
  };
  const unset = open.map(({ name, where }) => ({
    what: `it reads ${name} (${where}), which is not set`,
    remedy: `If it needs a value, add ${name}=… to “Settings”.`,
  }));
  const inside = stores.filter(({ kind }) => kind === 'files').map((store) => posix.join(stateRoot, store.path));
  return answered({
    target,
    recipe: { path, text: recipe, committed: committed !== null },
    binding: committed === null ? text + fallbackText(recipe, path) : text,
    checked: {
      recipe: users.length === 0 ? complete : withoutMigrations(complete),
      binding: bindingText(proposal, facts, { stateRoot, port }).text,
    },
    guesses: proposal.guesses.map(({ kind = 'suspected', what, because }) => ({
      what: kind === 'suspected' ? `probably ${what}` : what,
      because,
    })),
    doubts: [
      ...(postgres ? [needsServer(target)] : []),
      ...proposal.doubts.map(({ what, remedy }) => ({ what, remedy: onPage(remedy) })),
      ...(service?.asked ?? []).map(({ name, why }) => ({
        what: `it needs ${name}: ${why}`,
        remedy: `Add ${name}=… to “Settings”.`,
      })),
      ...unset,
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
  const wished = Object.keys(settings).some(namesServer) ? false : undefined;
  const postgres = recipe ? (recipe.state?.store ?? []).some(({ kind }) => kind === 'postgres') : wished;
  let proposed = proposeAny(facts, { target, health, start, stores, postgres, tcp: false, embedded: false });
  if (recipe) {
    const own = proposalOf(recipe, facts, proposed.ok ? proposed.value : null);
    proposed = answered({ ...own, ...(recipe.tools && { tools: recipe.tools }) });
  } else if (proposed.ok) proposed = answered(withTools(proposed.value, facts));
  if (!proposed.ok || proposed.value.kind === 'static') return proposed;
  const { variables, open } = proposed.value;
  const isLeft = ({ name }: { readonly name: string }): boolean => !Object.hasOwn(settings, name);
  const given = Object.entries(settings).map(([name, value]) => ({ name, value, why: 'given on the page' }));
  return answered({ ...proposed.value, variables: [...variables.filter(isLeft), ...given], open: open.filter(isLeft) });
}

const needsServer = (target: string) => ({
  what: 'it gets a new, empty PostgreSQL database, and cannot be deployed until Idunn has a server',
  remedy:
    `After you add it, run idunn postgres setup ${target} on the daemon’s machine, or store a hosted server’s URL as ` +
    'its secret postgres. To keep a database that Idunn does not manage, add DATABASE_URL=… to “Settings”.',
});

function fallbackText(recipe: string, path: string): string {
  const isLiteral = !/'''|[^\P{Cc}\n]/u.test(recipe);
  const value = isLiteral ? `'''\n${recipe}'''` : quoted(recipe);
  return `\n# Used while the commit has no ${path}.\n[source.fallback]\nrecipe = ${value}\n`;
}

/** Rewrites a remedy that names a flag of `idunn init` to name the page's field. */
const onPage = (remedy: string): string =>
  remedy
    .replace(/^Give the command: .* -- /, 'Fill in “Start command”, for example ')
    .replace(/^Run init once for each: idunn init --repository/, 'Name one in “Directory”, such as')
    .replace(/^Use --tcp for another protocol, or --health \/PATH for/, 'Fill in “Health path” with')
    .replace('with --health /PATH', 'in “Health path”')
    .replace(/--state \S+(?: or --state \S+)?(?<![.,])/g, '“State”')
    .replace(': idunn init -- ', ' in “Start command”: ')
    .replace('run idunn init again', 'look again');
