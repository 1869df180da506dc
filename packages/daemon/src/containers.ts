import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DriverTrial, ProcessManager } from '@idunn/drivers';
import type { ReleaseImages } from '@idunn/drivers/containers';
import type { Digest } from '@idunn/kernel';
import { type ReleasePort, releaseDirectory } from '@idunn/release';
import type { Ground } from './context.ts';

interface ContainerParts {
  readonly images: ReleaseImages;
  readonly manager: ProcessManager;
  trial(): Promise<DriverTrial>;
}

const opened = new WeakMap<Ground, Promise<ContainerParts>>();

const imagesDirectory = ({ directories }: Ground): string => join(directories.state, 'images');

/** Loaded at the first use. */
export function containersOn(ground: Ground): Promise<ContainerParts> {
  const parts = opened.get(ground) ?? open(ground);
  opened.set(ground, parts);
  return parts;
}

async function open(ground: Ground): Promise<ContainerParts> {
  const driver = await import('@idunn/drivers/containers');
  const { directories, machine } = ground;
  const { id: fleet } = ground.fleet.last.fleet;
  // An engine may be started, or named in fleet.toml, after the first refusal.
  const socket = (): string =>
    driver.engineSocket(ground.fleet.last.fleet.containers?.socket, machine.account.environment['XDG_RUNTIME_DIR']);
  const engine = new driver.ContainerEngine(socket);
  const images = new driver.ReleaseImages({
    engine,
    fleet,
    directory: imagesDirectory(ground),
    releaseDirectory: (release: Digest) => releaseDirectory(directories.releases, release),
  });
  const { runtime } = directories;
  const manager = driver.createContainerManager({ engine, images, fleet, runtime, timers: machine.timers });
  return { images, manager, trial: () => driver.tryContainers(socket()) };
}

/** An image is fetched while its release is sealed, long before an incumbent is touched (I7), and goes with it. */
export const withImages = <Port extends ReleasePort>(ground: Ground, port: Port): Port => ({
  ...port,
  async seal(plan, signal, progress) {
    const sealed = await port.seal(plan, signal, progress);
    if (plan.launch === undefined) return sealed;
    const { program } = plan.launch;
    if (!sealed.ok || program.kind !== 'image') return sealed;
    progress({ step: 'image', text: typeof program.image === 'string' ? program.image : program.image.artifact });
    const had = await (await containersOn(ground)).images.ensure(sealed.value.release, plan.launch, signal);
    return had.ok ? sealed : had;
  },
  async collect(keep, before) {
    await port.collect(keep, before);
    await collectImages(ground);
  },
});

export async function collectImages(ground: Ground): Promise<void> {
  if (existsSync(imagesDirectory(ground))) await (await containersOn(ground)).images.collect();
}
