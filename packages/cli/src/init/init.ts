import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import {
  type AnyProposal,
  type Facts,
  freePort,
  propose,
  proposeAny,
  proposeWithParts,
  RECIPE,
  readEngine,
  type Store,
  type Wishes,
  withKeptSettings,
  withKeptStores,
  withTools,
} from '@idunn/init';
import { placeInFleet } from '@idunn/install/setup';
import { exists } from '@idunn/install/system';
import { ownInstallation } from '@idunn/kernel/helper';
import { subcodeOf } from '@idunn/kernel/messages';
import { boundCluster } from '../bound.ts';
import { type CommonOptions, refuse } from '../context.ts';
import { groupsOfDaemon } from '../doctor/programs.ts';
import type { Environment } from '../edge/environment.ts';
import { readPrograms } from '../edge/repository.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { setUpFleet } from '../setup/target-users.ts';
import { clusterChoicesIn, decidedIn, targetIn, textAt } from './again.ts';
import { withComposeModel } from './compose-plugin.ts';
import { checkNamesFree, FIRST_OPEN_PORT, loopbackDoubt, movedDoubt, withAuthority } from './domains.ts';
import { bindingFileOf } from './drafts.ts';
import { storesWithData } from './proposed.ts';
import { type InitReport, renderInit } from './render.ts';
import { openWorkTree, type WorkTree } from './work-tree.ts';
import { writeProposal } from './write-proposal.ts';

export interface InitOptions extends CommonOptions {
  readonly compose?: readonly string[];
  readonly repository?: string;
  readonly target?: string;
  readonly port?: number;
  readonly prefix?: readonly string[];
  readonly stripPrefix?: boolean;
  readonly domain?: readonly string[];
  readonly state?: readonly Store[];
  readonly postgres?: boolean;
  readonly health?: string;
  readonly tcp?: boolean;
  readonly embedded?: boolean;
  readonly tests?: boolean;
  readonly builder?: Wishes['builder'];
  readonly push?: boolean;
  readonly print?: boolean;
  readonly overwrite?: boolean;
  readonly agreeToTerms?: boolean;
}

/**
 * `idunn init [-- WORDS]`: writes a recipe and a binding for a repository, prints what it guessed, and checks both
 * files.
 */
export async function init(environment: Environment, words: readonly string[], options: InitOptions): Promise<number> {
  const sent = environment.caller?.workTree;
  const tree =
    sent === undefined
      ? await openWorkTree(environment, options.repository, options.compose ?? [])
      : ofThisVersion(sent);
  // Drop `--host`, which names the server. Later code would take `host` for the route's address in the binding.
  const { host: _server, ...given } = options as InitOptions & { readonly host?: unknown };
  const answer = tree.ok
    ? await initialise({ ...environment, directory: tree.value.typedIn }, tree.value, words, given)
    : tree;
  if (!answer.ok) return refuse(environment, options.json ?? false, answer.refusal);
  if (options.json === true) printJson(environment, { schema: 'idunn.init/v1', ...answer.value });
  else printLines(environment.out, renderInit(answer.value, styleOf(environment, environment.out)));
  if (answer.value.faults.length > 0) return EXIT.failed;
  if (options.json !== true && tree.ok && sent === undefined) await offerTrial(environment, answer.value, options);
  return EXIT.done;
}

/** Offers a trial. It asks first, because a trial runs the repository's code and `init` itself never does. */
async function offerTrial(environment: Environment, report: InitReport, options: InitOptions): Promise<void> {
  const hasRecipe = report.files.some(({ path }) => path.endsWith(RECIPE));
  if (!report.written || !hasRecipe || report.kind === 'static' || !environment.out.terminal) return;
  const answer = await environment.ask('\nBuild it now, and try it on throwaway data? That runs its code. [y/N] ');
  if (/^y(?:es)?$/i.test(answer?.trim() ?? '')) await (await import('../try/try.ts')).tryApp(environment, options);
}

/** Refuses a work tree that another version of Idunn has read, because versions may collect different facts. */
function ofThisVersion(tree: WorkTree): Answer<WorkTree> {
  const { version } = ownInstallation();
  if (tree.version === version) return answered(tree);
  const reason = `the server has Idunn ${version}, this machine has ${tree.version}, and init needs the same on both`;
  return declined('host-version-mismatch', reason, 'Install the newer one here, and run idunn upgrade.');
}

async function initialise(
  environment: Environment,
  tree: WorkTree,
  words: readonly string[],
  given: InitOptions,
): Promise<Answer<InitReport>> {
  const variable = (name: string): string | undefined => environment.variable(name);
  const facts = { ...tree.facts, ...(await readPrograms(variable, words[0])) };
  const { commit = facts.commit, stateRoot, isElsewhere, ...earlier } = await decidedBefore(environment, given, tree);
  // A service that is set up from a laptop must be pushed, because the server cannot read the laptop's repository.
  const options = { ...earlier, ...given, ...(environment.caller && { push: true }) };

  const site = await setUpFleet(environment, options);
  const groups = await groupsOfDaemon(site);
  const located = await placeInFleet(environment, { ...options, port: 0 }, 'any');
  const engine = await readEngine(facts, located.ok ? located.value.directory : null, variable);
  const read = await withComposeModel({ ...facts, ...groups, ...engine });

  const [all, wishes] = [read.facts, wishesOf(words, options)];
  const withParts = await proposeOrAsk(environment, all, wishes);
  if (!withParts.ok) return withParts;
  const { target, wiring, parts = [] } = { wiring: undefined, parts: undefined, ...withParts.value };
  // If the app already has a recipe, keep building it. It must not switch to its compose file's image unasked.
  if (wiring?.ready && tree.recipe !== null && given.builder === undefined && given.compose === undefined) {
    const builder = tree.recipe.includes('[[artifact]]') ? 'stack' : 'dockerfile';
    return initialise(environment, tree, words, { ...given, builder });
  }
  // A ready-made image has no recipe that names its target. Start again with the name, to find an earlier binding.
  if (wiring?.ready && options.target === undefined) return initialise(environment, tree, words, { ...given, target });

  const isBound = async (name: string) => located.ok && (await exists(bindingFileOf(located.value.directory, name)));
  const [hasApp, ...hasParts] = await Promise.all([target, ...parts.map((one) => one.target)].map(isBound));
  // A service that has run without parts must not get new, empty servers unasked.
  const staysAlone = hasApp && parts[0] && !hasParts.includes(true) && !wiring?.ready && given.compose === undefined;
  const proposed = staysAlone ? proposeAny(all, wishes) : withParts;
  if (!proposed.ok) return proposed;

  const usedStores = given.state === undefined ? await storesWithData(tree.recipe, stateRoot) : [];
  const stored = withKeptStores(isElsewhere ? proposed.value : withTools(proposed.value, facts), usedStores);
  const binding = located.ok ? await textAt(bindingFileOf(located.value.directory, target)) : null;
  const proposal = withKeptSettings(stored, tree.recipe ?? '', binding ?? '');

  const { domain: domains = [] } = options;
  const published = wiring?.published ?? 0;
  // Keep the port that the compose file publishes, if it is high enough and still free.
  const bindings = located.ok && published >= FIRST_OPEN_PORT && join(located.value.directory, 'bindings');
  const isFree = bindings && (await freePort(bindings, published)) === published;
  const fleet = await placeInFleet(
    environment,
    domains.length === 0 ? { ...(isFree && { port: published }), ...options } : { port: 443, ...options },
    proposal.target,
  );
  if (!fleet.ok) return fleet;
  const needsWholeDomain = options.prefix === undefined && options.port === undefined && options.print !== true;
  const free = await checkNamesFree(fleet.value.directory, proposal.target, needsWholeDomain ? domains : []);
  if (!free.ok) return free;

  const text = domains.length === 0 ? fleet.value.text : await withAuthority(environment, fleet.value, options);
  const createsUsers = site === null ? environment.root : site.unit.manager === 'system';
  const placed = { ...options, ...fleet.value, text, ...(stateRoot !== undefined && { stateRoot }) };
  const again = options.overwrite === true ? 'overwrite' : options.json === true ? 'refuse' : 'show';
  const flags = Object.entries({ ...given, start: words[0] }).flatMap(([name, one]) => (one === undefined ? [] : name));
  const place = { ...tree, facts: { ...facts, commit }, fleet: placed, createsUsers, again, flags } as const;

  const isUnreachable = environment.caller !== undefined && domains.length === 0 && options.host === undefined;
  const doubts = [...read.doubts, ...proposal.doubts, ...(isUnreachable ? [loopbackDoubt(placed.port)] : [])];
  if (published > 0 && published !== placed.port && domains.length === 0 && options.port === undefined)
    doubts.push(movedDoubt(published, placed.port));
  const guesses = [...read.guesses, ...proposal.guesses];
  return writeProposal(environment, { ...proposal, guesses, doubts }, place, options.print === true);
}

/** The target's name and the decisions in its binding, if `init` ran before. */
async function decidedBefore(
  environment: Environment,
  options: InitOptions,
  { facts: { repository }, recipe }: WorkTree,
): Promise<ReturnType<typeof decidedIn> & { readonly target?: string; readonly isElsewhere?: boolean }> {
  const target = options.target ?? targetIn(recipe);
  if (target === null) return {};
  const fleet = await placeInFleet(environment, { ...options, port: 0 }, target);
  const binding = fleet.ok ? await textAt(bindingFileOf(fleet.value.directory, target)) : null;
  const { port, ...decided } = decidedIn(binding, repository);
  // A first domain moves the route to 443.
  const keepsPort = port !== undefined && (options.domain === undefined || decided.domain !== undefined);
  const node = fleet.ok ? await boundCluster(fleet.value.directory, target) : undefined;
  const cluster = node && binding && { node, ...clusterChoicesIn(binding) };
  // A service on another machine or in a region gets Idunn's installed languages only if its binding already uses them,
  // because its agent may be too old.
  const isElsewhere = /^(?:node *= *"(?!local")|\[region\])/m.test(binding ?? '') && !/^tools *=/m.test(binding ?? '');
  return { target, isElsewhere, ...decided, ...(keepsPort && { port }), ...(cluster && { cluster }) };
}

const wishesOf = (
  words: readonly string[],
  { target, health, tcp, state, postgres, embedded, builder, tests, ...route }: InitOptions,
): Wishes => ({
  target: target ?? null,
  health: health ?? null,
  tcp: tcp ?? false,
  stores: state ?? [],
  postgres,
  embedded: embedded ?? false,
  stripped: route.stripPrefix === true ? (route.prefix ?? []) : [],
  domains: route.domain ?? [],
  builder,
  tests,
  start: words,
});

/** On a terminal, asks once for the start command, and only if the repository does not show it. */
async function proposeOrAsk(environment: Environment, facts: Facts, wishes: Wishes): Promise<Answer<AnyProposal>> {
  const proposed = proposeWithParts(facts, wishes);
  if (proposed.ok || wishes.start.length > 0) return proposed;
  // Any other refusal is a fault that a start command cannot fix.
  if (subcodeOf(proposed.refusal) !== 'no-start-command') return proposed;
  const answer = await environment.ask(
    'Nothing here shows how the program is started. Type the command, with {port} for the port\n(for example: ' +
      'python3 app.py {port}): ',
  );
  const start = (answer ?? '')
    .trim()
    .split(/\s+/)
    .filter((word) => word !== '');
  return start.length === 0 ? proposed : propose(facts, { ...wishes, start });
}
