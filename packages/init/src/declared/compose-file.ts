import { expand, expandWords } from '@idunn/kernel/dockerfile';
import { z } from 'zod';
import { tcpPort } from './described.ts';
import { scalar, shaped, yamlOf } from './documents.ts';

// The format is that of https://docs.docker.com/reference/compose-file/services/.

/** Replaces each variable with its default, because a developer's shell and `.env` file are not available. */
const filled = (text: string): string =>
  text
    .split('$$')
    .map((part) => expand(part, new Map()))
    .join('$');
const text = scalar.transform(filled);
const words = z.union([text.transform((line) => expandWords(line.replaceAll('$', '\\$'), new Map())), z.array(text)]);
const pairs = z
  .union([
    z.record(z.string(), scalar.nullable()).transform((table) => Object.entries(table)),
    z.array(z.string().transform((line) => [line.split('=', 1)[0] ?? '', /=(.*)/s.exec(line)?.[1] ?? null] as const)),
  ])
  .nullish()
  .transform((all) => new Map<string, string | null>(all));
/** `null` for a value that comes from outside the file. */
export const settled = (value: string | null): string | null =>
  value === null || isOpen(value) ? null : filled(value);
const isOpen = (value: string): boolean => /\$(?:\w|\{\w+(?:\}|:?\?))/.test(value.replaceAll('$$', ''));

const volume = z.union([
  text.transform((line) => {
    const [first = '', target, mode = ''] = line.split(':');
    const isReadOnly = mode.split(',').includes('ro');
    return target === undefined ? { source: '', target: first, isReadOnly } : { source: first, target, isReadOnly };
  }),
  z
    .object({ type: z.string().optional(), source: text.default(''), target: text, read_only: z.boolean().optional() })
    .transform(({ source, target, read_only }) => ({ source, target, isReadOnly: read_only === true })),
]);
const port = z.union([text, z.object({ target: text }).transform(({ target }) => target)]);
/** A command with a value from outside the file cannot be taken over, so its `argv` is empty. */
const healthTest = z.union([scalar.transform((line) => ['CMD-SHELL', line]), z.array(scalar)]).transform((all) => {
  const [form, ...rest] = all.map(filled);
  const argv = form === 'CMD-SHELL' ? ['/bin/sh', '-c', rest.join(' ')] : rest;
  return { value: [form, ...rest].join(' '), argv: all.some(isOpen) ? [] : argv };
});

const asTable = (all: unknown) => (Array.isArray(all) ? Object.fromEntries(all.map((name) => [name, {}])) : all);
const service = z.object({
  image: text.optional(),
  build: z
    .preprocess(
      (build) => (typeof build === 'string' ? { context: build } : build),
      z.object({
        context: text.default('.'),
        dockerfile: text.default('Dockerfile'),
        target: text.optional(),
        args: pairs,
      }),
    )
    .optional(),
  entrypoint: words.nullish(),
  command: words.nullish(),
  environment: pairs,
  env_file: z.unknown().optional(),
  restart: scalar.optional(),
  depends_on: z.preprocess(asTable, z.record(z.string(), z.object({ condition: z.string().optional() }))).catch({}),
  ports: z.array(port).nullish(),
  expose: z.array(text).nullish(),
  volumes: z.array(volume).nullish(),
  healthcheck: z.object({ test: healthTest.optional(), disable: z.unknown().optional() }).nullish(),
});

export interface ComposeService extends Omit<z.infer<typeof service>, 'ports' | 'expose'> {
  readonly name: string;
  /** The ports inside the container. */
  readonly ports: readonly number[];
}

/** The services of a compose file. Each is merged into its namesake in `base`, if it only overrides that one. */
export function composeServices(source: string, base: readonly ComposeService[]): readonly ComposeService[] {
  const { services } = shaped(z.object({ services: z.record(z.string(), service) }), yamlOf(source)[0]);
  const own = Object.entries(services).map(([name, { ports, expose, ...rest }]) => ({
    ...rest,
    name,
    ports: [...(ports ?? []), ...(expose ?? [])].flatMap((one) => tcpPort(one.split(':').at(-1) ?? '')),
  }));
  if (own.every(({ image, build }) => image !== undefined || build !== undefined)) return own;
  const merged = base.map((one) => {
    const over = own.find(({ name }) => name === one.name) ?? one;
    const environment = new Map([...one.environment, ...over.environment]);
    return { ...one, ...over, environment, ports: [...over.ports, ...one.ports] };
  });
  return [...merged, ...own.filter(({ name }) => base.every((one) => one.name !== name))];
}
