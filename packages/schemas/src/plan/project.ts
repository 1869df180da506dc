import { SERVER_KINDS } from '@idunn/kernel/server-kinds';
import { z } from 'zod';

/** A TCP port that the compose file publishes. Idunn's router listens on it instead of Docker. */
export const publishedPort = z.object({
  service: z.string(),
  /** The port in the container. */
  port: z.int(),
  listen: z.object({ host: z.string(), port: z.int() }),
});

/** How Idunn makes a file that the project names and Git does not track: from one secret, or from these variables. */
export const untrackedFile = z.union([z.object({ secret: z.string() }), z.object({ variables: z.array(z.string()) })]);

/** A server container that `idunn add` adds. `variables` says which part of its login each app variable gets. */
const projectServer = z.object({
  kind: z.enum(SERVER_KINDS),
  version: z.string(),
  variables: z.record(z.string(), z.enum(['url', 'host', 'port', 'user', 'password', 'database'])),
});

/** What Compose needs to read a project from a tree. Paths are relative to that tree. */
export const projectFiles = z.object({
  /** Git's id of the tree. All copies of one tree give the same result, so Compose need not read each copy. */
  tree: z.exactOptional(z.string()),
  /** The compose files. Empty if the project is only a Dockerfile. */
  files: z.array(z.string()),
  /** The project is one container, built from this file. */
  dockerfile: z.exactOptional(z.string()),
  /** The servers that `idunn add` has added. Set only if the project is just a Dockerfile. */
  servers: z.exactOptional(z.array(projectServer)),
  profiles: z.array(z.string()),
  /**
   * The services that get a container only for a job of the binding: those with `replicas: 0`, and those of other
   * profiles.
   */
  jobServices: z.exactOptional(z.array(z.string())),
  /** The services of the profile `idunn-check`. They get a container only on a copy. */
  checks: z.exactOptional(z.array(z.string())),
  /** The services of the compose files that do not run. */
  leftOut: z.exactOptional(z.array(z.string())),
  untracked: z.record(z.string(), untrackedFile),
});

export const projectService = z.object({
  name: z.string(),
  /** The image's name. `null` if the service's image is built. */
  image: z.string().nullable(),
  /** Another service waits until this one has completed. */
  isOneOff: z.boolean(),
});

/**
 * A Compose project. The resolved model holds secrets, so this is only its outline. The host reads the model again
 * from the release's tree whenever it needs it.
 */
export const compose = z.object({
  driver: z.literal('compose'),
  ...projectFiles.shape,
  /** The grants of the binding that the model uses. A later reading that needs any other is refused (I11). */
  grants: z.array(z.string()),
  /**
   * The container behind the service's route. If `port` is `null`, Idunn takes the port from the image or the running
   * container.
   */
  website: z.object({ service: z.string(), port: z.int().nullable() }).nullable(),
  /** The container behind each further website of the route, by the website's name. `health` is the path to probe. */
  websites: z.exactOptional(
    z.record(z.string(), z.object({ service: z.string(), port: z.int(), health: z.exactOptional(z.string()) })),
  ),
  services: z.array(projectService),
  /**
   * By service: the number of replicas of a website, among which the router balances. Replica N of the target has one
   * container of each website whose number is at least N. The number replaces that of the compose file.
   */
  replicas: z.exactOptional(z.record(z.string(), z.int())),
  /** By service: the compose file's number, where `replicas` has another from the binding. A rollback may need it. */
  fileReplicas: z.exactOptional(z.record(z.string(), z.int())),
  /** By service: the binding's number of containers for any other service. They all belong to the first replica. */
  scale: z.exactOptional(z.record(z.string(), z.int())),
  /** By service: the binding's limits, which replace those of the compose file. */
  limits: z.exactOptional(
    z.record(z.string(), z.object({ memoryBytes: z.int().nullable(), cpuMillis: z.int().nullable() })),
  ),
  /**
   * Maps each image tag that an update or a restore has pinned to the `REPOSITORY@DIGEST` that is used instead. A tag
   * that somebody has moved on the machine, or whose restored image no registry has, maps to an image's id.
   */
  pinnedImages: z.exactOptional(z.record(z.string(), z.string())),
  /** The tags that were pinned under this commit. Only these pins override `pull_policy: always`. */
  freshPins: z.exactOptional(z.array(z.string())),
  /**
   * Tells apart runs of one commit with different images. It changes with the images' names, with their pins and with
   * `--no-cache`.
   */
  imagesMark: z.exactOptional(z.string()),
  /** The build comes from another fleet, which has chosen its images. */
  importedImages: z.exactOptional(z.literal(true)),
  /** The project runs only images that a registry serves without a login. */
  publicImages: z.exactOptional(z.literal(true)),
  /** The project's own networks have no route out of the machine. */
  noWayOut: z.exactOptional(z.literal(true)),
  /** The published TCP ports, without the website's. */
  ports: z.array(publishedPort),
  /** The websites whose ports the file publishes to other machines, by name. The first one's name is empty. */
  publicWebsites: z.exactOptional(z.array(z.string())),
  /** One sentence for each way in which Idunn departs from the compose file. */
  changes: z.array(z.string()),
  /** The projects that this one needs, and reaches over a shared network. A copy gets copies of them (C2). */
  providers: z.exactOptional(z.array(z.string())),
  /** An existing Compose project, run without Idunn, whose data and ports the first deployment takes over. */
  takeOver: z.exactOptional(z.string()),
  /** The grants that a preview's compose file asks for, but that the preview does not get. */
  withheld: z.exactOptional(z.array(z.string())),
  /** The default limits that a preview runs without, because Docker cannot enforce them. */
  unenforcedLimits: z.exactOptional(z.array(z.enum(['memory', 'CPU', 'processes']))),
});

/** The part of a state's contract that only a Compose project has. */
export const projectState = z.object({
  /** The directories that the model mounts, relative to the store. Those of an image's `VOLUME` are not known yet. */
  volumes: z.array(z.string()),
  /** The writable host paths and external volumes. The machine decides before each copy which of them it holds. */
  unprotected: z.array(z.string()),
  /** The storage that the operator has excluded from the backups. */
  excluded: z.exactOptional(z.array(z.string())),
  /**
   * Clients can reach a container even while the route is held, for example by another port, UDP or the host's network
   * (P6).
   */
  bypassesRoute: z.exactOptional(z.literal(true)),
  /** Two containers of the website may write to its mounts at once, unless those hold a database (C1). */
  sharedWriters: z.exactOptional(z.literal(true)),
});
