import { posix } from 'node:path';
import { ANY_ANSWER, DEFAULT_HOME } from '@idunn/kernel';
import { type Answer, answered } from '@idunn/schemas/answer';
import { carriedVariables, withAskedVariables } from './asked.ts';
import { declaredOf } from './declared/index.ts';
import { chooseBuilder } from './dockerfile/propose.ts';
import type { Facts } from './facts.ts';
import { frameworksOf, type MergedSettings, settingsOf } from './frameworks/index.ts';
import { keptFact } from './frameworks/settings-state.ts';
import { give, unreached, usuallyRead, wordsGiven } from './given.ts';
import { inAppFolder } from './guess/app-folder.ts';
import { embedsWorkload, guessContract, sdkHealthPath } from './guess/embedded.ts';
import { readVariables } from './guess/environment.ts';
import { ACCEPTS_CONNECTIONS, forks, guessHost, namedHealth } from './guess/health.ts';
import { launched } from './guess/launched.ts';
import { manifestFault, nameOf } from './guess/manifest.ts';
import { guessMigrations } from './guess/migrations.ts';
import { findReleaseCommand, guessProcesses, guessReleaseCommand } from './guess/processes.ts';
import { webEntry } from './guess/procfile.ts';
import { reachedBy } from './guess/reach.ts';
import { withoutCommand } from './guess/shell-line.ts';
import { CORRECT, findStart } from './guess/start.ts';
import type { Started } from './guess/started.ts';
import { storeNamedBy } from './guess/state.ts';
import { isDatabaseDoubt, serverDoubts, sqliteSign } from './guess/state-signs.ts';
import { guessSite } from './guess/static.ts';
import { uploadScratch, withUploads } from './guess/uploads.ts';
import { withWholeWorkspace } from './guess/whole-workspace.ts';
import {
  type AnyProposal,
  type Doubt,
  declaredFact,
  type Guess,
  type Proposal,
  type ProposedHealth,
  type ProposedLaunch,
  type Store,
  suspicion,
  type Variable,
  type Wishes,
} from './model.ts';
import { idOf } from './names.ts';
import { isWithin } from './paths.ts';
import { decidePostgres, isLoginOf, withDatabase } from './postgres/database.ts';
import { stackOf } from './stacks/index.ts';
import { storesOf, unkept, withVolumes, withWholeDirectories } from './stores.ts';

/** Proposes the image of the repository's Dockerfile, or else a build by its stack. */
export function proposeAny(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const target = wishes.target ?? targetName(nameOf(facts), facts);
  const here = proposeByStack(facts, wishes);
  const byStack =
    wishes.start.length > 0 ? here : inAppFolder(facts, here, (app) => propose(app, { ...wishes, target }));
  return chooseBuilder(facts, wishes, target, byStack);
}

/** Proposes a static release if the repository is a static site and no service-only option was given. */
function proposeByStack(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const service = propose(facts, wishes);
  const { start, stores, health, tcp, embedded, postgres } = wishes;
  if (start.length + stores.length > 0 || health !== null || tcp || embedded || postgres === true) return service;
  const isServer = frameworksOf(facts).some(({ starts }) => starts !== undefined);
  const site =
    manifestFault(facts) === null && !isServer ? guessSite(facts, service.ok ? service.value : null, wishes) : null;
  return site === null ? service : answered({ ...site, target: wishes.target ?? targetName(nameOf(facts), facts) });
}

/** Proposes a service's recipe and binding. Pure. Every guess comes with its reason. */
export function propose(facts: Facts, wishes: Wishes): Answer<Proposal> {
  const start = findStart(facts, wishes.start);
  if (!start.ok) return start;
  const { started, because, isSuspected } = start.value;
  const workers = guessProcesses(facts, started);
  const running = reachedBy(facts, [started, ...workers.commands]);
  const names = started.variables.map(([name]) => name);
  const settings = frameworkSettings(running, started, decidePostgres(running, wishes, names));
  const { postgres } = settings;

  const release = wishes.asItIs === true ? null : findReleaseCommand(facts, settings.releaseCommand);
  const hasServer = postgres !== null || wishes.hasServer === true;
  const runsReleaseCommand =
    release !== null && (hasServer || settings.stores.length > 0) && facts.controlGroups && !facts.runsAsRoot;
  const commands = [
    runsReleaseCommand ? withoutCommand(started, release.started) : started,
    ...workers.commands,
    ...(release === null ? [] : [release.started]),
  ] as const;
  const launch: ProposedLaunch = {
    kind: wishes.start.length > 0 ? 'words' : (KINDS.find((one) => one === started.language) ?? 'words'),
    name: wishes.start.length > 0 ? '' : (stackOf(facts, started.language)?.nameOf(facts) ?? nameOf(facts)),
    ...launched(facts, commands, settings, start.value, wishes.tests),
  };

  const doubts: Doubt[] = [...launch.doubts];
  const broken = manifestFault(facts);
  if (broken !== null) doubts.push({ what: broken, remedy: CORRECT });
  const target = wishes.target ?? targetName(launch.name, facts);
  const variables = [...readVariables(running), ...usuallyRead(launch)];
  const health = proposeHealth(running, settings, wishes);
  const usesSdk = health.value.kind === 'idunn';
  const contract = usesSdk ? guessContract(facts) : null;

  // Choose the stores, and the directories that are writable but not kept.
  const isGuessed = wishes.stores.length === 0;
  const isAsItIs = usesSdk || wishes.asItIs === true;
  const usual = isGuessed
    ? (contract ?? storesOf(running, settings, variables, target))
    : { stores: wishes.stores, guesses: [] };
  const storage = isGuessed && !isAsItIs ? withUploads(running, usual, settings.scratch) : usual;
  const ignored = isAsItIs ? [] : uploadScratch(running, storage.stores, settings.scratch);
  const scratch = [...settings.scratch, ...ignored];
  const scratchGuesses = ignored.map((path) => suspicion(`${path}/ is writable, and is not kept`, IGNORED));
  const state = withWholeDirectories(facts, {
    stores: storage.stores,
    guesses: [...launch.guesses, ...storage.guesses, ...scratchGuesses],
  });

  // Choose the variables.
  const isNew = ({ name }: Variable): boolean => launch.variables.every((one) => one.name !== name);
  const carried = wishes.asItIs === true ? [] : carriedVariables(facts, state.stores).filter(isNew);
  const others = variables.filter(
    ({ name }) => !isLoginOf(postgres, name) && carried.every((one) => one.name !== name),
  );
  // A program that embeds the workload package gets its port and state from that package.
  const given = give(usesSdk ? others.filter(({ purpose }) => !PLACES.test(purpose)) : others, launch, state.stores);
  const allVariables = [...launch.variables, ...carried, ...given.variables];

  // A guessed store is dropped if no mount, argument or variable points the program to it, as it would stay empty.
  const words = wordsGiven(launch, given.variables);
  const isUnused = ({ id, mount, path }: Store): boolean =>
    isGuessed &&
    !usesSdk &&
    mount === undefined &&
    !state.stores.some((one) => one.path !== path && isWithin(path, one.path)) &&
    !words.includes(`{state-path:${id}}`) &&
    !words.includes('{state-root}');
  const used = state.stores.filter((store) => !isUnused(store));
  const outdated = state.stores.filter(isUnused).map((store) => keptFact(store, '').what);
  const guesses = [...state.guesses.filter(({ what }) => !outdated.includes(what)), ...given.guesses];
  const { stores, ...unkeptData } =
    isGuessed && !usesSdk ? unkept(running, used, settings, isAsItIs) : { stores: used, guesses: [], doubts: [] };
  guesses.push(...unkeptData.guesses);
  doubts.push(...serverDoubts(running, used, postgres !== null, doubts), ...unkeptData.doubts);

  const port = isAsItIs || allVariables.some(({ name }) => name === 'PORT') ? [] : [PORT];
  const home = wishes.asItIs === true || allVariables.some(({ name }) => name === 'HOME') ? [] : [HOME];
  // A Procfile or a framework implies that the program reads PORT.
  const readsPort = settings.serves || webEntry(facts) !== undefined;
  const reached = [...allVariables, ...(readsPort ? port : [])];
  if (!usesSdk) doubts.push(...unreached(launch, reached, used));
  guesses.push(...health.guesses);

  const hasDatabase = hasServer || stores.some(({ kind }) => kind === 'sqlite');
  const isMigratedHere = hasDatabase || (stores.length > 0 && !doubts.some(isDatabaseDoubt));
  const { releaseCommand, ...released } = guessReleaseCommand(facts, release, isMigratedHere);
  guesses.push(...workers.guesses, ...released.guesses);
  doubts.push(...workers.doubts, ...released.doubts);
  if (postgres !== null && release !== null && releaseCommand === undefined) doubts.push(NO_TABLES);

  const forking = forks(running);
  const several = launch.several ?? (forking === null ? null : `${forking} may start others`);
  const singleProcess = !facts.controlGroups && several === null;
  if (!facts.controlGroups) {
    const what = 'the end of a whole process tree cannot be proven on this machine (no delegated control group)';
    if (singleProcess)
      guesses.push(suspicion('single_process: it never starts another process', `no source does; ${what}`));
    else {
      doubts.push({
        what: `${what}, and ${several}`,
        remedy:
          'Run the daemon in a delegated control group (systemd: Delegate=yes), or write single_process = true ' +
          'under [workload] of the binding if it never forks.',
      });
    }
  }

  const mayMigrate = stores.length > 0 && postgres === null && wishes.asItIs !== true && releaseCommand === undefined;
  const migrates = !mayMigrate ? null : guessMigrations(facts, launch);
  if (migrates !== null) guesses.push(migrates.guess);
  const mayLoseData = isGuessed && used.length === 0 && postgres === null && sqliteSign(running) !== null;
  const untried = isSuspected === true ? because : mayLoseData ? 'it uses SQLite, at an undeclared place' : undefined;

  const proposal: Proposal = {
    ...launch,
    service: {
      ...launch.service,
      ...(scratch.length > 0 && { scratch }),
      ...(ignored.length > 0 && { scratchGuess: IGNORED }),
    },
    ...(migrates === null ? {} : { migrations: migrates.migrations }),
    ...(releaseCommand === undefined ? {} : { releaseCommand }),
    ...(untried !== undefined && { untried }),
    target,
    processes: workers.processes,
    health: health.value,
    stores,
    schema: contract?.schema ?? `${target}/1`,
    capabilities: contract?.capabilities ?? [],
    variables: [...allVariables, ...home, ...port],
    asked: wishes.asItIs === true ? [] : settings.asked,
    open: given.open,
    singleProcess,
    guesses,
    doubts,
  };
  const whole = withWholeWorkspace(facts, withDatabase(proposal, postgres, wishes));
  // An adopted service brings its own variables.
  return answered(wishes.asItIs === true ? whole : withAskedVariables(running, whole, wishes));
}

const NO_TABLES: Doubt = {
  what: 'without that release command, nothing creates the tables in its new database',
  remedy:
    'Run idunn setup, and then idunn init --overwrite. Or put the command before the start, as A && B: Idunn ' +
    'rehearses that on a copy too.',
};
const IGNORED = '.gitignore names it';
const PLACES = /^(?:port|host|state-)/;
const KINDS = ['node', 'python', 'go'] as const;
const PORT: Variable = { name: 'PORT', value: { slot: 'endpoint-port' }, why: 'where it must listen' };
const HOME: Variable = { name: 'HOME', value: DEFAULT_HOME, why: 'programs expect a home; this one is not writable' };

function frameworkSettings(facts: Facts, { language }: Started, wishes: Wishes): MergedSettings {
  const frameworks = frameworksOf(facts).filter((one) => one.language === language);
  const settings = settingsOf(frameworks, facts, wishes);
  // An adopted service brings its own variables, secrets and state.
  if (wishes.asItIs === true) return { ...settings, variables: [], generatedSecrets: [], stores: [] };
  if (wishes.stores.length === 0) return withVolumes(facts, settings);
  // The user's stores replace the framework's, so the framework's variables must not refer to the replaced ones.
  const isLost = (variable: Variable): boolean => {
    const id = storeNamedBy(variable);
    return id !== undefined && !wishes.stores.some((store) => store.id === id);
  };
  return { ...settings, variables: settings.variables.filter((one) => !isLost(one)) };
}

export function targetName(name: string, { repository, prefix }: Facts): string {
  const names = [
    name.startsWith('@') ? posix.basename(name) : name,
    posix.basename(posix.join(repository, prefix)),
  ].map(idOf);
  return names.find((one) => one !== '' && one !== 'main' && one !== 'app') ?? 'app';
}

function proposeHealth(facts: Facts, { health: known }: MergedSettings, wishes: Wishes): HealthGuess {
  if (wishes.tcp) return ACCEPTS_CONNECTIONS;
  const named = namedHealth(wishes, declaredOf(facts).healthPath, known);
  const answers = (at: string): string => `Idunn checks its health at ${at}`;
  const fact = named && declaredFact(answers(named.value.path), named.because);
  const imports = embedsWorkload(facts);
  const embedded = wishes.embedded ? 'you said --embedded' : imports && `${imports} imports @idunn/workload`;
  if (embedded !== null) {
    const path = named?.value.path ?? sdkHealthPath(facts);
    const guesses = [declaredFact('it reports its own health', embedded), fact ?? suspicion(answers(path), NO_PATH)];
    return { value: { kind: 'idunn', path }, guesses };
  }

  const { host, where } = guessHost(facts) ?? {};
  return {
    value: { kind: 'http', ...(named?.value ?? { path: '/', status: ANY_ANSWER }), ...(host && { host }) },
    guesses: [
      fact ?? declaredFact('it counts as healthy while / answers, even with a redirect or 404', NO_PATH),
      ...(host ? [declaredFact(`probes use the host name ${host}`, `${where} allows no other host`)] : []),
    ],
  };
}

type HealthGuess = { readonly value: ProposedHealth; readonly guesses: readonly Guess[] };
const NO_PATH = 'no health path was found; --health names one';
