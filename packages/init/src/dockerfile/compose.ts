import { posix } from 'node:path';
import { expand, expandWords } from '@idunn/kernel/dockerfile';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { tcpPort } from './described.ts';

// The format is that of https://docs.docker.com/reference/compose-file/services/.

/** Replaces each variable with its default, because a developer's shell and `.env` file are not available. */
const filled = (text: string): string =>
  text
    .split('$$')
    .map((part) => expand(part, new Map()))
    .join('$');
const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String);
const text = scalar.transform(filled);
const words = z.union([text.transform((line) => expandWords(line.replaceAll('$', '\\$'), new Map())), z.array(text)]);
/** `null` for a value that comes from outside the file. */
const values = z
  .union([
    z.record(z.string(), scalar.nullable()).transform((table) => Object.entries(table)),
    z.array(z.string().transform((line) => [line.split('=', 1)[0] ?? '', /=(.*)/s.exec(line)?.[1] ?? null] as const)),
  ])
  .transform((pairs) =>
    pairs.map(([name, value]) => [name, value === null || isOpen(value) ? null : filled(value)] as const),
  )
  .nullish()
  .transform((pairs) => new Map(pairs));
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

const service = z.object({
  image: text.optional(),
  build: z
    .union([
      text.transform((context) => ({ context, dockerfile: 'Dockerfile', target: undefined, args: values.parse(null) })),
      z.object({
        context: text.default('.'),
        dockerfile: text.default('Dockerfile'),
        target: text.optional(),
        args: values,
      }),
    ])
    .transform((build) => ({ ...build, dockerfile: posix.join(build.context, build.dockerfile) }))
    .optional(),
  entrypoint: words.nullish(),
  command: words.nullish(),
  environment: values,
  env_file: z.unknown().optional(),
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

/** The services of a compose file, or what is wrong with it. */
export function readCompose(source: string): readonly ComposeService[] | string {
  const document = parseDocument(source, { merge: true, logLevel: 'error' });
  const [error] = document.errors;
  if (error !== undefined) return error.message.split('\n', 1)[0]?.replace(/:$/, '') ?? '';
  const read = z.object({ services: z.record(z.string(), service) }).safeParse(valueOf(document));
  if (!read.success) return `${read.error.issues[0]?.path.join('.') || 'services'} is not as Compose defines it`;
  return Object.entries(read.data.services).map(([name, { ports, expose, ...rest }]) => ({
    ...rest,
    name,
    ports: [...(ports ?? []), ...(expose ?? [])].flatMap((one) => tcpPort(one.split(':').at(-1) ?? '')),
  }));
}

function valueOf(document: ReturnType<typeof parseDocument>): unknown {
  try {
    return document.toJS();
  } catch {
    // The YAML has an alias without an anchor.
    return null;
  }
}
