import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { dockerConfigOf, type ImageProgram } from '@idunn/config';
import type { ProcessManager } from '@idunn/drivers';
import type { ContainerWrites, ReleaseImages } from '@idunn/drivers/containers';
import { type Outcome, ok } from '@idunn/kernel';
import { releaseDirectory } from '@idunn/release';
import type { WhileFrozen } from '@idunn/stores';
import type { DriverTrial } from '@idunn/system';
import type { HostOptions } from '../options.ts';

/** The container engine of this machine. Its driver is loaded at the first use. */
export interface Containers {
  readonly socket: () => Promise<string>;
  /** Whether Idunn has put an image into the engine. */
  wasUsed(): boolean;
  open(): Promise<ProcessManager>;
  trial(): Promise<DriverTrial>;
  images(): Promise<ReleaseImages>;
  /** Removes the images of releases that are gone. */
  collectImages(): Promise<void>;
  writes(target: string): Promise<readonly ContainerWrites[]>;
  /** What looks like a user's data among those writes, without what the consents in `accept` give up. */
  readonly data: (
    target: string,
    which: 'running' | 'kept',
    accept: readonly string[],
  ) => Promise<Outcome<readonly ContainerWrites[]>>;
  /** Finds a way to freeze the target's containers for a backup. */
  freezer(target: string): Promise<WhileFrozen | null>;
  /** Removes the target's containers that were kept for their files. */
  forget(target: string): Promise<void>;
}

export function createContainers(options: HostOptions): Containers {
  const { name: fleet, directories, environment, settings, timers } = options;
  const warn = (text: string, target: string): void => options.warn('containers', text, target);
  const directory = join(directories.state, 'images');
  async function load() {
    const driver = await import('@idunn/drivers/containers');
    // The socket is looked up at each use, because the operator may start or configure the container engine after a
    // refusal.
    const socket = (): string => driver.engineSocket(settings().containers?.socket, environment['XDG_RUNTIME_DIR']);
    const engine = new driver.ContainerEngine(socket);
    const images = new driver.ReleaseImages({
      engine,
      fleet,
      directory,
      login: (...asked) => pullLogin(options, ...asked),
      releaseDirectory: (release) => releaseDirectory(directories.releases, release),
    });
    const manager = driver.createContainerManager({
      engine,
      images,
      fleet,
      runtime: directories.runtime,
      timers,
      findData: async (...container) =>
        (await import('@idunn/drivers/compose')).dataInLayer({ engine, directories }, ...container),
      warn,
    });
    return { socket, engine, images, manager, trial: () => driver.tryContainers(socket(), directories.runtime) };
  }
  let loading: ReturnType<typeof load> | undefined;
  const loaded = () => (loading ??= load());
  return {
    socket: async () => (await loaded()).socket(),
    wasUsed: () => existsSync(directory),
    open: async () => (await loaded()).manager,
    trial: async () => (await loaded()).trial(),
    images: async () => (await loaded()).images,
    // Using a writable image creates `directory`. If that is missing, there is no need to load the driver.
    writes: async (target) => (existsSync(directory) ? (await loaded()).manager.writes(target) : []),
    data: async (...request) => (existsSync(directory) ? (await loaded()).manager.data(...request) : ok([])),
    forget: async (target) => (existsSync(directory) ? (await loaded()).manager.forget(target) : undefined),
    async freezer(target) {
      const { freezerOf } = await import('@idunn/drivers/compose');
      return freezerOf((await loaded()).engine, directories.runtime, target);
    },
    async collectImages() {
      if (existsSync(directory)) await (await loaded()).images.collect();
    },
  };
}

async function pullLogin(
  options: HostOptions,
  reference: string,
  login: NonNullable<ImageProgram['login']>,
): Promise<Outcome<string | null>> {
  if (login === 'machine') return ok(await machineLogin(options, reference.replace(/@.*/, '')));
  return (await import('@idunn/drivers/registry')).readLogin(login, options.secrets);
}

/**
 * The machine's login for a repository as `USER:PASSWORD`, or `null`. A missing login is no error here, because a
 * registry that needs one refuses the pull.
 */
export async function machineLogin(
  { secrets, environment, settings }: HostOptions,
  repository: string,
): Promise<string | null> {
  const { apiHost, loginFor } = await import('@idunn/drivers/registry');
  const file = settings().registry?.auth_file ?? dockerConfigOf({ environment, home: secrets.home ?? '/' });
  const found = await loginFor(repository.replace(/^[^/]*/, apiHost), file, false).catch(() => null);
  return found?.basic ? Buffer.from(found.basic.slice('Basic '.length), 'base64').toString() : null;
}
