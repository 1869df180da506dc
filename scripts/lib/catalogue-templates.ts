// Reads a repository's templates with the daemon's own code for catalogues.
import { join, resolve } from 'node:path';
import { Catalogues, filesOfTemplate } from '@idunn/daemon/testing';
import { createGitSource } from '@idunn/drivers';
import { systemClock } from '@idunn/kernel';
import type { Template } from './compose-templates.ts';

/** `work` is a directory for the fetched list. */
export async function templatesOfCatalogue(repository: string, work: string): Promise<readonly Template[]> {
  const clock = systemClock();
  const reading = () => ({ uid: process.getuid?.() ?? 0, reader: null, originOwners: [] });
  const places = { cache: join(work, 'git/source'), stages: join(work, 'stages') };
  const catalogues = new Catalogues({
    source: createGitSource({ git: '/usr/bin/git', ...places, clock, reading }),
    settings: async () => [{ name: 'measured', origin: resolve(repository) }],
    directory: join(work, 'catalogues'),
    clock,
    stopped: new AbortController().signal,
  });
  const startMs = clock.monotonicMs();
  const {
    apps,
    catalogues: [state],
  } = await catalogues.list();
  if (state?.failure) throw new Error(state.failure);
  const [logos, seconds] = [apps.filter(({ hasLogo }) => hasLogo), (clock.monotonicMs() - startMs) / 1_000];
  console.log(`Fetched ${apps.length} apps and ${logos.length} logos of ${state?.commit} in ${seconds.toFixed(1)} s`);

  const templates: Template[] = [];
  for (const { id, name } of apps) {
    const found = await catalogues.find(id);
    const made = found.ok ? filesOfTemplate(found.value) : found;
    const files = Object.fromEntries(made.ok ? made.value.map(({ path, text }) => [path, text]) : []);
    const refusal = !made.ok && { refusal: made.refusal };
    templates.push({ name, files, variables: {}, isForCoolify: true, isFromCatalogue: true, ...refusal });
  }
  return templates;
}
