import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DriverTrial, ProcessManager } from '@idunn/drivers';
import type { ReleaseImages } from '@idunn/drivers/containers';
import type { Digest } from '@idunn/kernel';
import { type ReleasePort, releaseDirectory } from '@idunn/release';
import type { DaemonContext } from './context.ts';

interface ContainerParts {
  readonly images: ReleaseImages;
  readonly manager: ProcessManager;
  trial(): Promise<DriverTrial>;
}

const opened = new WeakMap<DaemonContext, Promise<ContainerParts>>();

const imagesDirectory = ({ directories }: DaemonContext): string => join(directories.state, 'images');

/** Loaded at the first use. */
export function containersOn(context: DaemonContext): Promise<ContainerParts> {
  const parts = opened.get(context) ?? open(context);
  opened.set(context, parts);
  return parts;
}

async function open(context: DaemonContext): Promise<ContainerParts> {
  const driver = await import('@idunn/drivers/containers');
  const { directories, machine } = context;
  const { id: fleet } = context.fleet.last.fleet;
  // An engine may be started, or named in fleet.toml, after the first refusal.
  const socket = (): string =>
    driver.engineSocket(context.fleet.last.fleet.containers?.socket, machine.account.environment['XDG_RUNTIME_DIR']);
  const engine = new driver.ContainerEngine(socket);
  const images = new driver.ReleaseImages({
    engine,
    fleet,
    directory: imagesDirectory(context),
    releaseDirectory: (release: Digest) => releaseDirectory(directories.releases, release),
  });
  const { runtime } = directories;
  const manager = driver.createContainerManager({ engine, images, fleet, runtime, timers: machine.timers });
  return { images, manager, trial: () => driver.tryContainers(socket()) };
}

/** An image is fetched while its release is sealed, long before an incumbent is touched (I7), and goes with it. */
export const withImages = <Port extends ReleasePort>(context: DaemonContext, port: Port): Port => ({
  ...port,
  async seal(plan, signal, progress) {
    const sealed = await port.seal(plan, signal, progress);
    if (plan.launch === undefined) return sealed;
    const { program } = plan.launch;
    if (!sealed.ok || program.kind !== 'image') return sealed;
    progress({ step: 'image', text: typeof program.image === 'string' ? program.image : program.image.artifact });
    const had = await (await containersOn(context)).images.ensure(sealed.value.release, plan.launch, signal);
    return had.ok ? sealed : had;
  },
  async collect(keep, before) {
    await port.collect(keep, before);
    await collectImages(context);
  },
});

export async function collectImages(context: DaemonContext): Promise<void> {
  if (existsSync(imagesDirectory(context))) await (await containersOn(context)).images.collect();
}
