import { type Answer, answered } from '@idunn/schemas/answer';
import { chooseBuilder } from './dockerfile/propose.ts';
import type { Facts } from './facts.ts';
import { frameworksOf, type MergedSettings, settingsOf } from './frameworks/index.ts';
import { give, unreached, usuallyRead } from './given.ts';
import { inAppFolder } from './guess/app-folder.ts';
import { embedsWorkload, guessContract } from './guess/embedded.ts';
import { readVariables } from './guess/environment.ts';
import { ANY_ANSWER, forks, guessHealthPath, guessHost, listens } from './guess/health.ts';
import { launched } from './guess/launched.ts';
import { manifestFault, nameOf } from './guess/manifest.ts';
import { guessMigrations } from './guess/migrations.ts';
import { findReleaseCommand, guessProcesses, guessReleaseCommand } from './guess/processes.ts';
import { procfileEntry } from './guess/procfile.ts';
import { CORRECT, findStart } from './guess/start.ts';
import { isShellName, type Started } from './guess/started.ts';
import { storeNamedBy } from './guess/state.ts';
import { guessSite } from './guess/static.ts';
import { withWholeWorkspace } from './guess/whole-workspace.ts';
import { withWrittenDirectories } from './guess/written-directories.ts';
import {
  type AnyProposal,
  type Doubt,
  declaredFact,
  type Guess,
  type Proposal,
  type ProposedHealth,
  type ProposedLaunch,
  type Variable,
  type Wishes,
} from './model.ts';
import { decidePostgres, isLoginOf, withDatabase } from './postgres/database.ts';
import { stackOf } from './stacks/index.ts';
import { storesOf } from './stores.ts';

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
  const found = findStart(facts, wishes.start);
  if (!found.ok) return found;
  const { started } = found.value;
  const settings = frameworkSettings(
    facts,
    started,
    decidePostgres(
      facts,
      wishes,
      started.variables.map(([name]) => name),
    ),
  );
  const { postgres } = settings;
  const further = guessProcesses(facts, started);
  const release = wishes.asItIs === true ? null : findReleaseCommand(facts, settings.releaseCommand);
  const commands = [started, ...further.commands, ...(release === null ? [] : [release.started])] as const;
  const launch: ProposedLaunch = {
    kind: wishes.start.length > 0 ? 'words' : (KINDS.find((one) => one === started.language) ?? 'words'),
    name: wishes.start.length > 0 ? '' : (stackOf(facts, started.language)?.nameOf(facts) ?? nameOf(facts)),
    ...launched(facts, commands, settings, found.value, wishes.tests),
  };
  const guesses: Guess[] = [...launch.guesses];
  const doubts: Doubt[] = [...launch.doubts];
  const broken = manifestFault(facts);
  if (broken !== null) doubts.push({ what: broken, remedy: CORRECT });
  const target = wishes.target ?? targetName(launch.name, facts);
  const hasScripts = commands.some(({ service, language }) => language === null || isShellName(service.interpreter));
  const variables = [...readVariables(facts, hasScripts), ...usuallyRead(launch)];
  const health = withHost(facts, settings, healthOf(facts, settings, wishes));
  const usesSdk = health.value.kind === 'idunn';
  const contract = usesSdk ? guessContract(facts) : null;
  const kept = contract ?? storesOf(facts, settings, variables, target);
  const known = { stores: wishes.stores.length > 0 ? wishes.stores : kept.stores, scratch: settings.scratch };
  const { stores, scratch, ...written } =
    usesSdk || wishes.asItIs === true
      ? { ...known, guesses: [] }
      : withWrittenDirectories(facts, known, wishes.stores.length === 0);
  if (wishes.stores.length === 0) {
    // The earlier guesses say that no store was found, which no longer holds.
    const isOutdated = known.stores.length === 0 && stores.length > 0;
    guesses.push(...(isOutdated ? [] : kept.guesses));
    const open = 'doubts' in kept ? kept.doubts : [];
    doubts.push(...open.filter(({ what }) => stores.length === known.stores.length || !NO_STORE.test(what)));
  }
  guesses.push(...written.guesses);
  const others = variables.filter(({ name }) => !isLoginOf(postgres, name));
  // A program that embeds the workload package gets its port and state from that package.
  const given = give(usesSdk ? others.filter(({ purpose }) => !PLACES.test(purpose)) : others, launch, stores);
  guesses.push(...given.guesses);
  const all = [...launch.variables, ...given.variables];
  const port = usesSdk || wishes.asItIs === true || all.some(({ name }) => name === 'PORT') ? [] : [PORT];
  // A Procfile or a framework implies that the program reads PORT.
  const readsPort = settings.serves || procfileEntry(facts, 'web') !== null;
  const reached = [...given.variables, ...(readsPort ? port : [])];
  doubts.push(...given.doubts, ...(usesSdk ? [] : unreached(launch, reached, stores)));
  guesses.push(...health.guesses);
  doubts.push(...health.doubts);
  const { releaseCommand, ...released } = guessReleaseCommand(facts, release, stores.length > 0 || postgres !== null);
  guesses.push(...further.guesses, ...released.guesses);
  doubts.push(...further.doubts, ...released.doubts);
  if (postgres !== null && release !== null && releaseCommand === undefined) doubts.push(NO_TABLES);
  const forking = forks(facts);
  const several = launch.several ?? (forking === null ? null : `${forking} may start others`);
  const singleProcess = !facts.controlGroups && several === null;
  if (!facts.controlGroups) {
    const what = 'the end of a whole process tree cannot be proven on this machine (no delegated control group)';
    if (singleProcess)
      guesses.push(declaredFact('single_process: it never starts another process', `no source does; ${what}`));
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
  if (migrates !== null) guesses.push(declaredFact(migrates.what, migrates.because));
  const proposal: Proposal = {
    ...launch,
    ...(scratch.length === 0 ? {} : { service: { ...launch.service, scratch } }),
    ...(migrates === null ? {} : { migrations: migrates.migrations }),
    ...(releaseCommand === undefined ? {} : { releaseCommand }),
    target,
    processes: further.processes,
    health: health.value,
    stores,
    schema: contract?.schema ?? `${target}/1`,
    capabilities: contract?.capabilities ?? [],
    variables: [...all, ...port],
    asked: [],
    open: given.open,
    singleProcess,
    guesses,
    doubts,
  };
  return answered(withWholeWorkspace(facts, withDatabase(proposal, postgres, wishes)));
}

const NO_TABLES: Doubt = {
  what: 'without that release command, nothing creates the tables in its new database',
  remedy:
    'Run idunn setup, and then idunn init --overwrite. Or put the command before the start, as A && B: Idunn ' +
    'rehearses that on a copy too.',
};
const PLACES = /^(?:port|host|state-)/;
const LENIENT = 'it counts as healthy while / answers, even with a redirect or 404';
const NO_STORE = /^no state was found|no store for them was found$/;
const KINDS = ['node', 'python', 'go'] as const;
const PORT: Variable = { name: 'PORT', value: { slot: 'endpoint-port' }, why: 'where it must listen' };

function frameworkSettings(facts: Facts, { language }: Started, wishes: Wishes): MergedSettings {
  const frameworks = frameworksOf(facts).filter((one) => one.language === language);
  const settings = settingsOf(frameworks, facts, wishes);
  // An adopted service brings its own variables, secrets and state.
  if (wishes.asItIs === true) return { ...settings, variables: [], generatedSecrets: [], stores: [] };
  if (wishes.stores.length === 0) return settings;
  // The user's stores replace the framework's, so the framework's variables must not refer to the replaced ones.
  const isLost = (variable: Variable): boolean => {
    const id = storeNamedBy(variable);
    return id !== undefined && !wishes.stores.some((store) => store.id === id);
  };
  return { ...settings, variables: settings.variables.filter((one) => !isLost(one)) };
}

function targetName(name: string, { repository, prefix }: Facts): string {
  const from = [name.replace(/^@[^/]*\//, ''), `${repository}/${prefix}`.replace(/\/+$/, '').split('/').at(-1) ?? ''];
  const names = from.map((one) =>
    one
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-')
      .replaceAll(/^-+|-+$/g, '')
      .slice(0, 63),
  );
  return names.find((one) => one !== '' && one !== 'main' && one !== 'app') ?? 'app';
}

interface HealthGuess {
  readonly value: ProposedHealth;
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

function withHost(facts: Facts, { health: known }: MergedSettings, health: HealthGuess): HealthGuess {
  const found = guessHost(facts);
  const host = known?.host ?? found?.host;
  if (host === undefined || health.value.kind !== 'http') return health;
  const because = known?.host === undefined ? `${found?.where} allows no other host` : known.because;
  const guess = declaredFact(`probes use the host name ${host}`, because);
  return { ...health, value: { ...health.value, host }, guesses: [...health.guesses, guess] };
}

function healthOf(facts: Facts, { health: known, serves }: MergedSettings, wishes: Wishes): HealthGuess {
  if (wishes.tcp) {
    const speaks = declaredFact('it is healthy while it accepts connections, in any protocol', 'you said --tcp');
    return { value: { kind: 'tcp' }, guesses: [speaks], doubts: [] };
  }
  const embedded = wishes.embedded ? 'you said --embedded' : embedsWorkload(facts);
  const kind = embedded === null ? 'http' : 'idunn';
  const speaks: Guess =
    embedded === null
      ? declaredFact('Idunn probes it over HTTP', 'it does not use Idunn’s SDK')
      : declaredFact('it reports its own health', wishes.embedded ? embedded : `${embedded} imports @idunn/workload`);
  if (wishes.health !== null) return { value: { kind, path: wishes.health }, guesses: [speaks], doubts: [] };
  const found = guessHealthPath(facts);
  const path = known?.path ?? found?.path;
  if (path !== undefined) {
    const because = known?.path === undefined ? `${found?.where} names it` : known.because;
    const guess = declaredFact(`${path} answers 200 while it is healthy`, because);
    return { value: { kind, path }, guesses: [speaks, guess], doubts: [] };
  }
  return {
    value: { kind, path: '/', ...(kind === 'http' ? { status: ANY_ANSWER } : {}) },
    guesses: [speaks],
    doubts: [
      !serves && listens(facts) === null
        ? {
            what: 'nothing shows that it answers HTTP at all',
            remedy:
              'Use --tcp for another protocol, or --health /PATH for a path that answers 200 while it is healthy.',
          }
        : {
            what: `no health path was found, so ${kind === 'http' ? LENIENT : '/ must answer 200 while it is healthy'}`,
            remedy: 'Name a better one with --health /PATH.',
          },
    ],
  };
}
