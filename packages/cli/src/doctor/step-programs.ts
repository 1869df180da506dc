import { access, constants, realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type BoundInterpreter, boundInterpreters, type DoctorCheck } from '@idunn/client';
import { note } from './check.ts';

/** Finds targets whose steps run under a different Node or Python than the program. Such a build may not start. */
export async function stepPrograms(fleet: string, targets: readonly string[]): Promise<readonly DoctorCheck[]> {
  const checks = targets.map(async (target) => {
    const bound = await boundInterpreters(fleet, target);
    return (await Promise.all(bound.map((interpreter) => checkInterpreter(target, interpreter)))).flat();
  });
  return (await Promise.all(checks)).flat();
}

async function checkInterpreter(
  target: string,
  { name, path, steps }: BoundInterpreter,
): Promise<readonly DoctorCheck[]> {
  const programFile = await realpath(path).catch(() => null);
  const checks = Object.entries(steps).map(
    async ([profile, { file, directories }]): Promise<readonly DoctorCheck[]> => {
      const places = [...(file === null ? [] : [file]), ...directories.map((directory) => join(directory, name))];
      const started = await firstExecutable(places);
      if (programFile === null || started === null || (await realpath(started)) === programFile) return [];
      const mismatch = `steps of ${target} run under ${started}, and the program under ${path}`;
      const what = `${mismatch}: native packages may not fit`;
      const where = `under [runner.${profile}] of its binding`;
      return [
        note('step programs', what, `Put ${dirname(path)} first in the PATH ${where}, and name the same file there.`),
      ];
    },
  );
  return (await Promise.all(checks)).flat();
}

async function firstExecutable(files: readonly string[]): Promise<string | null> {
  for (const file of files) {
    const runs = await access(file, constants.X_OK).then(
      () => true,
      () => false,
    );
    if (runs) return file;
  }
  return null;
}
