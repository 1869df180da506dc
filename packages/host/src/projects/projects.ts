import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { visitorProgram } from '@idunn/attendant';
import { dockerConfigOf } from '@idunn/config';
import type * as ComposeDriver from '@idunn/drivers/compose';
import { releaseDirectory } from '@idunn/release';
import { findBubblewrap, type InBackground } from '@idunn/system';
import type { HostOptions } from '../options.ts';

export interface LoadedProjects {
  readonly driver: typeof ComposeDriver;
  readonly context: ComposeDriver.ComposeContext;
}

/** The Compose projects of this machine. A machine without any never loads their driver. */
export interface Projects {
  load(): Promise<LoadedProjects>;
  /** Whether this target was built or run as a project here, and has not been removed since. */
  has(target: string): boolean;
  hasAny(): boolean;
}

export function createProjects(options: HostOptions, inBackground: InBackground): Projects {
  const directory = join(options.directories.state, 'projects');
  let loading: Promise<LoadedProjects> | undefined;
  return {
    load: () => (loading ??= loadProjects(options, inBackground)),
    has: (target) => existsSync(join(directory, target)),
    hasAny: () => existsSync(directory),
  };
}

async function loadProjects(options: HostOptions, inBackground: InBackground): Promise<LoadedProjects> {
  const { name: fleet, directories, environment, settings, secrets, hidden, clock, timers, ids } = options;
  const [driver, containers] = await Promise.all([
    import('@idunn/drivers/compose'),
    import('@idunn/drivers/containers'),
  ]);
  // The socket is looked up at each use, because the operator may start or configure Docker after a refusal.
  const socket = (): string => settings().containers?.socket ?? '/run/docker.sock';
  const configFile = dockerConfigOf({ environment, home: secrets.home ?? '/' });
  const context: ComposeDriver.ComposeContext = {
    // An agent's name is FLEET.MACHINE, and Compose allows no dot in a project's name.
    fleet: fleet.replace('.', '__'),
    directories,
    engine: new containers.ContainerEngine(socket),
    compose: new driver.Compose({ socket, configFile, path: environment['PATH'] ?? '/usr/bin:/bin' }),
    secrets,
    artifactPath: (release, artifact) => join(releaseDirectory(directories.releases, release), artifact),
    bubblewrap: () => findBubblewrap(environment['PATH']),
    hidden,
    inBackground,
    visitor: visitorProgram(),
    warn: (text, target) => options.warn('compose', text, target),
    clock,
    timers,
    ids,
  };
  return { driver, context };
}
