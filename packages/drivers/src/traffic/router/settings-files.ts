import { mkdir, rm } from 'node:fs/promises';
import { type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';
import { syncPath } from '@idunn/release';
import {
  accessDirectory,
  accessFiles,
  type RouteSettings,
  readRouteSettings,
  routeSettingsDirectory,
  routeSettingsFile,
  targetsWithRouteSettings,
} from '@idunn/router';

export type { RouteSettings };

/** The daemon's side of the files that the router keeps or reads for each target. */
export interface RouteFiles {
  /** The targets that have settings. */
  targets(): readonly string[];
  /** Throws if the file cannot be read. */
  read(target: string): RouteSettings | null;
  /** Writes durably. `null` removes the file. */
  write(target: string, settings: RouteSettings | null): Promise<Outcome<'written'>>;
  accessFiles(target: string): readonly [current: string, earlier: string];
}

export function routeFiles(router: { readonly stateFile: string; readonly logFile: string }): RouteFiles {
  const directory = routeSettingsDirectory(router.stateFile);
  return {
    targets: () => targetsWithRouteSettings(directory),
    read: (target) => readRouteSettings(directory, target),
    accessFiles: (target) => accessFiles(accessDirectory(router.logFile), target),
    async write(target, settings) {
      const file = routeSettingsFile(directory, target);
      const failed = (why: string): Outcome<never> =>
        refused(refusal('route-settings-not-written', `${file} could not be written: ${why}.`));
      try {
        await mkdir(directory, { recursive: true, mode: 0o700 });
        const written = settings === null ? null : await replaceFile(file, `${JSON.stringify(settings)}\n`);
        if (written?.kind === 'failed') return failed(written.because);
        if (written === null) await rm(file, { force: true }).then(() => syncPath(directory));
        return ok('written');
      } catch (error) {
        return failed(String(error));
      }
    },
  };
}
