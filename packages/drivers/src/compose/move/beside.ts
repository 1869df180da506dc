// Asks before a take-over copies a path that the old project writes outside its folder. A program of the machine may
// use it too, and nothing shows one that only runs at night.
import { consentTo, type Question } from '@idunn/kernel';
import type { ComposeModel } from '../model.ts';
import { pathName } from '../read/changes.ts';
import { mountedPaths } from '../read/paths.ts';
import { managerOf } from './outside-tools.ts';
import type { PlainContainer } from './plain-project.ts';
import { oldSourceOf } from './read-only.ts';

export async function besideQuestions(
  target: string,
  containers: readonly Pick<PlainContainer, 'service' | 'mounts' | 'labels'>[],
  model: ComposeModel,
): Promise<readonly Question[]> {
  // Such a tool gives each project a folder around its checkout, as Dokploy does for `../files`.
  const unmanaged = containers.filter((one) => managerOf(one) === null);
  const questions = new Map<string, Question>();
  for (const mount of mountedPaths(model, () => 'untracked')) {
    const source = mount.inTree === null && mount.isWritable ? await oldSourceOf(unmanaged, mount) : null;
    if (source === null) continue;
    questions.set(mount.inData, {
      consent: consentTo('copy', pathName(mount)),
      danger:
        `${pathName(mount)} lies outside the project’s folder. ${target} would get a copy, and any other program ` +
        `would go on using the original. To go on sharing it, mount it as ${source}.`,
    });
  }
  return [...questions.values()];
}
