import { realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { LaunchRequest, ProcessHandle } from '@idunn/authority';
import { acceptFlags, unanswered } from '@idunn/kernel';
import { strayDatabases } from '@idunn/kernel/ownership';
import { type Hierarchy, members } from '@idunn/system';
import { searchFor, strayQuestion, treeOf } from '../rehearsal/start/outside-stores.ts';
import type { ProcessDriverOptions } from './options.ts';
import { processFiles } from './process-files.ts';

/** The time limit of the search. It is short, because a deployment waits for it within `deadlines.route_ms`. */
const SEARCH_MS = 1_000;

/**
 * Searches a running stateless program for databases, as a rehearsal would. A read error never fails the deployment.
 * Returns `null` if the search was cut short before it found any.
 */
export async function warningsAbout(
  { activation, identity: { pid, controlGroup } }: ProcessHandle,
  { release, launch, accept }: Pick<LaunchRequest, 'release' | 'launch'> & { readonly accept?: readonly string[] },
  { roots, timers, artifactFile }: ProcessDriverOptions,
  unified: Hierarchy | null,
): Promise<readonly string[] | null> {
  const late = new AbortController();
  const cancel = timers.after(SEARCH_MS, () => late.abort());
  try {
    const tree = treeOf(launch, (artifact) => artifactFile(release, artifact, ''));
    // Resolve links first: under /proc/PID/root, an absolute link would lead out of the program's mounts.
    const view = { launch, state: null, tree: tree && (await realpath(tree)) };
    const { uid } = await stat(`/proc/${pid}`);
    const { mtimeMs: sinceMs } = await stat(processFiles(roots.runtime, activation).ticket);
    const pids = controlGroup === null || unified === null ? [pid] : members(join(unified.mount, controlGroup));
    const files = await strayDatabases(searchFor(view, uid), { pids, sinceMs, root: `/proc/${pid}/root` }, late.signal);
    const questions = files.map((file) => strayQuestion(file, view));
    const open = unanswered(questions, accept);
    if (open.length === 0 && late.signal.aborted) return null;
    return open.map(
      ({ consent, danger }) => `${danger}\nIf it may be lost, run idunn up with ${acceptFlags([consent])}`,
    );
  } catch {
    return null;
  } finally {
    cancel();
  }
}
