import { join, resolve } from 'node:path';
import { type Answer, answered, createClient, declined, fleetDirectories, operatorSocket } from '@idunn/client';
import { type CommonOptions, refuse } from '../context.ts';
import { controlGroups } from '../doctor/programs.ts';
import { checkFiles } from '../edge/check-files.ts';
import type { Environment } from '../edge/environment.ts';
import { readFacts } from '../edge/repository.ts';
import { exists, makeOwnDirectory, writeOnce } from '../edge/write-once.ts';
import { EXIT } from '../exit.ts';
import { domainDoubts } from '../init/domains.ts';
import type { Facts } from '../init/facts.ts';
import type { Guess, Proposal, Store, Wishes } from '../init/model.ts';
import { type FleetPlacement, placeInFleet } from '../init/place.ts';
import { propose } from '../init/propose.ts';
import { bindingText } from '../init/write/binding.ts';
import { RECIPE, recipeText } from '../init/write/recipe.ts';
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
  const overlaps = proposal.health.kind === 'idunn' || proposal.stores.length === 0;
  const users = await chooseUsers(site, proposal.target, overlaps);
  const resources = { ...options, ...fleet.value };
  const { text: binding, missing } = bindingText(proposal, facts.value, { ...resources, users });
  const recipe = recipeText(proposal, facts.value.prefix);
  const recipeFile = join(directory, RECIPE);
  const bindingFile = join(fleet.value.directory, 'bindings', `${proposal.target}.toml`);
  const files = [
    ...(fleet.value.text === null ? [] : [{ path: join(fleet.value.directory, 'fleet.toml'), text: fleet.value.text }]),
    { path: recipeFile, text: recipe },
    ...proposal.files.map(({ path, text }) => ({ path: join(directory, path), text })),
    { path: bindingFile, text: binding },
  ];
  const written = options.print === true ? answered(false) : await write(files, proposal, fleet.value);
  if (!written.ok) return written;
  const created = site !== null && written.value ? await createUsers(site, proposal.target) : written;
  if (!created.ok) return created;
  // Users that are only proposed cannot be looked up.
  const checked = written.value ? binding : bindingText(proposal, facts.value, resources).text;
  const { faults, start, lacksAuthority } = await checkFiles({
    fleet: { directory: fleet.value.directory, text: fleet.value.text },
    recipe: { file: recipeFile, text: recipe },
    binding: { file: bindingFile, text: checked },
  });
  const lacking = missing.map((name) => ({
    what: `${name} is not on the path`,
    remedy: `Install it, or correct its file in ${bindingFile}.`,
  }));
  return answered({
    target: proposal.target,
    kind: proposal.kind,
    start,
    written: written.value,
    files,
    doubts: [...proposal.doubts, ...lacking, ...domainDoubts(domains, lacksAuthority === true, fleet.value.directory)],
    guesses: [...proposal.guesses, ...(users.length === 0 ? [] : [runsAs(users)])],
    faults,
    state: proposal.stores.length === 0 ? null : fleet.value.stateRoot,
    next: await nextWords(
      environment,
      directory,
      files.map(({ path }) => path),
      proposal,
      fleet.value,
      options.push === true,
    ),
  });
}

const runsAs = (users: readonly string[]): Guess => ({
  what: `it runs as ${users.join(' and ')}${users.length > 1 ? ' in turns' : ''}, created for it`,
  because: 'the daemon runs as root, and no service should',
});

const wishesOf = (words: readonly string[], { target, health, tcp, state, embedded }: InitOptions): Wishes => ({
  target: target ?? null,
  health: health ?? null,
  tcp: tcp ?? false,
  stores: state ?? [],
  embedded: embedded ?? false,
  start: words,
});

/** Somebody at a terminal is asked once, and only when the repository does not show it. */
async function proposeOrAsk(environment: Environment, facts: Facts, wishes: Wishes): Promise<Answer<Proposal>> {
  const proposed = propose(facts, wishes);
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
  { stores }: Proposal,
  { stateRoot }: FleetPlacement,
): Promise<Answer<boolean>> {
  for (const { path } of files) {
    if (!(await exists(path))) continue;
    return declined(
      'init-exists',
      `${path} already exists; nothing was written`,
      'Edit the file, or move it away and run idunn init again; --print shows the proposal.',
    );
  }
  try {
    for (const { path, text } of files) await writeOnce(path, text);
    if (stores.length > 0) await makeOwnDirectory(stateRoot);
    // A program expects the directory that it is told to write in.
    for (const { kind, path } of stores) if (kind === 'files') await makeOwnDirectory(join(stateRoot, path));
    return answered(true);
  } catch (error) {
    return declined(
      'init-not-written',
      error instanceof Error ? error.message : String(error),
      'Correct the permissions or free some space, remove what was written, and run idunn init again.',
    );
  }
}

/** What to run next, as argv lines that can be pasted. */
async function nextWords(
  environment: Environment,
  directory: string,
  paths: readonly string[],
  { target }: Proposal,
  fleet: FleetPlacement,
  push: boolean,
): Promise<string[]> {
  const inTree = paths.filter((path) => path.startsWith(`${directory}/`) && !path.startsWith(`${fleet.directory}/`));
  const named = inTree.map((path) => pasted(path.slice(directory.length + 1))).join(' ');
  const at = directory === environment.directory ? '' : ` -C ${pasted(directory)}`;
  const from = push ? ` --from ${directory === environment.directory ? '.' : pasted(directory)}` : '';
  const flag = fleet.flag === null ? '' : ` --fleet ${pasted(fleet.flag)}`;
  const serves = fleet.text === null && (await daemonAnswers(environment, fleet.directory));
  return [
    `git${at} add ${named}`,
    `git${at} commit -m "Say how ${target} is deployed"`,
    ...(serves ? [] : [`idunn${flag} daemon --detach`]),
    `idunn${flag} plan ${target}${from}`,
    `idunn${flag} up ${target}${from}`,
  ];
}

async function daemonAnswers(environment: Environment, fleet: string): Promise<boolean> {
  const { root, home } = environment;
  const directories = await fleetDirectories(fleet, { root, home, variable: (name) => environment.variable(name) });
  return directories.ok && (await createClient(operatorSocket(directories.value)).version()).ok;
}

/** A word as it can be pasted into a shell, which only people use. */
const pasted = (word: string): string => (/^[\w./:@%+=,-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);
