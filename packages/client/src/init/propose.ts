import { type Answer, answered, declined } from '../answer.ts';
import type { Facts } from './facts.ts';
import { give, unreached, usuallyRead } from './given.ts';
import { guessContract } from './guess/embedded.ts';
import { readVariables } from './guess/environment.ts';
import { startedBy } from './guess/follow.ts';
import { guessGo } from './guess/go.ts';
import { forks, guessHealthPath, guessHost, listens } from './guess/health.ts';
import { guessJava, guessProcfile } from './guess/java.ts';
import { launched } from './guess/launched.ts';
import { manifestFault, nameOf } from './guess/manifest.ts';
import { guessMigrations } from './guess/migrations.ts';
import { embedsWorkload, guessNode } from './guess/node.ts';
import { withoutVariables } from './guess/plain-words.ts';
import { guessProcesses } from './guess/processes.ts';
import { guessPython } from './guess/python.ts';
import { astroAdapter } from './guess/site-builders.ts';
import { guessStores } from './guess/state.ts';
import { guessAstroServer, guessSite } from './guess/static.ts';
import { withWholeWorkspace } from './guess/whole-workspace.ts';
import type { AnyProposal, Doubt, Guess, Proposal, ProposedHealth, ProposedLaunch, Wishes } from './model.ts';

/** A static release where the repository is a site of files and nothing was asked that only a service has. */
export function proposeAny(facts: Facts, wishes: Wishes): Answer<AnyProposal> {
  const service = propose(facts, wishes);
  const { start, stores, health, tcp, embedded } = wishes;
  if (start.length + stores.length > 0 || health !== null || tcp || embedded) return service;
  const site = manifestFault(facts) === null ? guessSite(facts, service.ok ? service.value : null, wishes) : null;
  return site === null ? service : answered({ ...site, target: wishes.target ?? targetName(nameOf(facts), facts) });
}

/** What the recipe and the binding should say of a service. Pure; every guess comes with its reason. */
export function propose(facts: Facts, wishes: Wishes): Answer<Proposal> {
  const launched = launchOf(facts, wishes);
  if (!launched.ok) return launched;
  const launch = launched.value;
  const guesses: Guess[] = [...launch.guesses];
  const doubts: Doubt[] = [...launch.doubts];
  const broken = manifestFault(facts);
  if (broken !== null) doubts.push({ what: broken, remedy: CORRECT });
  const target = wishes.target ?? targetName(launch.name, facts);
  const variables = [...readVariables(facts), ...usuallyRead(launch)];
  const health = withHost(facts, healthOf(facts, wishes));
  const told = health.value.kind === 'idunn';
  const contract = told ? guessContract(facts) : null;
  const kept = contract ?? guessStores(facts, variables, target);
  const stores = wishes.stores.length > 0 ? wishes.stores : kept.stores;
  if (wishes.stores.length === 0) {
    guesses.push(...kept.guesses);
    if ('doubts' in kept) doubts.push(...kept.doubts);
  }
  // A program that embeds the workload package is told port and state by it.
  const given = give(told ? variables.filter(({ purpose }) => !PLACES.test(purpose)) : variables, launch, stores);
  guesses.push(...given.guesses);
  doubts.push(...given.doubts, ...(told ? [] : unreached(launch, given.variables, stores)));
  guesses.push(...health.guesses);
  doubts.push(...health.doubts);
  const further = guessProcesses(facts, launch);
  guesses.push(...further.guesses);
  doubts.push(...further.doubts);
  const forking = forks(facts);
  const several = launch.several ?? (forking === null ? null : `${forking} may start others`);
  const singleProcess = !facts.controlGroups && several === null;
  if (!facts.controlGroups) {
    const what = 'the end of a whole process tree cannot be proven on this machine (no delegated control group)';
    if (singleProcess)
      guesses.push({ what: 'single_process: it never starts another process', because: `no source does; ${what}` });
    else {
      doubts.push({
        what: `${what}, and ${several}`,
        remedy:
          'Run the daemon in a delegated control group (systemd: Delegate=yes), or write single_process = true ' +
          'under [workload] of the binding if it never forks.',
      });
    }
  }
  const migrates = stores.length === 0 || wishes.asItIs === true ? null : guessMigrations(facts, launch);
  if (migrates !== null) guesses.push({ what: migrates.what, because: migrates.because });
  const proposal: Proposal = {
    ...launch,
    ...(migrates === null ? {} : { migrations: migrates.migrations }),
    target,
    processes: further.processes,
    health: health.value,
    stores,
    schema: contract?.schema ?? `${target}/1`,
    capabilities: contract?.capabilities ?? [],
    variables: [...launch.variables, ...given.variables],
    open: given.open,
    singleProcess,
    guesses,
    doubts,
  };
  return answered(withWholeWorkspace(facts, proposal));
}

const CORRECT = 'Correct the file, commit it, and run idunn init again.';
const PLACES = /^(?:port|host|state-)/;

function launchOf(facts: Facts, { start }: Wishes): Answer<ProposedLaunch> {
  if (start.length === 0) {
    const guesses = [guessAstroServer, guessNode, guessPython, guessGo, guessProcfile, guessJava];
    const found = guesses.reduce<ProposedLaunch | null>((one, guess) => one ?? guess(facts), null);
    if (found !== null) return answered(found);
    const broken = manifestFault(facts);
    if (broken !== null) return declined('init-unrecognised', broken, CORRECT);
    const adapter = astroAdapter(facts);
    if (adapter !== null) {
      const remedy = 'Use the adapter @astrojs/node in standalone mode, or none for a site of files.';
      return declined('init-unrecognised', `Astro has the adapter ${adapter}, which builds for another host`, remedy);
    }
    const below = programsBelow(facts);
    if (below.length > 0) {
      return declined(
        'init-unrecognised',
        `nothing here shows how a program is started, but there are programs in ${below.slice(0, 10).join(', ')}`,
        `Run init once for each: idunn init --repository ${below[0]}.`,
      );
    }
    return declined(
      'init-unrecognised',
      'nothing in the repository shows how its program is started',
      'Give the command: idunn init -- PROGRAM FILE ARGUMENT…, for example idunn init -- python3 app.py {port}.',
    );
  }
  const line = withoutVariables(start);
  const started = line === null ? null : startedBy(facts, line);
  if (started !== null) {
    const because = `you start it with ${start.join(' ')}`;
    return answered({ kind: 'words', name: '', ...launched(facts, started, because) });
  }
  return declined(
    'init-unrecognised',
    `${start.join(' ')} leads to no file that Git tracks here, and to no program that its packages bring`,
    'Name a committed program, or an interpreter and a committed file: idunn init -- node server.js {port}. ' +
      'Where a build makes the program, write the recipe by hand: docs/recipe.md.',
  );
}

/** The directories of a monorepo that have a manifest of their own; a package without a start script is a library. */
function programsBelow({ texts }: Facts): readonly string[] {
  const directories = texts.flatMap(({ path, text }) => {
    const [, directory, name] =
      /^(.+)\/(package\.json|requirements\.txt|pyproject\.toml|go\.mod|Procfile)$/.exec(path) ?? [];
    return directory === undefined || (name === 'package.json' && !/"start"\s*:/.test(text)) ? [] : [directory];
  });
  return [...new Set(directories)];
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

function withHost(facts: Facts, health: HealthGuess): HealthGuess {
  const found = guessHost(facts);
  if (found === null || health.value.kind !== 'http') return health;
  const { host, where } = found;
  const guess: Guess = { what: `probes use the host name ${host}`, because: `${where} allows no other host` };
  return { ...health, value: { ...health.value, host }, guesses: [...health.guesses, guess] };
}

function healthOf(facts: Facts, wishes: Wishes): HealthGuess {
  if (wishes.tcp) {
    const speaks = { what: 'it is healthy while it accepts connections, in any protocol', because: 'you said --tcp' };
    return { value: { kind: 'tcp' }, guesses: [speaks], doubts: [] };
  }
  const embedded = wishes.embedded ? 'you said --embedded' : embedsWorkload(facts);
  const kind = embedded === null ? 'http' : 'idunn';
  const speaks: Guess =
    embedded === null
      ? { what: 'Idunn probes it over HTTP', because: 'it does not embed @idunn/workload' }
      : {
          what: 'it signs its own presence',
          because: wishes.embedded ? embedded : `${embedded} imports @idunn/workload`,
        };
  if (wishes.health !== null) return { value: { kind, path: wishes.health }, guesses: [speaks], doubts: [] };
  const found = guessHealthPath(facts);
  if (found !== null) {
    const path: Guess = { what: `${found.path} answers 200 while it is healthy`, because: `${found.where} names it` };
    return { value: { kind, path: found.path }, guesses: [speaks, path], doubts: [] };
  }
  const listening = listens(facts) ?? astroAdapter(facts);
  return {
    value: { kind, path: '/' },
    guesses: [speaks],
    doubts: [
      listening === null
        ? {
            what: 'nothing shows that it answers HTTP at all',
            remedy:
              'Use --tcp for another protocol, or --health /PATH for a path that answers 200 while it is healthy.',
          }
        : {
            what: 'no health path was found, so / must answer 200 while it is healthy',
            remedy: 'Name a better one with --health /PATH.',
          },
    ],
  };
}
