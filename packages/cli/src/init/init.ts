import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered, createClient, declined, fleetDirectories, operatorSocket } from '@idunn/client';
import {
  type AnyProposal,
  type Doubt,
  type Facts,
  filesOf,
  NO_START,
  propose,
  proposeAny,
  proposeWithParts,
  RECIPE,
  readEngine,
  type Store,
  type Wishes,
  withKeptStores,
  withoutAsked,
  withoutMigrations,
  withTools,
} from '@idunn/init';
import { placeInFleet } from '@idunn/install/setup';
import { exists, makeOwnDirectory, replaceFile, sudoCaller, writeOnce } from '@idunn/install/system';
import { ownInstallation } from '@idunn/kernel/helper';
import { boundCluster } from '../bound.ts';
import { type CommonOptions, refuse } from '../context.ts';
import { controlGroups } from '../doctor/programs.ts';
import { checkFiles } from '../edge/check-files.ts';
import type { Environment } from '../edge/environment.ts';
import { readPrograms } from '../edge/repository.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { createUsers, setUpFleet } from '../setup/target-users.ts';
import { admittedIn, clusterChoicesIn, decidedIn, differencesOf, targetIn, textAt } from './again.ts';
import { storeSecrets, withoutPrivate } from './carried-secrets.ts';
import { checkNamesFree, domainDoubts, loopbackDoubt, withAuthority } from './domains.ts';
import { bindingFileOf, draftsOf, type PartDraft, type ProposalPlace } from './drafts.ts';
import { ownUserFindings } from './own-user.ts';
import { keepProposal, storesWithData } from './proposed.ts';
import { type InitReport, renderDifferences, renderInit } from './render.ts';
import { type ServersToAdd, serversToAdd } from './servers.ts';
import { valueCommands } from './value-commands.ts';
import { openWorkTree, type WorkTree } from './work-tree.ts';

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
  // `host` is `--host` among the options, and the route's address in a binding.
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

/** `init` runs none of the repository's code, so a trial needs the user's word. */
async function offerTrial(environment: Environment, report: InitReport, options: InitOptions): Promise<void> {
  const hasRecipe = report.files.some(({ path }) => path.endsWith(RECIPE));
  if (!report.written || !hasRecipe || report.kind === 'static' || !environment.out.terminal) return;
  const answer = await environment.ask('\nBuild it now, and try it on throwaway data? That runs its code. [y/N] ');
  if (/^y(?:es)?$/i.test(answer?.trim() ?? '')) await (await import('../try/try.ts')).tryApp(environment, options);
}

/** Two versions may read different things of a repository. */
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
  // A server cannot read the laptop's repository.
  const options = { ...earlier, ...given, ...(environment.caller && { push: true }) };
  const site = await setUpFleet(environment, options);
  // Under systemd the daemon has control groups, though this shell may have none.
  const groups = site === null ? {} : { controlGroups: (await controlGroups(site.unit)).verdict === 'good' };
  const known = await placeInFleet(environment, { ...options, port: 0 }, 'any');
  const engine = await readEngine(facts, known.ok ? known.value.directory : null, variable);
  const [all, wishes] = [{ ...facts, ...groups, ...engine }, wishesOf(words, options)];
  const whole = await proposeOrAsk(environment, all, wishes);
  if (!whole.ok) return whole;
  const { target, wiring, parts = [] } = { wiring: undefined, parts: undefined, ...whole.value };
  // No recipe tells a second run the name of a ready image's binding.
  if (wiring?.ready && options.target === undefined) return initialise(environment, tree, words, { ...given, target });
  const isBound = async (name: string) => known.ok && (await exists(bindingFileOf(known.value.directory, name)));
  const [hasApp, ...hasParts] = await Promise.all([target, ...parts.map((one) => one.target)].map(isBound));
  // A service that has run without parts must not get new, empty servers unasked.
  const staysAlone = hasApp && parts[0] && !hasParts.includes(true) && !wiring?.ready && given.compose === undefined;
  const proposed = staysAlone ? proposeAny(all, wishes) : whole;
  if (!proposed.ok) return proposed;
  const kept = given.state === undefined ? await storesWithData(tree.recipe, stateRoot) : [];
  const proposal = withKeptStores(isElsewhere ? proposed.value : withTools(proposed.value, facts), kept);
  const { domain: domains = [] } = options;
  const fleet = await placeInFleet(
    environment,
    domains.length === 0 ? options : { port: 443, ...options },
    proposal.target,
  );
  if (!fleet.ok) return fleet;
  const isAlone = options.prefix === undefined && options.port === undefined && options.print !== true;
  const free = await checkNamesFree(fleet.value.directory, proposal.target, isAlone ? domains : []);
  if (!free.ok) return free;
  const text = domains.length === 0 ? fleet.value.text : await withAuthority(environment, fleet.value, options);
  const createsUsers = site === null ? environment.root : site.unit.manager === 'system';
  const placed = { ...options, ...fleet.value, text, ...(stateRoot !== undefined && { stateRoot }) };
  const again = options.overwrite === true ? 'overwrite' : options.json === true ? 'refuse' : 'show';
  const flags = Object.entries({ ...given, start: words[0] }).flatMap(([name, one]) => (one === undefined ? [] : name));
  const place = { ...tree, facts: { ...facts, commit }, fleet: placed, createsUsers, again, flags } as const;
  const isUnreachable = environment.caller !== undefined && domains.length === 0 && options.host === undefined;
  const doubts = [...proposal.doubts, ...(isUnreachable ? [loopbackDoubt(placed.port)] : [])];
  return writeProposal(environment, { ...proposal, doubts }, place, options.print === true);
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
  const binding = fleet.ok ? await textAt(join(fleet.value.directory, 'bindings', `${target}.toml`)) : null;
  const { port, ...decided } = decidedIn(binding, repository);
  // A first domain moves the route to 443.
  const keepsPort = port !== undefined && (options.domain === undefined || decided.domain !== undefined);
  const node = fleet.ok ? await boundCluster(fleet.value.directory, target) : undefined;
  const cluster = node && binding && { node, ...clusterChoicesIn(binding) };
  // Idunn installs no language on another machine.
  const isElsewhere = /^(?:node *= *"(?!local")|\[region\])/m.test(binding ?? '');
  return { target, isElsewhere, ...decided, ...(keepsPort && { port }), ...(cluster && { cluster }) };
}

/** Checks the files of a proposal, and writes them unless they are only to be printed. */
export async function writeProposal(
  environment: Environment,
  proposal: AnyProposal,
  place: ProposalPlace,
  print: boolean,
): Promise<Answer<InitReport>> {
  const { directory, facts, fleet, createsUsers } = place;
  const drafted = await draftsOf(environment, proposal, place, print);
  if (!drafted.ok) return drafted;
  const drafts = drafted.value;
  const [app, ...parts] = drafts;
  const fleetFile = join(fleet.directory, 'fleet.toml');
  const compared = [
    ...(fleet.text === null ? [] : [{ path: fleetFile, text: fleet.text, before: await textAt(fleetFile) }]),
    ...drafts.flatMap(({ recipe, binding }) => [recipe ?? [], binding].flat()),
  ];
  const differences = differencesOf(compared);
  if (differences[0] !== undefined && !print && place.again !== 'overwrite') {
    const lines = renderDifferences(withoutPrivate(differences, drafts), styleOf(environment, environment.out));
    if (place.again === 'show') printLines(environment.out, [...lines.slice(1), '']);
    return declined('init-exists', `${differences[0].path} already exists; nothing was written`, ifExists(place));
  }
  const admitted = admittedIn(app.binding.before ?? app.binding.text);
  if (!print && admitted !== admittedIn(app.proposed.binding)) {
    return declined(
      'init-exists',
      `${app.binding.path} names another origin or branch (${admitted}); nothing was written`,
      'Run idunn init in that repository and on that branch, or edit the files by hand; --print shows the proposal.',
    );
  }
  const existing = compared.flatMap(({ path, before }) => (before === null ? [] : [path]));
  const unchanged = existing.filter((path) => differences.every((one) => one.path !== path));
  const changed = compared.filter(({ path }) => !unchanged.includes(path));
  const written = print ? answered(false) : await write(changed, drafts, place);
  if (!written.ok) return written;
  for (const draft of written.value ? drafts : []) {
    // Without that file the next run only keeps more than it must.
    await keepProposal(draft.proposed, draft.binding.path).catch(() => undefined);
    const created = createsUsers ? await createUsers(environment, fleet.directory, draft.proposal.target) : written;
    if (!created.ok) return created;
  }
  const unstored = written.value ? await storeSecrets(environment, drafts, fleet.directory) : [];
  const checks = [];
  for (const draft of drafts) checks.push(await checkDraft(draft, place, written.value));
  const { start = null, lacksAuthority } = checks[0] ?? {};
  const lacking = app.missing.map((name) => ({
    what: `${name} is not on the path`,
    remedy: `Install it, or correct its file in ${app.binding.path}.`,
  }));
  const ofUser = await ownUserFindings(app.users, proposal, facts, fleet.served);
  const paths = drafts.flatMap((one) => one.stores.map(({ path }) => join(one.fleet.stateRoot, path)));
  const report: InitReport = {
    target: proposal.target,
    kind: proposal.kind,
    start,
    written: written.value,
    files: compared.map(({ path, text }) => ({ path, text })),
    ...(parts.length > 0 && { parts: parts.map((one) => one.proposal.target) }),
    ...(differences.length > 0 && { differences }),
    ...(unchanged.length > 0 && { unchanged }),
    doubts: [
      ...unstored,
      ...drafts.flatMap((one) => one.doubts),
      ...proposal.doubts,
      ...lacking,
      ...ofUser.doubts,
      ...domainDoubts(fleet.domain ?? [], lacksAuthority === true, fleet.directory),
    ].toSorted((one: Doubt, other: Doubt) => Number(other.isBlocking ?? false) - Number(one.isBlocking ?? false)),
    guesses: [...proposal.guesses, ...ofUser.guesses],
    asked: drafts.flatMap(askedOf),
    faults: checks.flatMap((one) => one?.faults ?? []),
    ...(checks.some((one, at) => one === null && drafts[at]?.proposal.kind !== 'server') && { isUnchecked: true }),
    state: paths.length === 0 ? null : fleet.stateRoot,
    ...(paths.length > 0 && { stores: paths }),
    ...(environment.caller && { onServer: true }),
    ...(await nextWords(
      environment,
      directory,
      changed.map(({ path }) => path),
      drafts,
      fleet,
      unstored.length > 0,
      serversToAdd(proposal, place.facts, drafts[0].binding.text),
    )),
  };
  return answered(withoutPrivate(report, drafts));
}

const askedOf = ({ proposal }: PartDraft) => ('asked' in proposal ? (proposal.asked ?? []) : []);

/** `null` if it has no recipe of its own, or links to a binding that is not written. */
async function checkDraft(draft: PartDraft, { facts, fleet }: ProposalPlace, isWritten: boolean) {
  const { proposal, recipe, binding, users, wiring: { links = {}, servers = [] } = {} } = draft;
  if (recipe === null || (!isWritten && (Object.keys(links)[0] ?? servers[0] ?? draft.wiring?.partOf))) return null;
  // Users that are only proposed do not exist yet, so they cannot be looked up.
  const checked = isWritten ? binding.text : filesOf(proposal, facts, draft.fleet).binding;
  // Without those users, a migration would be refused because it would run as root.
  const hasUsers = isWritten || users.length === 0;
  const complete = withoutAsked(recipe.text, checked);
  const answer = await checkFiles({
    fleet: { directory: fleet.directory, text: isWritten ? null : fleet.text },
    recipe: { file: recipe.path, text: hasUsers ? complete : withoutMigrations(complete) },
    binding: { file: binding.path, text: checked },
  });
  return { ...answer, faults: answer.faults.filter(({ code }) => hasUsers || code !== 'container-needs-user') };
}

const ifExists = ({ again }: ProposalPlace): string =>
  again === undefined
    ? 'Edit the file, or move it away and run the command again; --print shows the proposal.'
    : 'Edit the file, or take the proposal with --overwrite. Repeat any --state, --health or start command of the ' +
      'first run; --print shows the whole proposal.';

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
  if (proposed.refusal.reason !== NO_START) return proposed;
  const said = await environment.ask(
    'Nothing here shows how the program is started. Type the command, with {port} for the port\n(for example: ' +
      'python3 app.py {port}): ',
  );
  const start = (said ?? '')
    .trim()
    .split(/\s+/)
    .filter((word) => word !== '');
  return start.length === 0 ? proposed : propose(facts, { ...wishes, start });
}

/** Replaces existing files. The binding's previous text is kept next to it. */
async function write(
  files: InitReport['files'],
  drafts: readonly PartDraft[],
  { writeRecipe, isAdopted, again, fleet: { directory: fleet } }: ProposalPlace,
): Promise<Answer<boolean>> {
  // Check first, because a recipe written without its binding would make the next attempt fail.
  const bindings = join(fleet, 'bindings');
  if (await isClosed(bindings)) {
    return declined(
      'init-not-written',
      `you may not write to ${bindings}; nothing was written`,
      'Run idunn init as the user whose fleet it is; for root, with sudo.',
    );
  }
  try {
    for (const { path, text } of files) {
      const owner = drafts.find(({ recipe }) => recipe?.path === path);
      if (owner !== undefined) await writeRecipe(text, owner.wiring?.recipe);
      else if (again === 'overwrite' && (await exists(path))) await replaceFile(path, text, true);
      else await writeOnce(path, text);
    }
    for (const {
      stores,
      fleet: { stateRoot },
    } of drafts.filter(({ hasState }) => hasState)) {
      await makeOwnDirectory(stateRoot);
      // A program expects its data directory to exist. The deployment makes a mounted one, with its files.
      const directories = isAdopted === true ? [] : stores.filter(({ kind, mount }) => kind === 'files' && !mount);
      for (const { path } of directories) await makeOwnDirectory(join(stateRoot, path));
    }
    return answered(true);
  } catch (error) {
    return declined(
      'init-not-written',
      error instanceof Error ? error.message : String(error),
      'Correct the permissions or free some space, remove what was written, and run idunn init again.',
    );
  }
}

const isClosed = (directory: string): Promise<boolean> =>
  access(directory, constants.W_OK).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'EACCES',
  );

/** What to run next, as argv lines that can be pasted. */
async function nextWords(
  environment: Environment,
  directory: string,
  paths: readonly string[],
  drafts: readonly [PartDraft, ...PartDraft[]],
  fleet: ProposalPlace['fleet'],
  lacksSecrets: boolean,
  servers: ServersToAdd,
): Promise<Pick<InitReport, 'next' | 'postgres'>> {
  const [{ proposal, wiring, recipe }] = drafts;
  const [{ target }, push] = [proposal, fleet.push === true && drafts.some((one) => one.recipe !== null)];
  const needsServer = 'postgres' in proposal && !wiring?.servers?.some(({ kind }) => kind === 'postgres');
  const inTree = paths.filter((path) => path.startsWith(`${directory}/`) && !path.startsWith(`${fleet.directory}/`));
  const named = inTree.map((path) => pasted(path.slice(directory.length + 1))).join(' ');
  const at = directory === environment.directory ? '' : ` -C ${pasted(directory)}`;
  const isHere = directory === environment.directory;
  // In a repository that remembers its server, the commands push by themselves.
  const isImplied = isHere && environment.caller?.idunn === 'idunn';
  const from = push && !isImplied ? ` --from ${isHere ? '.' : pasted(directory)}` : '';
  const flag = fleet.flag === null ? '' : ` --fleet ${pasted(fleet.flag)}`;
  const idunn = environment.caller?.idunn ?? `${sudoCaller(environment) === null ? '' : 'sudo '}idunn${flag}`;
  const serves = fleet.text === null && (await daemonAnswers(environment, fleet.directory));
  const daemon = serves ? [] : [`${idunn} daemon --detach`];
  const adds = servers.kinds.map((kind) => `${idunn} add ${kind}${isHere ? '' : ` --to ${target}`}`);
  const isOpen = ({ name }: { readonly name: string }): boolean => !servers.variables.includes(name);
  const next = [
    // `add` may change the recipe.
    ...(adds.length === 0 ? [] : [...daemon, ...adds]),
    ...(named === '' ? [] : [`git${at} add ${named}`, `git${at} commit -m "Say how ${target} is deployed"`]),
    ...(adds.length === 0 ? daemon : []),
    ...(lacksSecrets ? [`idunn ${environment.argv.map(pasted).join(' ')}`] : []),
    ...drafts.flatMap((one) => valueCommands(idunn, one.proposal.target, askedOf(one).filter(isOpen))),
    ...(proposal.kind === 'static' || recipe === null
      ? []
      : [`${idunn} try${isHere ? '' : ` --repository ${pasted(directory)}`}`]),
    servers.needsSetup ? `${idunn} postgres setup ${target}` : `${idunn} plan ${target}${from}`,
    `${idunn} up ${target}${from}`,
  ];
  if (!needsServer) return { next };
  const postgres = {
    hosted: `${idunn} secret set ${target} postgres`,
    existingData: `${idunn} restore ${target} --from ${target}.dump`,
    unmanaged: `${idunn} init --no-postgres --overwrite`,
  };
  return { next, postgres };
}

async function daemonAnswers(environment: Environment, fleet: string): Promise<boolean> {
  const { root, home } = environment;
  const directories = await fleetDirectories(fleet, { root, home, variable: (name) => environment.variable(name) });
  return directories.ok && (await createClient(operatorSocket(directories.value)).version()).ok;
}

/** Quotes a word for pasting into a shell. Idunn itself never runs it through one. */
const pasted = (word: string): string => (/^[\w./:@%+=,-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);
