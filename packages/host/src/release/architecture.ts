import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { type AnyPlan, launchHas, namedBuild, packagedOf, podContractOf, type SealedRelease } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { heldPackage, type ReleasePort, releaseDirectory, wrongArchitecture } from '@idunn/release';

/** The values of `e_machine` in an ELF header, for the CPUs that Idunn runs on. */
const ELF_MACHINES: Readonly<Record<number, string>> = { 62: 'x64', 183: 'arm64' };
const ELF_MAGIC = 0x7f_45_4c_46;
const ELF_MACHINE_OFFSET = 18;
const LIBRARY = /\.(?:node|so(?:\.\d+)*)$/;
/**
 * Matches binaries in node_modules that say nothing about the CPU that a service needs: npm also installs those of
 * build tools and for other CPUs. Only an addon in `build/Release` counts, because it was built or fetched for the
 * machine of the build.
 */
const IRRELEVANT_BINARY = /(?:^|\/)node_modules\/(?!.*\/build\/Release\/[^/]+\.node$)/;

/** Converts the name that images and Kubernetes use into that of `process.arch`. */
export const fromImageName = (architecture: string): string => (architecture === 'amd64' ? 'x64' : architecture);

/**
 * The CPU architectures that the release in `root` has machine code for; empty if it has no machine code. The image or
 * the main executable decides. Without either, every library and program counts, unless it matches `IRRELEVANT_BINARY`.
 */
export async function architecturesOf(plan: AnyPlan, release: SealedRelease, root: string): Promise<string[]> {
  const { launch, artifacts } = plan;
  if (launch === undefined || launchHas(launch, 'keeps-images')) return [];
  const image = launch.program.kind === 'image' ? packagedOf(launch.program) : null;
  if (image !== null) {
    const { readImageArchive } = await import('@idunn/drivers/containers');
    // A faulty archive is ignored here, because loading the image later refuses it with a better reason.
    const archive = await readImageArchive(join(root, image.artifact)).catch(() => null);
    return archive?.architecture === undefined ? [] : [fromImageName(archive.architecture)];
  }

  const architectures = new Set<string>();
  for (const { id, files } of release.artifacts) {
    const directory = artifacts.find((one) => one.id === id)?.path ?? '';
    for (const { path, digest, executable, link } of files) {
      if (link !== undefined || !(executable || LIBRARY.test(path))) continue;
      if (digest !== release.executableDigest && IRRELEVANT_BINARY.test(`${directory}/${path}`)) continue;
      const architecture = await architectureOfFile(join(root, id, path));
      if (architecture === undefined) continue;
      if (digest === release.executableDigest) return [architecture];
      architectures.add(architecture);
    }
  }
  return [...architectures].sort();
}

async function architectureOfFile(path: string): Promise<string | undefined> {
  await using file = await open(path);
  const { buffer: header } = await file.read(Buffer.alloc(ELF_MACHINE_OFFSET + 2));
  return header.readUInt32BE() === ELF_MAGIC ? ELF_MACHINES[header.readUInt16LE(ELF_MACHINE_OFFSET)] : undefined;
}

/**
 * The architectures that a build from another fleet needs. A package lists them, and an imported build's files show
 * them. The value is `undefined` if there is nothing to check.
 */
export async function neededArchitectures(
  releases: string,
  port: Pick<ReleasePort, 'installed'>,
  plan: AnyPlan,
  { release }: SealedRelease,
): Promise<Outcome<readonly string[] | undefined>> {
  if (plan.package !== undefined) {
    const held = await heldPackage(releases, plan.package.digest);
    return held.ok ? ok(held.value?.layout.architectures) : held;
  }
  if (namedBuild(plan) === null) return ok(undefined);
  const sealed = await port.installed(release);
  return sealed.ok ? ok(await architecturesOf(plan, sealed.value, releaseDirectory(releases, release))) : sealed;
}

/**
 * Makes `seal` refuse a build that this machine's CPU cannot run (I7). A build for a cluster is compared with its image
 * instead, in cluster/images.ts.
 */
export const withArchitecture = <Port extends ReleasePort>(releases: string, port: Port): Port => ({
  ...port,
  async seal(plan, signal, progress) {
    const sealed = await port.seal(plan, signal, progress);
    if (!sealed.ok || podContractOf(plan.launch) !== null) return sealed;
    const needed = await neededArchitectures(releases, port, plan, sealed.value);
    const here = { place: `the machine ${plan.machine}`, architecture: process.arch };
    return needed.ok ? (wrongArchitecture(plan.target, needed.value, here) ?? sealed) : needed;
  },
});
