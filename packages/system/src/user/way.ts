import { dirname } from 'node:path';
import { type LaunchContract, packagedOf, type StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { makeDirectory } from '../files.ts';
import { letPass } from './give.ts';
import { isClosed } from './modes.ts';
import type { RunsAs } from './setpriv.ts';

/** The paths of one launch. */
interface LaunchPaths {
  readonly launch: LaunchContract;
  readonly state: StateContract | null;
  readonly activationDirectory: string;
  readonly artifactFile: (artifact: string, path: string) => string;
}

/** Lets a program's user traverse to its activation directory, and refuses if it cannot reach a path that it needs. */
export async function openWay(context: LaunchPaths, runs: RunsAs | null): Promise<Outcome<'passable'>> {
  const { launch, state, activationDirectory } = context;
  if (runs === null) return ok('passable');
  const { program } = launch;
  const packaged = packagedOf(program);
  await makeDirectory(dirname(activationDirectory));
  await letPass(dirname(activationDirectory));
  const paths = [
    activationDirectory,
    ...(packaged === null ? [] : [context.artifactFile(packaged.artifact, packaged.path)]),
    ...(program.kind === 'interpreter' && program.origin === 'host' ? [program.path] : []),
    ...(state === null ? [] : [state.root]),
  ];
  for (const path of paths) {
    const passable = await checkPassable(path, runs);
    if (!passable.ok) return passable;
  }
  return ok('passable');
}

/** Refuses a path which the user cannot reach, and names the directory that stops it. */
async function checkPassable(path: string, runs: RunsAs): Promise<Outcome<'passable'>> {
  for (let ancestor = dirname(path); ; ancestor = dirname(ancestor)) {
    if (await isClosed(ancestor, runs)) {
      return refused(
        refusal('workload-path-closed', `User ${runs.uid} cannot pass through ${ancestor} on the way to ${path}.`),
      );
    }
    if (ancestor === '/') return ok('passable');
  }
}
