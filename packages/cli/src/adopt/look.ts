// Inspects a running systemd unit for `idunn adopt`, and finds its repository and its data.

import { existsSync, realpathSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import type { Look, Properties, Service, UnitName } from '@idunn/install/adopt';
import { decline, findData, readService } from '@idunn/install/adopt';
import type { CommonOptions } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { readPrograms, readRepository } from '../edge/repository.ts';

export interface AdoptOptions extends CommonOptions {
  readonly user?: boolean;
  readonly target?: string;
  readonly repository?: string;
  readonly port?: number;
  readonly store?: readonly (readonly [id: string, path: string])[];
  readonly health?: string;
  readonly tcp?: boolean;
  readonly yes?: boolean;
  readonly print?: boolean;
  readonly back?: boolean;
  readonly finish?: boolean;
}

export async function look(
  environment: Environment,
  unit: UnitName,
  properties: Properties,
  options: AdoptOptions,
): Promise<Answer<Look>> {
  const read = await readService(unit, properties);
  if (!read.ok) return read;
  const service = read.value;
  const givenPaths = [...(options.store ?? []).map(([, path]) => path), options.repository ?? '.'];
  const missingPath = givenPaths.find((path) => !existsSync(resolve(environment.directory, path)));
  if (missingPath !== undefined) {
    return decline('words-invalid', `${missingPath} does not exist.`, 'Correct the path.');
  }

  const real = (path: string): string => realpathSync(resolve(environment.directory, path));
  const named = new Map((options.store ?? []).map(([id, path]) => [id, real(path)]));
  const places = options.repository === undefined ? searchDirectories(service) : [real(options.repository)];
  let repository: Pick<Look, 'directory' | 'owner' | 'facts'> | undefined;
  for (const directory of places) {
    const { uid, gid } = await stat(directory);
    // Git runs as the repository's owner, because a repository's settings can start programs.
    const gitUser = environment.root && uid !== 0 ? { uid, gid } : undefined;
    const variable = (name: string): string | undefined => environment.variable(name);
    const read = await readRepository(directory, variable, gitUser);
    const facts = read.ok ? answered({ ...read.value, ...(await readPrograms(variable)) }) : read;
    // Use the first directory that is a repository. If none is, keep the first directory and its refusal.
    if (repository === undefined || facts.ok) repository = { directory, owner: { uid, gid }, facts };
    if (facts.ok) break;
  }
  if (repository === undefined) throw new TypeError('a process has a directory');

  const data = findData(service, repository.facts.ok ? repository.facts.value : null, named);
  return answered({ service, data, named, ...repository });
}

/** Where to look for the repository: the working directory, then the directories of files in the command. */
const searchDirectories = ({ directory, argv }: Service): readonly string[] => [
  directory,
  ...argv.filter((word) => /^\/(?!usr\/|bin\/)/.test(word) && existsSync(word)).map((word) => dirname(word)),
];
