import { access, constants, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type Answer, answered, createClient, declined, fleetDirectories, operatorSocket } from '@idunn/client';
import {
  type AnyProposal,
  type BindingResources,
  bindingText,
  type Facts,
  propose,
  proposeAny,
  RECIPE,
  recipeText,
  type Store,
  type Wishes,
  withoutMigrations,
} from '@idunn/client/init';
import { type CommonOptions, refuse } from '../context.ts';
import { controlGroups } from '../doctor/programs.ts';
import { checkFiles } from '../edge/check-files.ts';
import type { Environment } from '../edge/environment.ts';
import { readFacts } from '../edge/repository.ts';
import { sudoCaller } from '../edge/sudo-caller.ts';
import { exists, makeOwnDirectory, writeOnce } from '../edge/write-once.ts';
import { EXIT } from '../exit.ts';
import { domainDoubts } from '../init/domains.ts';
import { ownUserFindings } from '../init/own-user.ts';
import { type FleetPlacement, placeInFleet } from '../init/place.ts';
import { type InitReport, renderInit } from '../render/init.ts';
import { printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { chooseUsers, createUsers, setUpFleet } from '../setup/target-users.ts';

export interface InitOptions extends CommonOptions {
  readonly repository?: string;
  readonly target?: string;
  readonly port?: number;
  readonly prefix?: readonly string[];
  readonly stripPrefix?: boolean;
  readonly domain?: readonly string[];
  readonly state?: readonly Store[];
  readonly health?: string;
  readonly tcp?: boolean;
  readonly embedded?: boolean;
  readonly push?: boolean;
  readonly print?: boolean;
}

/** `idunn init [-- WORDS]`: writes a recipe and a binding for a repository, says what it guessed, and checks both. */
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
  options: InitOptions,
): Promise<Answer<InitReport>> {
  const directory = resolve(environment.directory, options.repository ?? '.');
  const facts = await readFacts(directory, (name) => environment.variable(name), words[0]);
  if (!facts.ok) return facts;
  const site = await setUpFleet(environment, options);
  // Under systemd the daemon has control groups, though this shell may have none.
  const groups = site === null ? {} : { controlGroups: (await controlGroups(site.unit)).verdict === 'good' };
  const proposed = await proposeOrAsk(environment, { ...facts.value, ...groups }, wishesOf(words, options));
  if (!proposed.ok) return proposed;
  const proposal = proposed.value;
  const { domain: domains = [] } = options;
  const fleet = await placeInFleet(
    environment,
    domains.length === 0 ? options : { port: 443, ...options },
    proposal.target,
  );
  if (!fleet.ok) return fleet;
  // Whoever ran sudo in a work tree of their own has to edit and check out its new files.
  const caller = sudoCaller(environment);
  const owned = caller !== null && (await stat(directory)).uid === caller.uid ? { owner: caller } : {};
  const createsUsers = site === null ? environment.root : site.unit.manager === 'system';
  const place = { directory, facts: facts.value, fleet: { ...options, ...fleet.value }, createsUsers, ...owned };
  return writeProposal(environment, proposal, place, options.print === true);
}

export interface ProposalPlace {
  /** The program's directory in its work tree. */
  readonly directory: string;
  readonly facts: Facts;
  readonly fleet: FleetPlacement & BindingResources;
  /** The daemon runs as root, so the program gets users of its own. */
  readonly createsUsers: boolean;
  /** Its stores are copied in later. */
  readonly isAdopted?: boolean;
  /** Who gets the files in the work tree, where that is not the one who writes them. */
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
  const users =
    proposal.kind === 'static' || !createsUsers
      ? []
      : await chooseUsers(fleet.directory, proposal.target, proposal.health.kind === 'idunn' || stores.length === 0);
  const { text: binding, missing } = bindingText(proposal, facts, { users, ...fleet });
  const recipe = recipeText(proposal, facts.prefix);
  const recipeFile = join(directory, RECIPE);
  const bindingFile = join(fleet.directory, 'bindings', `${proposal.target}.toml`);
  const files = [
    ...(fleet.text === null ? [] : [{ path: join(fleet.directory, 'fleet.toml'), text: fleet.text }]),
    { path: recipeFile, text: recipe },
    { path: bindingFile, text: binding },
  ];
  const written = print ? answered(false) : await write(files, stores, place);
  if (!written.ok) return written;
  const created =
    createsUsers && written.value ? await createUsers(environment, fleet.directory, proposal.target) : written;
  if (!created.ok) return created;
  // Users that are only proposed cannot be looked up.
  const checked = written.value ? binding : bindingText(proposal, facts, fleet).text;
  // Without them, a migration would be refused as root's.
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
    doubts: [
      ...proposal.doubts,
      ...lacking,
      ...ofUser.doubts,
      ...domainDoubts(fleet.domain ?? [], lacksAuthority === true, fleet.directory),
    ],
    guesses: [...proposal.guesses, ...ofUser.guesses],
    faults,
    state: stores.length === 0 ? null : fleet.stateRoot,
    next: await nextWords(
      environment,
      directory,
      files.map(({ path }) => path),
      proposal,
      fleet,
      fleet.push === true,
    ),
  });
}

const wishesOf = (
  words: readonly string[],
  { target, health, tcp, state, embedded, ...route }: InitOptions,
): Wishes => ({
  target: target ?? null,
  health: health ?? null,
  tcp: tcp ?? false,
  stores: state ?? [],
  embedded: embedded ?? false,
  stripped: route.stripPrefix === true ? (route.prefix ?? []) : [],
  domains: route.domain ?? [],
  start: words,
});

/** Somebody at a terminal is asked once, and only when the repository does not show it. */
async function proposeOrAsk(environment: Environment, facts: Facts, wishes: Wishes): Promise<Answer<AnyProposal>> {
  const proposed = proposeAny(facts, wishes);
  if (proposed.ok || wishes.start.length > 0) return proposed;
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

/** Never over what is there: the first file that exists refuses all of them. */
async function write(
  files: InitReport['files'],
  stores: readonly Store[],
  { directory, owner, isAdopted, fleet: { stateRoot, directory: fleet } }: ProposalPlace,
): Promise<Answer<boolean>> {
  for (const { path } of files) {
    if (!(await exists(path))) continue;
    return declined(
      'init-exists',
      `${path} already exists; nothing was written`,
      'Edit the file, or move it away and run idunn init again; --print shows the proposal.',
    );
  }
  // A recipe that was written without its binding would refuse the next try.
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
      await writeOnce(path, text, isInTree ? owner : undefined);
    }
    if (stores.length > 0) await makeOwnDirectory(stateRoot);
    // A program expects the directory that it is told to write in.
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
  { target }: AnyProposal,
  fleet: FleetPlacement,
  push: boolean,
): Promise<string[]> {
  const inTree = paths.filter((path) => path.startsWith(`${directory}/`) && !path.startsWith(`${fleet.directory}/`));
  const named = inTree.map((path) => pasted(path.slice(directory.length + 1))).join(' ');
  const at = directory === environment.directory ? '' : ` -C ${pasted(directory)}`;
  const from = push ? ` --from ${directory === environment.directory ? '.' : pasted(directory)}` : '';
  const flag = fleet.flag === null ? '' : ` --fleet ${pasted(fleet.flag)}`;
  const idunn = `${sudoCaller(environment) === null ? '' : 'sudo '}idunn${flag}`;
  const serves = fleet.text === null && (await daemonAnswers(environment, fleet.directory));
  return [
    `git${at} add ${named}`,
    `git${at} commit -m "Say how ${target} is deployed"`,
    ...(serves ? [] : [`${idunn} daemon --detach`]),
    `${idunn} plan ${target}${from}`,
    `${idunn} up ${target}${from}`,
  ];
}

async function daemonAnswers(environment: Environment, fleet: string): Promise<boolean> {
  const { root, home } = environment;
  const directories = await fleetDirectories(fleet, { root, home, variable: (name) => environment.variable(name) });
  return directories.ok && (await createClient(operatorSocket(directories.value)).version()).ok;
}

/** A word as it can be pasted into a shell, which only people use. */
const pasted = (word: string): string => (/^[\w./:@%+=,-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);
