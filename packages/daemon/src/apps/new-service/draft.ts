// Drafts the recipe and binding of a service that is added in the dashboard, and checks that its name is free.

import { lstat, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { DeepReadonly, ServiceDraft, ServiceWishes } from '@idunn/client';
import { parseBinding } from '@idunn/config';
import { settingLines } from '@idunn/config/toml';
import {
  dataDirectoryOf,
  freePort,
  isFreePort,
  quoted,
  readEngine,
  readMachine,
  tomlOrEmpty,
  valueAt,
} from '@idunn/init';
import { digestBytes, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { outputOf } from '@idunn/kernel/programs';
import type { DraftAnswer } from '@idunn/release';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import type { Examination, Examined, ReadSource } from './examine.ts';
import { draftImage } from './image.ts';
import { openRepository, readCommit } from './repository.ts';
import { isUnused } from './unused.ts';
import { secretsAmong } from './variables.ts';

const IS_SOURCE = import.meta.url.endsWith('.ts');
const EXAMINER = new URL(IS_SOURCE ? './examiner.ts' : './examiner.js', import.meta.url);
const CHECKER = new URL(IS_SOURCE ? '../../check-files.ts' : '../../check-files.js', import.meta.url);
/** Matches the route's port in a binding: in `listen`, and in a variable that contains the service's own address. */
const CHOSEN_PORT = /(?<=^listen = \{ host = "127\.0\.0\.1", port = |\/\/(?:localhost|127\.0\.0\.1):)\d+/gm;
const ANSWER_MS = 60_000;
const ANSWER_LIMIT_BYTES = 8 * 1_048_576;

export interface DraftDeps {
  readonly context: DaemonContext;
  readonly drivers: Pick<Drivers, 'source' | 'hosts'>;
  /** Whether the records or the region know a target of this name. */
  readonly isKnown: (target: string) => Promise<boolean>;
  /** The digest of the binding that was added for the target, while nothing has been admitted under it. */
  readonly unproven: (target: string) => Promise<string | null>;
  /** An invited person has no account on the machine, and so may name none of its paths. */
  readonly isInvited?: boolean;
}

export interface Drafted extends Pick<ReadSource, 'users' | 'directories' | 'secrets'> {
  readonly draft: DeepReadonly<ServiceDraft>;
  readonly replaces: boolean;
}

/** Drafts the files of a new service. It changes nothing but an object cache. */
export async function draftService(
  deps: DraftDeps,
  wishes: ServiceWishes,
  signal: AbortSignal,
): Promise<Outcome<Drafted>> {
  const { context } = deps;
  await context.fleet.read();
  const bindings = join(context.fleet.directory, 'bindings');
  const port = wishes.port ?? (await freePort(bindings));
  const source = await (wishes.image
    ? draftImage(deps, wishes, port, signal)
    : draftCommit(deps, wishes, port, signal));
  if (!source.ok) return source;

  const { binding: text, missing: _missing, users, directories, secrets, sourceLine, ...shown } = source.value;
  const path = join(bindings, `${shown.target}.toml`);
  const replaced = await readReplaceableBinding(deps, shown.target, path, sourceLine);
  const replaces = replaced !== null;
  const obstacles = await findObstacles(deps, source.value, { file: path, port, replaced });
  const doubts = replaces ? [replacementDoubt(shown.target), ...shown.doubts] : shown.doubts;

  // The digest leaves out a port that Idunn chose. If it is taken before the user agrees, the next free one will do.
  const digest = digestBytes(wishes.port === undefined ? text.replaceAll(CHOSEN_PORT, '') : text);
  const route = valueAt(tomlOrEmpty(text), ['route']);
  const isWebsite = route !== undefined && valueAt(route, ['protocol']) !== 'tcp';
  const header = { schema: 'idunn.service-draft/v1', binding: { path, text }, digest, isWebsite } as const;
  const draft = { ...header, ...shown, doubts, obstacles };
  return ok({ draft, users, directories, replaces, secrets: { ...secretsAmong(wishes.variables), ...secrets } });
}

/** Reads the commit as the fleet's Git user. */
async function draftCommit(
  deps: DraftDeps,
  wishes: ServiceWishes,
  port: number,
  signal: AbortSignal,
): Promise<Outcome<ReadSource>> {
  const { context, drivers } = deps;
  const { directory: fleet } = context.fleet;
  const repository = await openRepository(deps, wishes, (view) => readCommit(view, wishes.directory ?? ''), signal);
  if (!repository.ok) return repository;
  const { origin } = repository.value;
  const { settings, secrets } = repository.value.access;
  const access = settingLines(settings);
  const { committed, ...commitFacts } = repository.value.found;
  if (commitFacts.tracked.length === 0) {
    const reason = `${commitFacts.ref} has no file in ${wishes.directory ?? 'its tree'}.`;
    return refused(
      refusal('init-repository-unusable', reason, { remedy: 'Commit the program, or correct “Directory”.' }),
    );
  }

  const machine = await readMachine((name) => context.machine.account.environment[name]);
  const engine = await readEngine(commitFacts, fleet, (name) => context.machine.account.environment[name]);
  const controlGroups = drivers.hosts.local.hasControlGroups;
  const facts = {
    ...commitFacts,
    ...machine,
    ...engine,
    repository: origin,
    remote: null,
    untracked: [],
    controlGroups,
  };
  const { user } = context.machine;
  const data = await dataDirectoryOf(fleet, user.uid === 0);
  const examination: Examination = { wishes, facts, committed, fleet, data, port, access, user };
  const examined = await callChildProgram<Outcome<Examined>>(EXAMINER, examination, signal);
  if (!examined.ok) return examined;

  const { checked, ...shown } = examined.value;
  const drafts = {
    fleet: { directory: fleet, text: null },
    recipe: { file: shown.recipe.path, text: checked.recipe },
    binding: { file: join(fleet, 'bindings', `${shown.target}.toml`), text: checked.binding },
  };
  const { faults } =
    shown.missing.length > 0 ? { faults: [] } : await callChildProgram<DraftAnswer>(CHECKER, drafts, signal);
  return ok({
    ...shown,
    ref: commitFacts.ref,
    commit: commitFacts.commit,
    faults,
    secrets,
    sourceLine: `\norigin = ${quoted(origin)}\n`,
  });
}

/** The text of a binding that was generated from this origin, was never edited, and never served. */
async function readReplaceableBinding({ unproven }: DraftDeps, target: string, file: string, sourceLine: string) {
  const text = await readFile(file, 'utf8').catch(() => '');
  const isReplaceable = text.includes(sourceLine) && digestBytes(text) === (await unproven(target));
  return isReplaceable ? text : null;
}

/** Reads only the binding's own field, because its embedded recipe comes from the untrusted repository. */
export function stateRootIn(binding: string | null, file: string): string | undefined {
  const parsed = binding === null ? null : parseBinding(binding, file);
  return parsed?.ok ? parsed.value.binding.state?.root : undefined;
}

const replacementDoubt = (target: string) => ({
  what: `${target} was added before, and has never served`,
  remedy: 'Adding it again replaces its settings with these.',
});

async function findObstacles(
  { context, isKnown }: DraftDeps,
  { target, recipe, missing, servers = [], directories: [state] }: ReadSource,
  { file, port, replaced }: { readonly file: string; readonly port: number; readonly replaced: string | null },
): Promise<Refusal[]> {
  const obstacles = missing.map((name) => refusal('service-program-missing', `The daemon has no ${name} to grant.`));
  const remedy = recipe.committed ? `Change target in ${recipe.path}, and commit it.` : 'Choose another name.';
  const hasFile = (await lstat(file).catch(() => null)) !== null;
  const isTaken = hasFile || context.fleet.last.targets.includes(target) || (await isKnown(target));
  if (target === OBSERVER_TARGET || (isTaken && replaced === null)) {
    const fullRemedy = hasFile ? `${remedy} To change that service, edit ${file}.` : remedy;
    return [
      ...obstacles,
      refusal('target-name-taken', `The fleet has a service ${target} already.`, { remedy: fullRemedy }),
    ];
  }

  // Look for a server that a deleted app of this name has left. The new app would be linked to its data.
  const leftoverServer = servers
    .map(({ kind }) => `${target}-${kind}`)
    .find((server) => context.fleet.last.targets.includes(server));
  if (leftoverServer !== undefined && replaced === null) {
    const fullRemedy = `${remedy} Or run idunn remove ${leftoverServer} --delete-state, and delete its binding.`;
    obstacles.push(
      refusal('target-name-taken', `The database server ${leftoverServer} exists already.`, { remedy: fullRemedy }),
    );
  }

  // Choosing a name must not give a service existing data, such as /srv/www. The root of a replaced binding is exempt,
  // because it was empty when it was granted.
  if (state !== undefined && !(await isUnused(state)) && state !== stateRootIn(replaced, file)) {
    const fullRemedy = `${remedy} To run on that data, use idunn init.`;
    obstacles.push(refusal('target-name-taken', `${state} is there already, and not empty.`, { remedy: fullRemedy }));
  }
  if (!(await isFreePort(port))) {
    obstacles.push(
      refusal('request-invalid', `Something listens on port ${port}.`, { remedy: 'Choose another port.' }),
    );
  }
  return obstacles;
}

async function callChildProgram<T>(program: URL, request: unknown, signal: AbortSignal): Promise<T> {
  const file = fileURLToPath(program);
  const options = { input: JSON.stringify(request), signal, limitMs: ANSWER_MS, limitBytes: ANSWER_LIMIT_BYTES };
  return JSON.parse(await outputOf(process.execPath, [...process.execArgv, file], options)) as T;
}
