// The project under plain Compose, whose operator makes a backup by copying every mount.
import { execFile } from 'node:child_process';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import { pathIn } from './containers.ts';
import type { Site } from './files.ts';
import type { Project } from './project.ts';
import { Side } from './side.ts';

const copyContents = (from: string, to: string) => promisify(execFile)('cp', ['--archive', `${from}/.`, to]);

export class PlainSide extends Side {
  #backups = 0;

  constructor(project: Project, site: Site) {
    super(project, site, site.name);
  }

  async compose(...words: readonly string[]): Promise<void> {
    await docker('compose', '--project-directory', this.site.directory, '--project-name', this.site.name, ...words);
  }

  async backUp(): Promise<void> {
    for (const { live, copy } of this.#mounts(this.#backups++)) {
      await mkdir(copy, { recursive: true });
      await copyContents(live, copy);
    }
  }

  /** New containers get the volumes of the old ones, also the anonymous ones. */
  recreate(): Promise<void> {
    return this.compose('up', '--detach', '--force-recreate');
  }

  async restore(backup: number): Promise<void> {
    await this.recreate();
    if ((await this.settle()) === null) throw new Error('the project does not start again under plain Compose');
    for (const { live, copy } of this.#mounts(backup)) {
      for (const name of await readdir(live)) await rm(join(live, name), { recursive: true });
      await copyContents(copy, live);
    }
  }

  #mounts(backup: number): readonly { readonly live: string; readonly copy: string }[] {
    return this.containers.flatMap((container, index) =>
      container.places
        .filter(({ storage }) => storage !== 'own')
        .map(({ path }) => ({
          live: pathIn(container, path),
          copy: join(`${this.site.directory}-backups`, String(backup), String(index), path),
        })),
    );
  }
}
