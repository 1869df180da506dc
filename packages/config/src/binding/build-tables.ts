import { z } from 'zod';
import { absolutePath, environmentName, id, machinePath, positive, program, word } from '../document/fields.ts';
import { LIST_LIMIT, list, MEBIBYTE } from '../document/limits.ts';
import { wordOrSecret } from './secrets.ts';

/** An external destination as `host:port`: a name or an IPv4 address, and exactly one port. */
const place = z
  .string()
  .max(260)
  .regex(/^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?:[1-9][0-9]{0,4}$/, 'host:port, the host in lower case')
  .refine((text) => Number(text.split(':')[1]) <= 65_535, 'a port of at most 65535');

export const network = z.strictObject({
  hosts: z.array(place).min(1).max(LIST_LIMIT),
  connections: positive(1_024).default(32),
  max_bytes: positive(Number.MAX_SAFE_INTEGER).default(4_096 * MEBIBYTE),
});

/** The kernel's smallest quota is a hundredth of a core. */
export const cpuMillis = z.int().min(10).max(1_000_000);

const runnerMount = z.strictObject({ source: absolutePath, destination: absolutePath.optional() });

const registry = z
  .string()
  .max(260)
  .regex(/^[a-z0-9][a-z0-9.-]*(?::\d+)?(?:\/[a-z0-9][\w.-]*)*$/, 'a registry such as "docker.io", or "ghcr.io/acme"');

export const runner = z.strictObject({
  /** `auto` is the sandbox with an open network where the machine has one. Elsewhere it needs consent. */
  kind: z.enum(['auto', 'host-native', 'bubblewrap', 'container', 'dockerfile']),
  /** With `container`: the image by digest. */
  image: word.optional(),
  /** With `dockerfile`: where its images may come from. */
  registries: z.array(registry).max(LIST_LIMIT).optional(),
  allowed_programs: z.record(program, machinePath).default({}),
  environment: z.record(environmentName, wordOrSecret).default({}),
  network: id.optional(),
  mount: list(runnerMount),
  devices: list(absolutePath),
  memory_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
  processes: positive(1_000_000).optional(),
  cpu_millis: cpuMillis.optional(),
});

/** `path` for the host's own interpreter, `input` for one that is a pinned input of the recipe. */
export const interpreter = z.strictObject({
  origin: z.enum(['host', 'input']).default('host'),
  path: machinePath.optional(),
  input: id.optional(),
  /** Whether the interpreter may precompile a recipe's `[[compiled]]` files. */
  compile: z.boolean().optional(),
  /** For wasmtime: the options that a recipe may give it, each as `NAME VALUE`. */
  allowed_options: z.array(word).max(LIST_LIMIT).optional(),
  /** For wasmtime: whether a recipe may also run programs outside it. */
  allow_native: z.boolean().optional(),
  /** For wasmtime: whether a component may send HTTP requests. It may by default. */
  outgoing_http: z.boolean().optional(),
});
