// A project that plain Compose runs on the tests' Docker host, before Idunn takes it over or after it has moved out.
import { execFileSync } from 'node:child_process';
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { ALL_ON_AGENT } from './compose-agent.ts';
import { docker } from './compose-host.ts';
import type { Project } from './compose-project.ts';

export interface PlainProject extends AsyncDisposable {
  readonly directory: string;
  compose(...words: readonly string[]): Promise<string>;
  /** As `web running always`, sorted. */
  states(): Promise<readonly string[]>;
}

const STATE =
  '{{index .Config.Labels "com.docker.compose.service"}} {{.State.Status}} {{.HostConfig.RestartPolicy.Name}}';

function plainAt(directory: string): PlainProject {
  const compose: PlainProject['compose'] = (...words) => docker('compose', '--project-directory', directory, ...words);
  return {
    directory,
    compose,
    async states() {
      const ids = (await compose('ps', '--all', '--quiet')).split('\n');
      return (await docker('inspect', '--format', STATE, ...ids)).split('\n').toSorted();
    },
    [Symbol.asyncDispose]: async () => void (await compose('down', '--volumes', '--timeout', '0')),
  };
}

/** Runs Compose in `folder` of a clone that has this name. Only that clone has the `untracked` files. */
export async function runPlain(
  { fleet, repository }: Project,
  name: string,
  untracked: Readonly<Record<string, string>> = {},
  folder: string = '.',
): Promise<PlainProject> {
  const clone = join(fleet.work, 'plain', name);
  const plain = plainAt(join(clone, folder));
  git(repository, 'clone', '--quiet', '.', clone);
  for (const [path, text] of Object.entries(untracked)) await writeFile(join(plain.directory, path), text);
  await plain.compose('up', '--detach', '--wait');
  return plain;
}

/** Follows the guide's steps for moving out. Returns the backup too. */
export async function moveOut(project: Project): Promise<PlainProject & { readonly backup: string }> {
  const top = join(project.fleet.work, `${project.name}-out`);
  const [backup, plain] = [`${top}.tar.gz`, plainAt(join(top, 'state/data/plain'))];
  await project.must('down', project.name);
  // An agent writes only where its owner allows it.
  if (ALL_ON_AGENT) await copyFile(JSON.parse(await project.must('backup', project.name, '--json')).file, backup);
  else await project.must('backup', project.name, '--to', backup);
  await mkdir(top);
  execFileSync('tar', ['-xzpf', backup, '--numeric-owner'], { cwd: top });
  execFileSync('cp', ['-r', 'secrets/.', '.'], { cwd: plain.directory });
  await plain.compose('create');
  await project.must('remove', project.name, '--confirm', project.name, '--no-backup', '--delete-state');
  await plain.compose('up', '--detach', '--wait');
  return { ...plain, backup };
}
