import { resolve } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import type { Context } from '../context.ts';
import { openClone } from '../edge/clone.ts';
import { bytes, short, someFiles } from '../render/format.ts';
import { printable } from '../render/print.ts';

export interface PushOptions {
  readonly from: string;
  readonly ref?: string;
  /** Set for a plan, so that a later plain `up` does not deploy the pushed commit. */
  readonly preview?: boolean;
}

/**
 * `--from DIRECTORY`: sends the daemon the objects that it lacks for a commit of a clone, and returns the commit's id.
 */
export async function push(
  { environment, client, json }: Pick<Context, 'environment' | 'client' | 'json'>,
  target: string,
  { from, ref = 'HEAD', preview = false }: PushOptions,
): Promise<Answer<string>> {
  const say = (line: string): void => void (json || environment.err.write(`${line}\n`));
  const directory = resolve(environment.directory, from);
  const clone = await openClone(directory, ref);
  if (!clone.ok) return clone;
  const { commit, changed, untracked } = clone.value;
  if (changed.length > 0) {
    return declined(
      'push-dirty',
      `${directory} has changes that are not committed: ${someFiles(changed)}`,
      'Commit the changes, or put them aside with git stash.',
    );
  }
  const known = await client.pushes(target);
  if (!known.ok) return known;
  if (untracked.length > 0) say(`Not tracked, so no part of this build: ${printable(someFiles(untracked))}.`);
  say(`Pushing ${short(commit)} to ${target}${known.value.commits.length === 0 ? ', with its whole history' : ''}.`);
  const pushed = await client.push(
    target,
    preview ? { commit, preview } : { commit },
    clone.value.pack(known.value.commits),
  );
  if (!pushed.ok) return pushed;
  say(`Pushed ${bytes(pushed.value.bytes)}.`);
  return answered(commit);
}
