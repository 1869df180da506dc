import { execFile } from 'node:child_process';
import { lstat, readdir, readFile } from 'node:fs/promises';
import { join, posix, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { DeepReadonly, ServiceDraft, ServiceWishes } from '@idunn/client';
import type { CommitView } from '@idunn/drivers';
import { freePort, isFreePort, quoted, RECIPE, readEngine, readMachine, readSources } from '@idunn/init';
import { digestBytes, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { type DraftAnswer, parseBinding, parseOrigin } from '@idunn/release';
import { type DaemonContext, OBSERVER_TARGET } from '../context.ts';
import type { Drivers } from '../drivers.ts';
import type { Examination, Examined } from './examine.ts';

const IS_SOURCE = import.meta.url.endsWith('.ts');
const EXAMINER = new URL(IS_SOURCE ? './examiner.ts' : './examiner.js', import.meta.url);
const CHECKER = new URL(IS_SOURCE ? '../check-files.ts' : '../check-files.js', import.meta.url);
const ANSWER_MS = 60_000;
const ANSWER_LIMIT_BYTES = 8 * 1_048_576;
const RECIPE_LIMIT_BYTES = 262_144;
/** These replace remedies that mention a binding, which does not exist yet. */
const REMEDIES: Readonly<Record<string, string>> = {
  'source-unreachable':
    'Check the address. A path names the top of a Git repository: git init and git commit make one.',
  'source-ref-missing': 'Commit the program on a branch, and name that in “Branch”.',
  'source-access-denied': 'Check the address. Clone a private repository on the daemon’s machine, and give that path.',
};

export interface DraftDeps {
  readonly context: DaemonContext;
  readonly drivers: Pick<Drivers, 'source' | 'hosts'>;
  /** Whether the records or the region know a target of this name. */
  readonly isKnown: (target: string) => Promise<boolean>;
  /** The digest of the binding that was added for the target, while nothing has been admitted under it. */
  readonly unproven: (target: string) => Promise<string | null>;
}

export interface Drafted extends Pick<Examined, 'users' | 'directories'> {
  readonly draft: DeepReadonly<ServiceDraft>;
  readonly replaces: boolean;
}

/** Reads the commit as the fleet's Git user, and drafts its files. It changes nothing but an object cache. */
export async function draftService(
  deps: DraftDeps,
  wishes: ServiceWishes,
  signal: AbortSignal,
): Promise<Outcome<Drafted>> {
  const { context, drivers } = deps;
  const { directory: fleet } = context.fleet;
  const { root, home } = context.machine.account;
  // Do not expand ~ for a root daemon, because the operator hardly means root's home.
  const typed = !root && wishes.origin.startsWith('~/') ? join(home, wishes.origin.slice(2)) : wishes.origin;
  const transport = parseOrigin(typed.startsWith('/') ? resolve(typed) : typed)?.transport;
  if (transport === undefined) {
    const remedy = 'Give a path that begins with a slash, or an https address without a password.';
    return refused(refusal('request-invalid', 'Idunn cannot read a repository by this name.', { remedy }));
  }
  const origin = transport === 'file' ? resolve(typed) : typed;
  await context.fleet.read();
  const ref = wishes.branch === undefined ? null : `refs/heads/${wishes.branch}`;
  const read = await drivers.source.look({ origin, ref }, (view) => readCommit(view, wishes.directory ?? ''), signal);
  if (!read.ok) return refused({ ...read.refusal, remedy: REMEDIES[read.refusal.code] ?? read.refusal.remedy });
  const { committed, ...found } = read.value;
  if (found.tracked.length === 0) {
    const reason = `${found.ref} has no file in ${wishes.directory ?? 'its tree'}.`;
    return refused(
      refusal('init-repository-unusable', reason, { remedy: 'Commit the program, or correct “Directory”.' }),
    );
  }
  const machine = await readMachine((name) => context.machine.account.environment[name]);
  const engine = await readEngine(found, fleet, (name) => context.machine.account.environment[name]);
  const controlGroups = drivers.hosts.local.hasControlGroups;
  const facts = { ...found, ...machine, ...engine, repository: origin, remote: null, untracked: [], controlGroups };
  const port = wishes.port ?? (await freePort(join(fleet, 'bindings')));
  const asked: Examination = { wishes, facts, committed, fleet, port, user: context.machine.user };
  const examined = await ask<Outcome<Examined>>(EXAMINER, asked, signal);
  if (!examined.ok) return examined;
  const { binding: text, checked, missing, users, directories, ...shown } = examined.value;
  const path = join(fleet, 'bindings', `${shown.target}.toml`);
  const replaced = await failedGuess(deps, shown.target, path, origin);
  const replaces = replaced !== null;
  const obstacles = await obstaclesOf(deps, examined.value, { file: path, port, replaced });
  const drafts = {
    fleet: { directory: fleet, text: null },
    recipe: { file: shown.recipe.path, text: checked.recipe },
    binding: { file: path, text: checked.binding },
  };
  const { faults } = missing.length > 0 ? { faults: [] } : await ask<DraftAnswer>(CHECKER, drafts, signal);
  const about = { schema: 'idunn.service-draft/v1', ref: found.ref, commit: found.commit } as const;
  const doubts = replaces ? [replacing(shown.target), ...shown.doubts] : shown.doubts;
  const draft = { ...about, ...shown, doubts, binding: { path, text }, digest: digestBytes(text), faults, obstacles };
  return ok({ draft, users, directories, replaces });
}

/** The text of a binding that was generated from this origin, was never edited, and never served. */
async function failedGuess({ unproven }: DraftDeps, target: string, file: string, origin: string) {
  const text = await readFile(file, 'utf8').catch(() => '');
  const isOurs = text.includes(`\norigin = ${quoted(origin)}\n`) && digestBytes(text) === (await unproven(target));
  return isOurs ? text : null;
}

/** Reads only the binding's own field, because its embedded recipe comes from the untrusted repository. */
function stateRootIn(binding: string | null, file: string): string | undefined {
  const parsed = binding === null ? null : parseBinding(binding, file);
  return parsed?.ok ? parsed.value.binding.state?.root : undefined;
}

const replacing = (target: string) => ({
  what: `${target} was added before, and has never served`,
  remedy: 'Adding it again replaces its binding with this one.',
});

async function readCommit({ ref, commit, files, read }: CommitView, prefix: string) {
  const top = prefix === '' ? '' : `${prefix}/`;
  const own = (all: typeof files) => all.flatMap(({ path }) => (path.startsWith(top) ? [path.slice(top.length)] : []));
  const tracked = own(files);
  const executable = own(files.filter(({ mode }) => mode === '100755'));
  const everything = () => Promise.resolve(files.map(({ path }) => path));
  const sources = await readSources({ prefix, tracked, executable, everything, read });
  const committed = (await read(posix.join(prefix, RECIPE), RECIPE_LIMIT_BYTES))?.toString('utf8') ?? null;
  return { ref, commit, prefix, tracked, ...sources, committed };
}

async function obstaclesOf(
  { context, isKnown }: DraftDeps,
  { target, recipe, missing, directories: [state] }: Examined,
  { file, port, replaced }: { readonly file: string; readonly port: number; readonly replaced: string | null },
): Promise<Refusal[]> {
  const found = missing.map((name) => refusal('service-program-missing', `The daemon has no ${name} to grant.`));
  const remedy = recipe.committed ? `Change target in ${recipe.path}, and commit it.` : 'Choose another name.';
  const hasFile = (await lstat(file).catch(() => null)) !== null;
  const isTaken = hasFile || context.fleet.last.targets.includes(target) || (await isKnown(target));
  if (target === OBSERVER_TARGET || (isTaken && replaced === null)) {
    const rest = hasFile ? `${remedy} To change that service, edit ${file}.` : remedy;
    return [...found, refusal('target-name-taken', `The fleet has a service ${target} already.`, { remedy: rest })];
  }
  // A service's name must not expose existing data, such as /srv/www. A root granted earlier was empty then.
  const inside = state === undefined ? [] : await readdir(state).catch(({ code }) => (code === 'ENOENT' ? [] : [code]));
  if (inside.length > 0 && state !== stateRootIn(replaced, file)) {
    const rest = `${remedy} To run on that data, use idunn init.`;
    found.push(refusal('target-name-taken', `${state} is there already, and not empty.`, { remedy: rest }));
  }
  if (!(await isFreePort(port))) {
    found.push(refusal('request-invalid', `Something listens on port ${port}.`, { remedy: 'Choose another port.' }));
  }
  return found;
}

async function ask<T>(program: URL, request: unknown, signal: AbortSignal): Promise<T> {
  const file = fileURLToPath(program);
  const options = { signal, timeout: ANSWER_MS, maxBuffer: ANSWER_LIMIT_BYTES };
  const running = promisify(execFile)(process.execPath, [...process.execArgv, file], options);
  running.child.stdin?.on('error', () => undefined).end(JSON.stringify(request));
  return JSON.parse((await running).stdout) as T;
}
