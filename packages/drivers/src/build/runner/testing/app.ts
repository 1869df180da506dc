import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Digest } from '@idunn/kernel';
import { releaseDirectory } from '@idunn/release';
import { temporary } from '../../git/testing/repository.ts';
import { appRepository, bench, bindingText, never, silent, valueOf } from './fleet.ts';

export async function app(context: TestContext, id?: string, origin?: string) {
  const { repository, first } = await appRepository(origin ?? join(await temporary(context), 'origin'));
  const made = await bench(context, {
    ...(id === undefined ? {} : { id }),
    bindings: { app: bindingText(repository.path, first) },
  });
  const plan = async (ref?: string) =>
    valueOf(await made.release.plan({ target: 'app', ...(ref === undefined ? {} : { ref }) }, never())).plan;
  const seal = async () => valueOf(await made.release.seal(await plan(), never(), silent));
  const directory = (release: Digest): string => releaseDirectory(made.fleet.directories.releases, release);
  return { ...made, repository, first, plan, seal, directory };
}
