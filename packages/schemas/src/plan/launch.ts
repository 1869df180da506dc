import { z } from 'zod';
import { digest } from '../common.ts';
import { manager } from './drivers.ts';
import { secret } from './secret.ts';

export const limits = z.object({
  memoryBytes: z.number().nullable(),
  processes: z.number().nullable(),
  openFiles: z.number().nullable(),
  /** The CPU limit, in thousandths of one core. If omitted, there is no limit. */
  cpuMillis: z.exactOptional(z.number()),
  logBytes: z.number(),
  logFiles: z.number(),
});

export const namedGroup = z.object({ name: z.string(), gid: z.int() });

const launchPart = z.union([z.object({ literal: z.string() }), z.object({ slot: z.string() })]);

export const launchValue = z.union([launchPart, z.object({ parts: z.array(launchPart) })]);

/** A service that the programs call. In a container with its own network, `name` and `port` lead to `address`. */
const link = z.object({
  name: z.string(),
  port: z.int(),
  address: z.object({ host: z.string(), port: z.int() }),
  http: z.exactOptional(z.object({ domain: z.string(), prefix: z.string(), tls: z.boolean() })),
  server: z.exactOptional(z.string()),
  secret: z.exactOptional(z.string()),
});

const packaged = z.object({ artifact: z.string(), path: z.string() });

const interpreted = {
  kind: z.literal('interpreter'),
  digest,
  entry: packaged,
  args: z.exactOptional(z.array(launchValue)),
  module: z.exactOptional(z.string()),
};

export const program = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('artifact'), ...packaged.shape }),
  z.object({
    kind: z.literal('image'),
    image: z.union([z.string(), z.object({ artifact: z.string() })]),
    entrypoint: z.exactOptional(z.array(z.string())),
    login: z.exactOptional(z.union([z.object({ user: z.string(), secret }), z.literal('machine')])),
  }),
  z.discriminatedUnion('origin', [
    z.object({
      ...interpreted,
      origin: z.literal('host'),
      path: z.string(),
      /** For wasmtime: the entry must import nothing by which it could send HTTP requests. */
      withholdsHttp: z.exactOptional(z.literal(true)),
    }),
    z.object({ ...interpreted, origin: z.literal('input'), artifact: z.string() }),
  ]),
]);

export const writablePaths = z.object({
  artifact: z.string(),
  /** Directories that start with the release's content at that path, and are discarded when the activation ends. */
  scratch: z.array(z.string()),
  /** Where stores are mounted. `store` is the id of one of the state's stores. */
  mounts: z.array(z.object({ path: z.string(), store: z.string() })),
});

export const compiledFile = z.object({
  artifact: z.string(),
  path: z.string(),
  /** The interpreter's arguments, with `{input}` and `{output}`. */
  args: z.array(z.string()),
  timeoutMs: z.number(),
});

export const launch = z.object({
  program,
  /** The program that a start script execs. */
  becomes: z.exactOptional(program),
  args: z.array(launchValue),
  cwd: z.exactOptional(z.object({ artifact: z.string(), path: z.string() })),
  environment: z.record(z.string(), launchValue),
  /** Names and sources of secrets; never a value (F30). */
  secrets: z.array(secret),
  endpoint: z
    .object({
      protocol: z.enum(['http', 'tcp']),
      host: z.string(),
      fromPort: z.int(),
      toPort: z.int(),
      socket: z.literal(true).optional(),
    })
    .nullable(),
  limits,
  /** The user that the program runs as. A second user alternates with the first. Defaults to the daemon's own user. */
  identity: z.exactOptional(
    z.object({
      users: z
        .array(z.object({ name: z.string(), uid: z.int() }))
        .min(1)
        .max(2),
      group: namedGroup,
    }),
  ),
  /** The capabilities that its programs have, without `CAP_`. */
  linuxCapabilities: z.exactOptional(z.array(z.string())),
  manager: z.exactOptional(manager),
  /** Scratch paths and mounted stores in the service's artifact. If omitted, the artifact is read-only. */
  writable: z.exactOptional(writablePaths),
  /** Set for a preview. With `relaysPort`, a relay leads from the endpoint's socket to the program's port. */
  isolated: z.exactOptional(z.object({ relaysPort: z.boolean() })),
  /** The binding declares that the program never forks, so its exit proves that nothing of it still runs. */
  singleProcess: z.boolean(),
  links: z.exactOptional(z.array(link)),
  compiled: z.exactOptional(z.array(compiledFile)),
  /** The command that must succeed beside the program on a copy, before a deployment. */
  check: z.exactOptional(z.object({ argv: z.array(launchValue) })),
  jobs: z.exactOptional(
    z.array(
      z.object({
        id: z.string(),
        program,
        args: z.array(launchValue),
        schedule: z.object({ cron: z.string(), timeZone: z.string() }),
        overlap: z.enum(['skip', 'queue', 'replace']),
        timeoutMs: z.number(),
      }),
    ),
  ),
  /** Additional processes that run alongside the main one. */
  companions: z.exactOptional(
    z.array(
      z.object({
        name: z.string(),
        program,
        becomes: z.exactOptional(program),
        args: z.array(launchValue),
        settleMs: z.number(),
        rehearsed: z.boolean(),
        onExit: z.enum(['restart-process', 'restart-target']),
      }),
    ),
  ),
});
