import { access, constants, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type Answer, answered, createClient, declined, fleetDirectories, operatorSocket } from '@idunn/client';
import {
  type AnyProposal,
  type BindingResources,
  bindingText,
  type Facts,
  NO_START,
  propose,
  proposeAny,
  RECIPE,
  readEngine,
  recipeText,
  type Store,
  type Wishes,
  withoutMigrations,
} from '@idunn/init';
import { type FleetPlacement, placeInFleet } from '@idunn/install/setup';
import { exists, makeOwnDirectory, replaceFile, sudoCaller, writeOnce } from '@idunn/install/system';
import { boundCluster } from '../bound.ts';
import { type CommonOptions, refuse } from '../context.ts';
import { controlGroups } from '../doctor/programs.ts';
import { checkFiles } from '../edge/check-files.ts';
import type { Environment } from '../edge/environment.ts';
import { readFacts } from '../edge/repository.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { chooseUsers, createUsers, setUpFleet } from '../setup/target-users.ts';
import { admittedIn, clusterChoicesIn, decidedIn, differencesOf, targetIn, textAt } from './again.ts';
import { domainDoubts } from './domains.ts';
import { ownUserFindings } from './own-user.ts';
import { type InitReport, renderDifferences, renderInit } from './render.ts';

export interface InitOptions extends CommonOptions {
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
  readonly builder?: Wishes['builder'];
  readonly push?: boolean;
  readonly print?: boolean;
  readonly overwrite?: boolean;
}

/**
 * `idunn init [-- WORDS]`: writes a recipe and a binding for a repository, prints what it guessed, and checks both
 * files.
 */
export async function init(environment: Environment, words: readonly string[], options: InitOptions): Promise<number> {
  const answer = await initialise(environment, words, options);
  if (!answer.ok) return refuse(environment, options.json ?? false, answer.refusal);
  if (options.json === true) printJson(environment, { schema: 'idunn.init/v1', ...answer.value });
  else printLines(environment.out, renderInit(answer.value, styleOf(environment, environment.out)));
  return answer.value.faults.length === 0 ? EXIT.done : EXIT.failed;
}

async function initialise(
  environment: Environment,
  words: readonly string[],
  given: InitOptions,
): Promise<Answer<InitReport>> {
  const directory = resolve(environment.directory, given.repository ?? '.');
  const facts = await readFacts(directory, (name) => environment.variable(name), words[0]);
  if (!facts.ok) return facts;
  const { commit = facts.value.commit, stateRoot, ...earlier } = await decidedBefore(environment, given, facts.value);
  const options = { ...earlier, ...given };
  const site = await setUpFleet(environment, options);
  // Under systemd the daemon has control groups, though this shell may have none.
  const groups = site === null ? {} : { controlGroups: (await controlGroups(site.unit)).verdict === 'good' };
  const known = await placeInFleet(environment, { ...options, port: 0 }, 'any');
  const engine = await readEngine(facts.value, known.ok ? known.value.directory : null, (name) =>
    environment.variable(name),
  );
  const proposed = await proposeOrAsk(environment, { ...facts.value, ...groups, ...engine }, wishesOf(words, options));
  if (!proposed.ok) return proposed;
  const proposal = proposed.value;
  const { domain: domains = [] } = options;
  const fleet = await placeInFleet(
    environment,
    domains.length === 0 ? options : { port: 443, ...options },
    proposal.target,
  );
  if (!fleet.ok) return fleet;
  // A user who ran sudo in their own work tree must be able to edit and check out the new files.
  const caller = sudoCaller(environment);
  const owned = caller !== null && (await stat(directory)).uid === caller.uid ? { owner: caller } : {};
  const createsUsers = site === null ? environment.root : site.unit.manager === 'system';
  const placed = { ...options, ...fleet.value, ...(stateRoot !== undefined && { stateRoot }) };
  const again = options.overwrite === true ? 'overwrite' : options.json === true ? 'refuse' : 'show';
  const place = { directory, facts: { ...facts.value, commit }, fleet: placed, createsUsers, again, ...owned } as const;
  return writeProposal(environment, proposal, place, options.print === true);
}

/** The target's name and the decisions in its binding, if `init` ran before. */
async function decidedBefore(
  environment: Environment,
  options: InitOptions,
  { repository, prefix }: Facts,
): Promise<ReturnType<typeof decidedIn> & { readonly target?: string }> {
  const target = options.target ?? targetIn(await textAt(join(repository, prefix, RECIPE)));
  if (target === null) return {};
  const fleet = await placeInFleet(environment, { ...options, port: 0 }, target);
  const binding = fleet.ok ? await textAt(join(fleet.value.directory, 'bindings', `${target}.toml`)) : null;
  const { port, ...decided } = decidedIn(binding, repository);
  // A first domain moves the route to 443.
  const keepsPort = port !== undefined && (options.domain === undefined || decided.domain !== undefined);
  const node = fleet.ok ? await boundCluster(fleet.value.directory, target) : undefined;
  const cluster = node && binding && { node, ...clusterChoicesIn(binding) };
  return { target, ...decided, ...(keepsPort && { port }), ...(cluster && { cluster }) };
}

export interface ProposalPlace {
  /** The program's directory in its work tree. */
  readonly directory: string;
  readonly facts: Facts;
  readonly fleet: FleetPlacement & BindingResources;
  /** The daemon runs as root, so the program gets users of its own. */
  readonly createsUsers: boolean;
  /** What to do about files that differ from the proposal. `show` also refuses. Defaults to `refuse`. */
  readonly again?: 'overwrite' | 'show' | 'refuse';
  /** The service is being adopted from a systemd unit, and its data is copied in later. */
  readonly isAdopted?: boolean;
  /** The owner for the files in the work tree, if that is not the user who writes them. */
  readonly owner?: { readonly uid: number; readonly gid: number };
}

/** Checks the files of a proposal, and writes them unless they are only to be printed. */
export async function writeProposal(
  environment: Environment,
  proposal: AnyProposal,
  place: ProposalPlace,
  print: boolean,
): Promise<Answer<InitReport>> {
  const { directory, facts, fleet, createsUsers } = place;
  const stores = proposal.kind === 'static' ? [] : proposal.stores;
  const hasPostgres = 'postgres' in proposal;
  const users =
    proposal.kind === 'static' || !createsUsers
      ? []
      : ((place.isAdopted === true ? undefined : fleet.users) ??
        (await chooseUsers(fleet.directory, proposal.target, proposal.health.kind === 'idunn' || stores.length === 0)));
  const { text: binding, missing } = bindingText(proposal, facts, { users, ...fleet });
  const recipe = recipeText(proposal, facts.prefix);
  const recipeFile = join(directory, RECIPE);
  const bindingFile = join(fleet.directory, 'bindings', `${proposal.target}.toml`);
  const files = [
    ...(fleet.text === null ? [] : [{ path: join(fleet.directory, 'fleet.toml'), text: fleet.text }]),
    { path: recipeFile, text: recipe },
    { path: bindingFile, text: binding },
  ];
  const differences = await differencesOf(files);
  if (differences[0] !== undefined && !print && place.again !== 'overwrite') {
    const style = styleOf(environment, environment.out);
    if (place.again === 'show') printLines(environment.out, [...renderDifferences(differences, style).slice(1), '']);
    return declined('init-exists', `${differences[0].path} already exists; nothing was written`, ifExists(place));
  }
  const admitted = admittedIn((await textAt(bindingFile)) ?? binding);
  if (!print && admitted !== admittedIn(binding)) {
    return declined(
      'init-exists',
      `${bindingFile} names another origin or branch (${admitted}); nothing was written`,
      'Run idunn init in that repository and on that branch, or edit the files by hand; --print shows the proposal.',
    );
  }
  const existing = await Promise.all(files.map(async ({ path }) => ((await exists(path)) ? [path] : [])));
  const unchanged = existing.flat().filter((path) => differences.every((one) => one.path !== path));
  const changed = files.filter(({ path }) => !unchanged.includes(path));
  const written = print
    ? answered(false)
    : await write(changed, stores.length > 0 || hasPostgres ? stores : null, place);
  if (!written.ok) return written;
  const created =
    createsUsers && written.value ? await createUsers(environment, fleet.directory, proposal.target) : written;
  if (!created.ok) return created;
  // Users that are only proposed do not exist yet, so they cannot be looked up.
  const checked = written.value ? binding : bindingText(proposal, facts, fleet).text;
  // Without those users, a migration would be refused because it would run as root.
  const asked = written.value || users.length === 0 ? recipe : withoutMigrations(recipe);
  const { faults, start, lacksAuthority } = await checkFiles({
    fleet: { directory: fleet.directory, text: fleet.text },
    recipe: { file: recipeFile, text: asked },
    binding: { file: bindingFile, text: checked },
  });
  const lacking = missing.map((name) => ({
    what: `${name} is not on the path`,
    remedy: `Install it, or correct its file in ${bindingFile}.`,
  }));
  const ofUser = await ownUserFindings(users, proposal, facts, fleet.served);
  return answered({
    target: proposal.target,
    kind: proposal.kind,
    start,
    written: written.value,
    files,
    ...(differences.length > 0 && { differences }),
    ...(unchanged.length > 0 && { unchanged }),
    doubts: [
      ...proposal.doubts,
      ...lacking,
      ...ofUser.doubts,
      ...domainDoubts(fleet.domain ?? [], lacksAuthority === true, fleet.directory),
    ],
    guesses: [...proposal.guesses, ...ofUser.guesses],
    faults,
    state: stores.length === 0 ? null : fleet.stateRoot,
    ...(stores.length > 0 && { stores: stores.map(({ path }) => join(fleet.stateRoot, path)) }),
    ...(await nextWords(
      environment,
      directory,
      changed.map(({ path }) => path),
      proposal,
      fleet,
      fleet.push === true,
    )),
  });
}

const ifExists = ({ again }: ProposalPlace): string =>
  again === undefined
    ? 'Edit the file, or move it away and run the command again; --print shows the proposal.'
    : 'Edit the file, or take the proposal with --overwrite. Repeat any --state, --health or start command of the ' +
      'first run; --print shows the whole proposal.';

const wishesOf = (
  words: readonly string[],
  { target, health, tcp, state, postgres, embedded, builder, ...route }: InitOptions,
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
  start: words,
});

/** On a terminal, asks once for the start command, and only if the repository does not show it. */
async function proposeOrAsk(environment: Environment, facts: Facts, wishes: Wishes): Promise<Answer<AnyProposal>> {
  const proposed = proposeAny(facts, wishes);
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

/** Replaces existing files. Git has the recipe's previous text, and the binding's previous text is kept next to it. */
async function write(
  files: InitReport['files'],
  stores: readonly Store[] | null,
  { directory, owner, isAdopted, again, fleet: { stateRoot, directory: fleet } }: ProposalPlace,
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
      const isInTree = path.startsWith(`${directory}/`) && !path.startsWith(`${fleet}/`);
      if (again === 'overwrite' && (await exists(path))) await replaceFile(path, text, !isInTree);
      else await writeOnce(path, text, isInTree ? owner : undefined);
    }
    if (stores === null) return answered(true);
    await makeOwnDirectory(stateRoot);
    // A program expects its configured data directory to exist.
    const directories = isAdopted === true ? [] : stores.filter(({ kind }) => kind === 'files');
    for (const { path } of directories) await makeOwnDirectory(join(stateRoot, path));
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
  proposal: AnyProposal,
  fleet: FleetPlacement,
  push: boolean,
): Promise<Pick<InitReport, 'next' | 'postgres'>> {
  const { target } = proposal;
  const inTree = paths.filter((path) => path.startsWith(`${directory}/`) && !path.startsWith(`${fleet.directory}/`));
  const named = inTree.map((path) => pasted(path.slice(directory.length + 1))).join(' ');
  const at = directory === environment.directory ? '' : ` -C ${pasted(directory)}`;
  const from = push ? ` --from ${directory === environment.directory ? '.' : pasted(directory)}` : '';
  const flag = fleet.flag === null ? '' : ` --fleet ${pasted(fleet.flag)}`;
  const idunn = `${sudoCaller(environment) === null ? '' : 'sudo '}idunn${flag}`;
  const serves = fleet.text === null && (await daemonAnswers(environment, fleet.directory));
  const next = [
    ...(named === '' ? [] : [`git${at} add ${named}`, `git${at} commit -m "Say how ${target} is deployed"`]),
    ...(serves ? [] : [`${idunn} daemon --detach`]),
    'postgres' in proposal ? `${idunn} postgres setup ${target}` : `${idunn} plan ${target}${from}`,
    `${idunn} up ${target}${from}`,
  ];
  if (!('postgres' in proposal)) return { next };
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
