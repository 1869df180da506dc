import { execFile } from 'node:child_process';
import { realpath, stat } from 'node:fs/promises';
import { delimiter, dirname, join, relative, sep } from 'node:path';
import { promisify } from 'node:util';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { HostNativeGrant } from '@idunn/release';
import { isClosed } from '../../system/user/modes.ts';
import { userWords } from '../../system/user/words.ts';
import { giveToSteps, letThrough, showToSteps } from '../bubblewrap/ownership.ts';
import { type Opening, openingWords } from '../git/opening.ts';
import type { StepContext } from './confinement.ts';
import type { StepUser } from './step-user.ts';

/** How long one look of the step's user may take, in milliseconds. */
const LOOK_MS = 10_000;

type RunContext = StepContext<HostNativeGrant>;

/**
 * Gives the stage's places to the user of the steps, and finds its way to them and to the admitted programs. Answers
 * words before argv: none where the user gets there by itself, else a mount namespace in which what lies on the way and
 * is closed, such as /root, holds nothing but what the binding names.
 */
export async function letIn(
  { paths, tree, grant, program, request }: RunContext,
  user: StepUser,
  bubblewrap: string | null,
): Promise<Outcome<readonly string[]>> {
  const stages = dirname(paths.root);
  for (const path of [dirname(stages), stages, paths.root]) await letThrough(path);
  for (const part of [tree, paths.home, paths.temporary]) await giveToSteps(part, user);
  await showToSteps(paths.inputs);
  const programs = [program, ...Object.values(grant.allowedPrograms)];
  const searched = (grant.environment['PATH'] ?? '').split(delimiter).filter((path) => path.startsWith('/'));
  const own = await openingOf(paths.root, user);
  const named = [...programs, ...searched];
  const real = await Promise.all(named.map((path) => realpath(path).catch(() => null)));
  // By the name that is used, and where links lead; what is not there is the step's to find out.
  const shown = named.flatMap((path, index) => {
    const at = real[index] ?? null;
    return at === null ? [] : [path, at];
  });
  const others = await Promise.all(shown.map((path) => openingOf(path, user)));
  const stage = own === null ? null : { ...own, shown: paths.root, writable: true };
  const openings = [stage, ...others].filter((opening) => opening !== null);
  if (openings.length === 0) return ok([]);
  const needed = [tree, program];
  // A list of access rights can say more than the modes do: the user itself tries.
  const plain = userWords({ ...user, stateGid: null });
  const barred = await firstBarred(plain, [...needed, ...named]);
  if (barred === null) return ok([]);
  const opened = bubblewrap === null ? null : openingWords(bubblewrap, widest(openings), user);
  if (opened !== null && (await firstBarred(opened, needed)) === null) return ok(opened);
  const path = await firstBarred(plain, needed);
  return path === null ? ok([]) : closed(request.step.id, user, path);
}

function closed(step: string, { uid }: StepUser, path: string): Outcome<never> {
  const reason = `Step ${step} runs as user ${uid}, because Idunn is root, and that user cannot get to ${path}.`;
  const remedy = `Install bubblewrap where it may mount, or run setfacl -m u:${uid}:x on each directory on the way.`;
  return refused(refusal('step-not-started', reason, { remedy }));
}

/** The entry below the last closed directory on the way to a path; `null` where none is closed. */
async function openingOf(path: string, user: StepUser): Promise<Opening | null> {
  const barring: string[] = [];
  for (let at = dirname(path); at !== '/'; at = dirname(at)) {
    if (await isClosed(at, { ...user, stateGid: null })) barring.unshift(at);
  }
  const [first, last = first] = [barring[0], barring.at(-1)];
  if (first === undefined || last === undefined) return null;
  return { closed: first, shown: join(last, relative(last, path).split(sep)[0] ?? ''), writable: false };
}

/** One for each place; what holds another comes first. */
function widest(openings: readonly Opening[]): readonly Opening[] {
  const byPlace = new Map<string, Opening>();
  for (const opening of openings) if (!byPlace.has(opening.shown)) byPlace.set(opening.shown, opening);
  return [...byPlace.values()].toSorted((a, b) => a.shown.length - b.shown.length);
}

async function firstBarred(words: readonly string[], paths: readonly string[]): Promise<string | null> {
  const [file = '', ...rest] = words;
  for (const path of new Set(paths)) {
    // What is not there is the step's to find out.
    if ((await stat(path).catch(() => null)) === null) continue;
    const look = promisify(execFile)(file, [...rest, '/usr/bin/test', '-x', path], { env: {}, timeout: LOOK_MS });
    const enters = await look.then(
      () => true,
      () => false,
    );
    if (!enters) return path;
  }
  return null;
}
