import { join } from 'node:path';
import type { Directories, Fleet } from '@idunn/config';
import { type Clock, type Evidence, type Ids, ok, type SigningKey } from '@idunn/kernel';
import { createBlobDigests } from '../adapters/blob-digests.ts';
import { createDigestMemo, type DigestMemo } from '../adapters/digest-memo.ts';
import { readPolicy } from '../adapters/fleet-loader.ts';
import { createHost, type HostFactsOptions } from '../adapters/host.ts';
import { createHttpsInputs } from '../adapters/https-inputs.ts';
import { createInstalledSource } from '../adapters/installed-source.ts';
import { createKeptStages } from '../adapters/kept-stages.ts';
import { createReleaseStore, fingerprintsDirectory } from '../adapters/release-store.ts';
import { createRoots } from '../adapters/roots.ts';
import { createStages } from '../adapters/stages.ts';
import { type AuthorizationStore, unauthorized } from '../authorization/store.ts';
import { createLastBuilds } from '../cache/last-build.ts';
import { createStepCache } from '../cache/step-cache.ts';
import { createToolCaches } from '../cache/tool-caches.ts';
import type { CarriedBuilds } from '../carry/build-store.ts';
import type { ReleaseMover } from '../carry/mover.ts';
import { withGenerated } from '../generated/source.ts';
import { createPackageSource, type PackageSource, type PackageSourceOptions } from '../package/source.ts';
import type { OpenRegistry } from '../ports/registry-port.ts';
import type { ReleaseService } from '../ports/release-port.ts';
import type { RunnerPort } from '../ports/runner-port.ts';
import type { SourcePort } from '../ports/source-port.ts';
import type { ToolPort, ToolProvider } from '../ports/tool-port.ts';
import { createPrebuiltFiles } from '../prebuilt/files.ts';
import { createToolStore, type ToolStoreOptions } from '../tools/store.ts';
import { judgePackage } from '../trust/judge.ts';
import { type InstalledTarget, installedBinding, installedRecipe } from './installed-target.ts';
import type { ReleaseServicePorts } from './ports.ts';
import { createReleaseService } from './service.ts';

export interface LocalReleaseOptions {
  readonly fleet: () => Fleet;
  readonly buildsOnly?: true;
  readonly machine: string;
  readonly directories: Pick<Directories, 'cache' | 'releases'>;
  /** A source driver and a runner that share `stagesDirectory(cache)`. */
  readonly source: SourcePort;
  readonly runner: RunnerPort;
  /** The authorizations that select commits for targets that require one. If omitted, there are none. */
  readonly authorizations?: Pick<AuthorizationStore, 'current'>;
  /** Builds that other fleets sealed. If omitted, every build is made here. */
  readonly builds?: CarriedBuilds;
  /** If omitted, no target counts as having served. */
  readonly served?: ReleaseServicePorts['served'];
  readonly whyNotHandedOver?: ReleaseServicePorts['whyNotHandedOver'];
  readonly isRemoved?: ReleaseServicePorts['isRemoved'];
  readonly isRevoked?: ReleaseServicePorts['isRevoked'];
  readonly firewall?: ReleaseServicePorts['firewall'];
  readonly bindProvider?: ReleaseServicePorts['bindProvider'];
  readonly otherMachine?: ReleaseServicePorts['otherMachine'];
  /** If omitted, no registry can be contacted. */
  readonly packages?: PackageSource;
  readonly images?: ReleaseServicePorts['images'];
  readonly projects?: ReleaseServicePorts['projects'];
  readonly key: SigningKey;
  /** The enrolled service signer of a target. */
  readonly signer: (target: string) => Promise<Evidence<{ readonly keyId: string; readonly publicKey: string }>>;
  readonly uid: number;
  /** Facts about this machine that only the other drivers know. */
  readonly machineFacts?: Pick<HostFactsOptions, 'barTo' | 'endsProvable' | 'sandbox' | 'sandboxesSteps' | 'carried'>;
  readonly clock: Clock;
  readonly ids: Ids;
  readonly installed?: readonly InstalledTarget[];
  /** Pass this to share the digests computed here with other components. */
  readonly digests?: DigestMemo;
  /** PEM certificates that input downloads trust instead of the system's. */
  readonly ca?: string;
  /** The machine's proxies, certificates and mirrors, for installing tools. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly inBackground?: ToolStoreOptions['inBackground'];
  /** If omitted, tools come from conda-forge and npm. */
  readonly openInstaller?: ToolStoreOptions['openInstaller'];
}

const NOBODY: Pick<AuthorizationStore, 'current'> = {
  current: ({ target }) => Promise.resolve(unauthorized(target)),
};

const NOTHING_CARRIED: CarriedBuilds = { place: () => Promise.resolve(ok(null)) };

/** Where the stages of a cache directory are. */
export const stagesDirectory = (cache: string): string => join(cache, 'stages');

const NO_REGISTRY: OpenRegistry = () => Promise.reject(new TypeError('no driver for registries was given'));

/** The packages on this machine's own disk, checked against each binding's policy. */
export function localPackages(
  { fleet, directories, clock }: Pick<LocalReleaseOptions, 'fleet' | 'directories' | 'clock'>,
  open: OpenRegistry,
): PackageSource {
  const judge: PackageSourceOptions['judge'] = async (bound, held) => {
    const policy = await readPolicy(fleet().root, bound);
    return policy.ok ? judgePackage(policy.value?.policy ?? null, held, bound.binding.tenant) : policy;
  };
  const { releases, cache } = directories;
  return createPackageSource({ releases, stages: stagesDirectory(cache), clock, open, judge });
}

const toolStores = new WeakMap<LocalReleaseOptions, ToolPort>();

/** The release service and the mover share one store, so that their installations run one at a time. */
function toolsOf(options: LocalReleaseOptions): ToolPort {
  const tools =
    toolStores.get(options) ??
    createToolStore({
      releases: options.directories.releases,
      clock: options.clock,
      inBackground: options.inBackground,
      openInstaller:
        options.openInstaller ??
        (async (work, { network }, signal) =>
          (await import('../tools/installer.ts')).openInstaller(work, { ...options.environment, ...network }, signal)),
    });
  toolStores.set(options, tools);
  return tools;
}

/** Loads the mover's code on the first call. Only a machine in a region calls this. */
export async function loadReleaseMover(options: LocalReleaseOptions): Promise<ReleaseMover> {
  const { createReleaseMover } = await import('../carry/mover.ts');
  const { digests = createDigestMemo(options.clock), uid, signer, machineFacts } = options;
  return createReleaseMover({
    ...options,
    tools: toolsOf(options),
    host: createHost({ digests, uid, signer, ...machineFacts }),
  });
}

/** Creates the release service on this machine's own disk. */
export function createLocalReleaseService(options: LocalReleaseOptions): ReleaseService & ToolProvider {
  const { directories, machine, ids, clock, uid, ca } = options;
  const stages = stagesDirectory(directories.cache);
  const { digests = createDigestMemo(clock) } = options;
  const fingerprints = fingerprintsDirectory(directories.cache);
  const keptStages = createKeptStages({ cache: directories.cache, stages, clock });
  return createReleaseService({
    fleet: options.fleet,
    buildsOnly: options.buildsOnly,
    policy: (bound) => readPolicy(options.fleet().root, bound),
    machine,
    source: withGenerated(options.source, stages),
    runner: options.runner,
    authorizations: options.authorizations ?? NOBODY,
    builds: options.builds ?? NOTHING_CARRIED,
    key: options.key,
    clock,
    ids,
    inputs: createHttpsInputs({
      cache: join(directories.cache, 'inputs'),
      stages,
      ids,
      ...(ca === undefined ? {} : { ca }),
    }),
    tools: toolsOf(options),
    prebuilt: createPrebuiltFiles({ directories, stages, clock, ca }),
    packages: options.packages ?? localPackages(options, NO_REGISTRY),
    images: options.images,
    projects: options.projects,
    stepCache: createStepCache({ cache: directories.cache, stages, digests, clock, filesOf: keptStages.filesOf }),
    served: options.served ?? (() => Promise.resolve(null)),
    host: createHost({ digests, uid, signer: options.signer, ...options.machineFacts }),
    firewall: options.firewall,
    bindProvider: options.bindProvider,
    otherMachine: options.otherMachine,
    stages: createStages(stages, keptStages.filesOf),
    keptStages,
    roots: createRoots(directories),
    lastBuilds: createLastBuilds({ ...directories, stages }, digests),
    whyNotHandedOver: options.whyNotHandedOver,
    isRemoved: options.isRemoved,
    isRevoked: options.isRevoked,
    toolCaches: createToolCaches(directories.cache, stages),
    releases: createReleaseStore({ directory: directories.releases, stages, fingerprints }),
    blobs: createBlobDigests(fingerprints),
    installed: (options.installed ?? []).map((installed) => {
      const binding = installedBinding(installed, machine);
      if (!binding.ok) throw new TypeError(binding.refusal.reason);
      const recipe = installedRecipe(installed);
      return {
        binding: binding.value,
        source: createInstalledSource({ directory: installed.directory, stages, recipe }),
      };
    }),
  });
}
