import { realpath, stat } from 'node:fs/promises';
import { delimiter, dirname, join, relative, sep } from 'node:path';
import type { HostNativeGrant } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { runToEnd } from '@idunn/kernel/programs';
import { isClosed } from '@idunn/system';
import { userWords } from '@idunn/system/user/setpriv';
import { giveHome, giveToSteps, letThrough, showToSteps } from '../bubblewrap/ownership.ts';
import { type Opening, openingWords } from '../git/opening.ts';
import type { StepContext } from './confinement.ts';
import type { StepUser } from './step-user.ts';

/** Timeout for one access check as the step's user, in milliseconds. */
const LOOK_MS = 10_000;

type RunContext = StepContext<HostNativeGrant>;

/**
 * Makes the steps' user the owner of the stage's directories, and ensures that it can reach them and the allowed
 * programs. Returns a command prefix, which is empty if the user can already reach them. Otherwise the prefix creates a
 * mount namespace in which closed parents, such as /root, contain only what the binding names.
 */
export async function letIn(
  { paths, tree, grant, program, request }: RunContext,
  user: StepUser,
  bubblewrap: string | null,
): Promise<Outcome<readonly string[]>> {
  const stages = dirname(paths.root);
  for (const path of [dirname(stages), stages, paths.root]) await letThrough(path);
  if (request.ownsTree !== true) await giveToSteps(tree, user, request.changeOwner);
  await giveHome(paths.home, user);
  await giveToSteps(paths.temporary, user);
  await showToSteps(paths.inputs);

  const programs = [program, ...Object.values(grant.allowedPrograms)];
  const searched = (grant.environment['PATH'] ?? '').split(delimiter).filter((path) => path.startsWith('/'));
  const stageOpening = await openingOf(paths.root, user);
  const named = [...programs, ...searched];
  const real = await Promise.all(named.map((path) => realpath(path).catch(() => null)));
  // Expose both the given path and its symlink target. A missing path is left for the step to report.
  const shown = named.flatMap((path, index) => {
    const at = real[index] ?? null;
    return at === null ? [] : [path, at];
  });
  const others = await Promise.all(shown.map((path) => openingOf(path, user)));
  const stage = stageOpening === null ? null : { ...stageOpening, shown: paths.root, writable: true };
  const openings = [stage, ...others].filter((opening) => opening !== null);
  if (openings.length === 0) return ok([]);

  const needed = [tree, program];
  // An ACL can grant more than the modes do, so test as the user.
  const asUser = userWords({ ...user, stateGid: null });
  const barred = await firstBarred(asUser, [...needed, ...named]);
  if (barred === null) return ok([]);
  const prefix = bubblewrap === null ? null : openingWords(bubblewrap, widest(openings), user);
  if (prefix !== null && (await firstBarred(prefix, needed)) === null) return ok(prefix);
  // The namespace is unavailable or did not help. Refuse only if the tree or the step's own program is out of reach.
  const path = await firstBarred(asUser, needed);
  return path === null ? ok([]) : refuseUnreachable(request.step.id, user, path);
}

function refuseUnreachable(step: string, { uid }: StepUser, path: string): Outcome<never> {
  const reason = `Step ${step} runs as user ${uid}, because Idunn is root, and that user cannot get to ${path}.`;
  const remedy = `Install bubblewrap where it may mount, or run setfacl -m u:${uid}:x on each directory on the way.`;
  return refused(refusal('step-not-started', reason, { remedy }));
}

/**
 * A directory is closed if the user may not enter it. Returns the opening that exposes the entry below the last closed
 * directory on the path, or `null` if none is closed.
 */
async function openingOf(path: string, user: StepUser): Promise<Opening | null> {
  const closedParents: string[] = [];
  for (let at = dirname(path); at !== '/'; at = dirname(at)) {
    if (await isClosed(at, { ...user, stateGid: null })) closedParents.unshift(at);
  }
  const [first, last = first] = [closedParents[0], closedParents.at(-1)];
  if (first === undefined || last === undefined) return null;
  return { closed: first, shown: join(last, relative(last, path).split(sep)[0] ?? ''), writable: false };
}

/** One opening per path, with parents before their children. */
function widest(openings: readonly Opening[]): readonly Opening[] {
  const byPlace = new Map<string, Opening>();
  for (const opening of openings) if (!byPlace.has(opening.shown)) byPlace.set(opening.shown, opening);
  return [...byPlace.values()].toSorted((a, b) => a.shown.length - b.shown.length);
}

/** The first path that fails `test -x` under the command prefix `words`, or `null` if all pass. */
async function firstBarred(words: readonly string[], paths: readonly string[]): Promise<string | null> {
  const [file = '', ...rest] = words;
  for (const path of new Set(paths)) {
    // A missing path is left for the step to report.
    if ((await stat(path).catch(() => null)) === null) continue;
    const look = await runToEnd(file, [...rest, '/usr/bin/test', '-x', path], { env: {}, limitMs: LOOK_MS });
    if (look.error !== null) return path;
  }
  return null;
}
