import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { LaunchRequest } from '@idunn/authority';
import type * as ComposeDriver from '@idunn/drivers/compose';
import type { ExecPort } from '../exec/port.ts';
import type { HostOptions } from '../options.ts';
import type { LoadedProjects, Projects } from './projects.ts';

type OfProject<Read> = Read extends (context: never, target: string, ...rest: infer Rest) => Promise<infer Answer>
  ? (target: string, ...rest: Rest) => Promise<Answer>
  : never;

/** The containers of this machine's Compose projects. Ask about a target only if `has` is true. */
export interface ProjectContainers {
  has(target: string): boolean;
  readonly status: OfProject<typeof ComposeDriver.projectStatus>;
  readonly usage: OfProject<typeof ComposeDriver.projectUsage>;
  readonly writes: OfProject<typeof ComposeDriver.projectWrites>;
  readonly ownData: OfProject<typeof ComposeDriver.projectOwnData>;
  readonly tidyKept: OfProject<typeof ComposeDriver.tidyKept>;
  readonly saveEdits: OfProject<typeof ComposeDriver.saveProjectEdits>;
  readonly database: OfProject<typeof ComposeDriver.containerDatabase>;
  readonly probe: OfProject<typeof ComposeDriver.probeContainers>;
  readonly newerImages: OfProject<typeof ComposeDriver.newerImages>;
  readonly stopRestarted: OfProject<typeof ComposeDriver.stopRestarted>;
}

export interface WatchedProjects {
  readonly containers: ProjectContainers;
  /** Follows the containers of a launch that has started. */
  follow(request: LaunchRequest): Promise<void>;
  /** Adds the containers' last lines to `own`, the tail of an activation's log. */
  withContainerLines(target: string, own: readonly string[], lines: number): Promise<readonly string[]>;
  readonly exec: ExecPort;
  clearExec(run: string): Promise<void>;
  clearExecs(): Promise<void>;
  close(): void;
}

export function watchProjects(projects: Projects, { directories }: Pick<HostOptions, 'directories'>): WatchedProjects {
  let loaded: LoadedProjects | undefined;
  const execs = join(directories.runtime, 'project-execs');
  const using = async <T>(
    act: (driver: LoadedProjects['driver'], context: LoadedProjects['context']) => Promise<T>,
  ) => {
    loaded ??= await projects.load();
    return act(loaded.driver, loaded.context);
  };
  return {
    containers: {
      has: (target) => projects.has(target),
      status: (...asked) => using((driver, context) => driver.projectStatus(context, ...asked)),
      usage: (target) => using((driver, context) => driver.projectUsage(context, target)),
      writes: (target) => using((driver, context) => driver.projectWrites(context, target)),
      ownData: (target) => using((driver, context) => driver.projectOwnData(context, target)),
      tidyKept: (...request) => using((driver, context) => driver.tidyKept(context, ...request)),
      saveEdits: (target) => using((driver, context) => driver.saveProjectEdits(context, target)),
      database: (...request) => using((driver, context) => driver.containerDatabase(context, ...request)),
      probe: (...request) => using((driver, context) => driver.probeContainers(context, ...request)),
      newerImages: (...asked) => using((driver, context) => driver.newerImages(context, ...asked)),
      stopRestarted: (...request) => using((driver, context) => driver.stopRestarted(context, ...request)),
    },
    follow: ({ target, release, launch, activation: { activation } }) =>
      using((driver, context) => {
        const noted = { target, release, launch, activation, atMs: context.clock.wallMs() };
        return driver.watcherOf(context).secretsOf(target).launched(noted);
      }),
    async withContainerLines(target, own, lines) {
      const tail = await using((driver, context) => driver.containersTail(context, target, lines));
      // A failed start has already quoted the container in the activation's log, so those lines are not added again.
      const news = tail.filter((line) => !own.some((told) => told.endsWith(line.replace(/^\S+ \| /, ''))));
      return [...news, ...own.filter((line) => line !== '')].slice(-lines);
    },
    exec: { start: (orders) => using((driver, context) => driver.startProjectExec(context, orders)) },
    async clearExec(run) {
      if (!existsSync(join(execs, run))) return;
      await using((driver, context) => driver.clearProjectExec(context, run));
    },
    async clearExecs() {
      for (const run of existsSync(execs) ? readdirSync(execs) : []) {
        await using((driver, context) => driver.clearProjectExec(context, run));
      }
    },
    close: () => loaded?.driver.watcherOf(loaded.context).close(),
  };
}
