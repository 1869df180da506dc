import { z } from 'zod';

// The parts of the Docker Engine API that Idunn uses, under the API's own names.

export interface ContainerSpec {
  readonly Image: string;
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly Env: readonly string[];
  readonly WorkingDir?: string;
  /** `UID:GID` */
  readonly User: string;
  readonly Labels: Readonly<Record<string, string>>;
  readonly Healthcheck: { readonly Test: readonly ['NONE'] };
  readonly HostConfig: Readonly<Record<string, unknown>> & {
    readonly SecurityOpt: readonly string[];
    readonly Mounts: readonly { readonly Source: string; readonly Target: string }[];
    readonly Tmpfs: Readonly<Record<string, string>>;
    readonly Devices: readonly { readonly PathOnHost: string }[];
  };
}

/** The group `nogroup`. It owns the directories of an image that Idunn built, and the program runs with it. */
export const IMAGE_GROUP = 65_534;

export const OCI_CONFIG = 'application/vnd.oci.image.config.v1+json';
export const OCI_LAYER = 'application/vnd.oci.image.layer.v1.tar';

const words = z.array(z.string()).nullish();

/** The image's own run configuration. */
export const imageConfigSchema = z.object({
  Entrypoint: words,
  Cmd: words,
  Env: words,
  Shell: words,
  OnBuild: words,
  User: z.string().nullish(),
  StopSignal: z.string().nullish(),
  WorkingDir: z.string().nullish(),
  Volumes: z.record(z.string(), z.unknown()).nullish(),
});

export const imageSchema = z.object({
  Id: z.string(),
  RepoDigests: words,
  Config: imageConfigSchema,
  RootFS: z.object({ Layers: words }),
});
export type ContainerImage = z.infer<typeof imageSchema>;

export const imageListSchema = z.array(imageSchema.pick({ Id: true }));

export const containerSchema = z.object({
  Id: z.string(),
  Image: z.string(),
  State: z.object({
    Status: z.string(),
    Pid: z.int(),
    ExitCode: z.int(),
    OOMKilled: z.boolean(),
    StartedAt: z.string(),
    FinishedAt: z.string().optional(),
  }),
  Name: z.string().optional(),
  Mounts: z.array(z.object({ Destination: z.string() })).nullish(),
  Config: z.object({ Labels: z.record(z.string(), z.string()).nullish(), WorkingDir: z.string().nullish() }),
  HostConfig: z.record(z.string(), z.unknown()),
});
export type Container = z.infer<typeof containerSchema>;

/** With `userns-remap`, Docker keeps its files in a directory that is named after the ids of its containers' root. */
function remapIn(directory: string): { readonly uid: number; readonly gid: number } | null {
  const [, uid, gid] = /\/(\d+)\.(\d+)$/.exec(directory) ?? [];
  return uid === undefined ? null : { uid: Number(uid), gid: Number(gid) };
}

/** Podman 4.3 reports rootless mode only in its own field. */
export const securitySchema = z
  .object({
    SecurityOptions: words,
    Rootless: z.boolean().optional(),
    BuildahVersion: z.string().optional(),
    DefaultRuntime: z.string().optional(),
    DockerRootDir: z.string().optional(),
  })
  .transform(({ SecurityOptions, Rootless, BuildahVersion, DefaultRuntime = '', DockerRootDir = '' }) => ({
    remap: SecurityOptions?.includes('name=userns') === true ? remapIn(DockerRootDir) : null,
    isRootless: Rootless === true || SecurityOptions?.includes('name=rootless') === true,
    hasSelinux: SecurityOptions?.includes('name=selinux') === true,
    hasApparmor: SecurityOptions?.includes('name=apparmor') === true,
    isPodman: BuildahVersion !== undefined,
    isPodmanWithCrun: BuildahVersion !== undefined && !DefaultRuntime.endsWith('runc'),
  }));

export type EngineSecurity = z.infer<typeof securitySchema>;

/**
 * With `no-new-privileges`, crun 1.14 and later stacks its own AppArmor profile on the container's. The processes then
 * may not signal each other (containers/container-libs, issue 805), and on Ubuntu 24.04 they get no network. Rootless
 * Podman applies no profile.
 */
export const stacksApparmor = ({ hasApparmor, isPodmanWithCrun, isRootless }: EngineSecurity): boolean =>
  hasApparmor && isPodmanWithCrun && !isRootless;

export const listSchema = z.array(
  z.object({ Id: z.string(), State: z.string(), Labels: z.record(z.string(), z.string()) }),
);

export const changesSchema = z.array(z.object({ Path: z.string(), Kind: z.int() })).nullable();

export const storeSchema = z.object({ DockerRootDir: z.string() });
