import { resolve } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import type { Context } from '../context.ts';
import { type Clone, openClone } from '../edge/clone.ts';
import { bytes, short, someFiles } from '../render/format.ts';
import { printable } from '../render/print.ts';

export interface PushOptions {
  readonly from: string;
  readonly ref?: string;
  /** Set for a plan, so that a later plain `up` does not deploy the pushed commit. */
  readonly preview?: boolean;
  /**
   * The live commit. A clone that is behind it is refused, because deploying that clone would undo a colleague's work.
   */
  readonly notBehind?: string;
  /** Allows uncommitted changes. The caller then tells the user that they are left out. */
  readonly mayHaveChanges?: boolean;
  /** The caller compares the folder with the server, and names the untracked files that matter. */
  readonly isCompared?: boolean;
}

/**
 * `--from DIRECTORY`: sends the daemon the objects that it lacks for a commit of a clone, and returns the commit's id.
 */
export async function push(
  { environment, client, json }: Pick<Context, 'environment' | 'client' | 'json'>,
  target: string,
  { from, ref = 'HEAD', preview = false, notBehind, mayHaveChanges = false, isCompared = false }: PushOptions,
): Promise<Answer<string>> {
  const say = (line: string): void => void (json || environment.err.write(`${line}\n`));
  const directory = resolve(environment.directory, from);
  const clone = await openClone(directory, ref);
  if (!clone.ok) return clone;
  const { commit, changed, untracked } = clone.value;
  if (changed.length > 0 && !mayHaveChanges) {
    return declined(
      'push-dirty',
      `${directory} has changes that are not committed: ${someFiles(changed)}`,
      'Commit the changes, or put them aside with git stash.',
    );
  }
  if (notBehind !== undefined && (await clone.value.isBehind(notBehind))) {
    return declined(
      'push-repository-unusable',
      `${target} runs ${short(notBehind)}, and this clone is behind that commit`,
      'Run git pull, or ask who deployed it. To deploy this clone’s HEAD all the same, add: --from .',
    );
  }

  const pushes = await client.pushes(target);
  if (!pushes.ok) return pushes;
  if (untracked.length > 0 && !mayHaveChanges && !isCompared)
    say(`Not tracked, so no part of this build: ${printable(someFiles(untracked))}.`);
  say(`Pushing ${short(commit)} to ${target}${pushes.value.commits.length === 0 ? ', with its whole history' : ''}.`);
  // Only a Compose project needs the tags, because no other build sees the Git history.
  const isProject = pushes.value.project !== undefined;
  const tags = isProject ? await clone.value.tags() : [];
  const pushed = await client.push(
    target,
    { commit, ...(preview && { preview }), ...(tags.length > 0 && { tags: tags.join(',') }) },
    clone.value.pack(pushes.value.commits),
  );
  if (!pushed.ok) return pushed;
  say(`Pushed ${bytes(pushed.value.bytes)}.`);
  const failures = isProject ? await pushSubmodules(client, target, clone.value, pushes.value.commits) : [];
  // The binding may name an origin for such a submodule. If it does not, the deployment is refused.
  for (const failure of failures) environment.err.write(`warning: ${printable(failure)}\n`);
  return answered(commit);
}

/** Pushes the submodules as the commit records them, so that the server needs no login for their origins. */
async function pushSubmodules(
  client: Context['client'],
  target: string,
  clone: Clone,
  known: readonly string[],
): Promise<readonly string[]> {
  const failures: string[] = [];
  for (const { directory, commit } of await clone.submodules()) {
    const inner = await openClone(directory, commit);
    if (!inner.ok) continue;
    const pushed = known.includes(commit)
      ? null
      : await client.push(target, { commit, submodule: true }, inner.value.pack(known));
    if (pushed?.ok === false) {
      const unshallow = `Run: ${shellLine(['git', '-C', directory, 'fetch', '--unshallow'])}`;
      const { code, reason, remedy } = pushed.refusal;
      failures.push(
        `The submodule ${directory} was not pushed. ${reason} ${code === 'source-shallow' ? unshallow : remedy}`,
      );
    }
    failures.push(...(await pushSubmodules(client, target, inner.value, known)));
  }
  return failures;
}
