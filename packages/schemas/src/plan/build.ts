import { z } from 'zod';
import { digest } from '../common.ts';
import { secret } from './secret.ts';

export const gitlink = z.object({
  /** The submodule's path, relative to the top-level tree, even for a nested submodule. */
  path: z.string(),
  origin: z.string(),
  /** The ref of that origin that was proven to contain the commit. */
  ref: z.string(),
  objectFormat: z.enum(['sha1', 'sha256']),
  commit: z.string(),
  tree: z.string(),
});

const anyRunner = {
  /** Maps a program name, as written in the recipe's argv[0], to an absolute path on the host or in the image. */
  allowedPrograms: z.record(z.string(), z.string()),
  /** Environment for every step of the profile; nothing else is inherited. */
  environment: z.record(z.string(), z.string()),
  /** The secrets that every step gets as variables. */
  secrets: z.exactOptional(z.array(secret)),
  /** The file of the source tree that pins what the steps fetch; its digest is in the provenance. */
  lockfile: z.string().nullable(),
};

export const stepLimits = z.object({
  memoryBytes: z.number().nullable(),
  processes: z.number().nullable(),
  /** The CPU limit, in thousandths of one core. */
  cpuMillis: z.number().nullable(),
});

const hosts = z.array(z.object({ host: z.string(), port: z.int() }));

export const networkProfile = z.object({
  name: z.string(),
  hosts,
  /** The maximum number of concurrent connections. */
  connections: z.int(),
  /** The traffic limit per step, for both directions together. */
  maxBytes: z.number(),
  /**
   * Set for a preview, and for a runner of kind `auto`. A step reaches this machine only at `mirrors`. With `isOpen`,
   * it also reaches every public host.
   */
  preview: z.exactOptional(z.object({ isOpen: z.boolean(), mirrors: hosts })),
});

const confinedRunner = {
  ...anyRunner,
  /** Host directories and files that are mounted read-only. */
  mounts: z.array(z.object({ source: z.string(), destination: z.string() })),
  /** Character devices of the host that are passed on. */
  devices: z.exactOptional(z.array(z.string())),
  limits: stepLimits,
  /** `null`: no network at all. */
  network: networkProfile.nullable(),
};

export const runner = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('host-native'), ...anyRunner }),
  z.object({ kind: z.literal('bubblewrap'), ...confinedRunner }),
  z.object({
    kind: z.literal('container'),
    /** `NAME@sha256:…`, or the id `sha256:…` of an image that the container engine already has. */
    image: z.string(),
    ...confinedRunner,
  }),
  z.object({
    kind: z.literal('dockerfile'),
    ...anyRunner,
    /** Where the Dockerfile's images may come from. Each entry is a registry, or a path in a registry. */
    registries: z.array(z.string()),
    /** These limits apply to each command of the build. */
    limits: confinedRunner.limits.omit({ processes: true }),
    /** With `host`, the build can reach everything that the machine can. With `null`, it has no network. */
    network: z.union([z.literal('host'), confinedRunner.network]),
  }),
  z.object({
    kind: z.literal('compose'),
    ...anyRunner,
    /** Set for a preview. `privateImages` names the repositories whose images the preview may take from Docker. */
    preview: z.exactOptional(z.object({ network: networkProfile, privateImages: z.array(z.string()) })),
  }),
]);

export const stepCaching = z.object({
  inputs: z.array(z.string()),
  outputs: z.array(z.string()),
  /** The limit for all cached results of the target together. */
  limitBytes: z.number(),
});

export const dockerfileBuild = z.object({
  file: z.string(),
  context: z.string(),
  /** The Dockerfile's stage to build. The default is the last one. */
  stage: z.exactOptional(z.string()),
  args: z.record(z.string(), z.string()),
  /** The image will run as its own users, if the container engine allows that. */
  hasOwnUsers: z.exactOptional(z.literal(true)),
  /** As in `docker build`, `COPY . .` includes `.git`, and BuildKit uses the base images that Docker already has. */
  followsDocker: z.exactOptional(z.literal(true)),
  /** The image's root user may be the machine's real root. */
  mayBeRoot: z.exactOptional(z.literal(true)),
  /** Where the image is saved. */
  archive: z.string(),
});

export const step = z.object({
  id: z.string(),
  stage: z.enum(['build', 'test']),
  profile: z.string(),
  argv: z.array(z.string()).min(1),
  /** The step's working directory, relative to the staged tree. */
  cwd: z.string(),
  timeoutMs: z.number(),
  outputLimitBytes: z.number(),
  /** If omitted, the step runs in every build. */
  cache: z.exactOptional(stepCaching),
  /**
   * Directories of the tree that are kept from one run of this step to the next. Other steps and the release lack them.
   */
  cacheDirectories: z.exactOptional(z.array(z.string())),
  /** If set, the step builds this Dockerfile, and `argv` is only a description. */
  dockerfile: z.exactOptional(dockerfileBuild),
});

export const artifact = z.object({
  id: z.string(),
  /** The artifact's path in the staged tree after the steps have run. For an input, this is its id. */
  path: z.string(),
  kind: z.enum(['file', 'directory']),
  /**
   * Set for a file beside the tree. `input`: a pinned input that is sealed as an executable file. `runner`: the runner
   * writes it among the inputs.
   */
  from: z.enum(['input', 'runner']).optional(),
});

/** A language or a package tool that Idunn installs. */
export const tool = z.object({
  name: z.string(),
  /** The version in the recipe. */
  asked: z.string(),
  version: z.string(),
  /** The digest of `packages`. */
  digest,
  directory: z.string(),
  /** Each file's path at conda-forge or npm, and its hash as in Subresource Integrity. */
  packages: z.array(z.object({ file: z.string(), hash: z.string() })),
});
