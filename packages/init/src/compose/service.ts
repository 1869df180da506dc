// Normalizes one service of a compose file, whichever syntax its keys use (chapter 5 of the Compose specification).
import { posix } from 'node:path';
import { isTable } from '@idunn/config/toml';
import { type ComposeValue, settled, unsetMark, valueOf } from './interpolate.ts';
import { splitLine } from './split-line.ts';

export type ComposeTable = Readonly<Record<string, unknown>>;
type ComposeValues = ReadonlyMap<string, ComposeValue>;

export interface ComposePort {
  readonly target: number;
  readonly protocol: string;
  /** The port can be reached from outside the project. */
  readonly isPublished: boolean;
  /** The machine's port, if the file names one. */
  readonly published: number | undefined;
}

export interface ComposeMount {
  readonly type: string;
  /** Empty for an anonymous volume. A relative path begins with a dot. */
  readonly source: ComposeValue;
  readonly target: string;
  readonly isReadOnly: boolean;
}

export type ComposeService = Readonly<ReturnType<typeof serviceOf>>;

const HOST = /^[\w.-]+$/;

export const tableOf = (value: unknown): ComposeTable => (isTable(value) ? value : {});
export const listed = (value: unknown): readonly unknown[] => [value ?? []].flat();
const textOf = (value: unknown): string => valueOf(typeof value === 'string' ? value : '').text;
const stringify = (value: unknown): string => (isTable(value) ? JSON.stringify(value) : String(value));

/** Converts the list `[A=b, C]` to the table `{ A: b, C: null }`. A table is returned unchanged. */
const pairs = (value: unknown, defaultValue: unknown = null): ComposeTable =>
  Array.isArray(value)
    ? Object.fromEntries(
        value.map(String).map((entry) => [entry.split('=', 1)[0], /=(.*)/s.exec(entry)?.[1] ?? defaultValue]),
      )
    : tableOf(value);

/** Rewrites each key in its long form, which can be merged. `resolvePath` resolves a path in the service's file. */
export function longForm(service: ComposeTable, resolvePath: (path: unknown) => string): ComposeTable {
  const forms: Readonly<Record<string, (value: unknown) => unknown>> = {
    environment: pairs,
    labels: pairs,
    networks: (value) => pairs(value, {}),
    depends_on: (value) => pairs(value, {}),
    env_file: (value) =>
      listed(value).map((file) => ({ ...tableOf(file), path: resolvePath(tableOf(file)['path'] ?? file) })),
    label_file: (value) => listed(value).map(resolvePath),
    volumes: (value) => listed(value).map((volume) => mountForm(volume, resolvePath)),
    build(value) {
      const { context, args, ...rest } = isTable(value) ? value : { context: value, args: null };
      const isRemote = /:\/\/|^git@/.test(textOf(context));
      const further = Object.entries(pairs(rest['additional_contexts'])).map(([name, path]) => [
        name,
        textOf(path).includes(':') ? path : resolvePath(path),
      ]);
      return {
        ...rest,
        ...(further.length > 0 && { additional_contexts: Object.fromEntries(further) }),
        ...(context ? { context: isRemote ? context : resolvePath(context) } : { home: resolvePath('.') }),
        args: pairs(args),
      };
    },
  };
  const entries = Object.entries(service).filter(([, value]) => value !== null);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Object.hasOwn(forms, key) ? forms[key]?.(value) : value]),
  );
}

function mountForm(written: unknown, resolvePath: (path: unknown) => string): ComposeTable {
  const hasColon = typeof written === 'string' && written.includes(':');
  // A single variable may contain `source:target`, so a text without a colon is resolved before it is split.
  const [first, target, mode = ''] = isTable(written)
    ? []
    : (hasColon ? written : textOf(written)).split(/(?<!^[A-Z]):/);
  const short =
    target === undefined ? { target: first } : { source: first, target, read_only: `${/\bro\b/.test(mode)}` };
  const { source = '', ...mount }: ComposeTable = isTable(written) ? written : short;
  // `$PWD` becomes `.`, because a shell always sets it and Compose is run in the file's folder.
  const { text, shown, isPrivate, unset } = valueOf(String(source).replace(unsetMark('PWD'), '.'));
  const type = mount['type'] ?? (/^[./~]|^[A-Z]:/.test(text) && !unset ? 'bind' : 'volume');
  const path =
    type === 'bind' && !/^[/~]|^[A-Z]:/.test(text)
      ? `./${resolvePath(text)}`.replace(/^\.\/(?=\.\.?(?:\/|$))/, '')
      : text;
  const value = { text: path, shown: isPrivate || unset ? shown : path, isPrivate, ...(unset && { unset }) };
  return { ...mount, type, source: value, target: posix.join(textOf(mount['target']), '.') };
}

function portsOf(written: unknown, isPublished: boolean): readonly ComposePort[] {
  const { target, protocol: writtenProtocol = 'tcp' } = tableOf(written);
  const short = isTable(written) ? `${textOf(target)}/${textOf(writtenProtocol)}` : textOf(written);
  const [, from, to, protocol = 'tcp'] = /(?:^|:)(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(short.trim()) ?? [];
  const published = Number(textOf(tableOf(written)['published']) || /(\d+):[^:]+$/.exec(short)?.[1]) || undefined;
  // Of a range, only the first and the last port are listed.
  return [from ?? [], to ?? []].flat().map((port) => ({ target: Number(port), protocol, isPublished, published }));
}

const wordsOf = (value: unknown): readonly ComposeValue[] | undefined =>
  (typeof value === 'string' ? splitLine(value) : (value as unknown[] | undefined))?.map((word) =>
    valueOf(String(word)),
  );

const valuesOf = (table: unknown): ComposeValues =>
  new Map(Object.entries(tableOf(table)).map(([name, value]) => [name, valueOf(stringify(value ?? unsetMark(name)))]));

/**
 * Reads a service that is in the long form, and throws if it is malformed. `extraHosts` are the host names that the
 * rest of the file gives it.
 */
export function serviceOf(name: string, service: ComposeTable, extraHosts: readonly string[] = []) {
  const { image, build, healthcheck, networks, container_name, hostname, deploy } = service;
  if (image === undefined && build === undefined) throw new Error(`${name} has neither an image nor a build`);
  if (!HOST.test(name)) throw new Error('the name of a service may have only letters, digits, and . _ -');
  const malformedKey = ['image', 'command', 'entrypoint', 'ports'].find((key) => isTable(service[key]));
  if (malformedKey !== undefined) throw new Error(`services.${name}.${malformedKey} is not as its format defines it`);
  const { home, context = home, dockerfile = 'Dockerfile', target, args } = tableOf(build);
  const { test, disable } = tableOf(healthcheck);
  const [form, ...check] = typeof test === 'string' ? ['CMD-SHELL', test] : listed(test);
  const aliases = Object.values(tableOf(networks)).flatMap((network) => listed(tableOf(network)['aliases']));
  const linked = extraHosts.filter((host) => !host.startsWith(`${name}.`));
  return {
    name,
    /** The host names by which other services reach this one. */
    hosts: [...new Set([name, ...[container_name, hostname, ...aliases, ...extraHosts].map(textOf)])].filter((host) =>
      HOST.test(host),
    ),
    aliases: [container_name, ...aliases, ...linked].flatMap(
      (alias) => settled(valueOf(stringify(alias ?? '')))?.match(HOST) ?? [],
    ),
    image: image === undefined ? undefined : valueOf(stringify(image)),
    build:
      build === undefined
        ? undefined
        : {
            context: textOf(context).replace(/\/$/, ''),
            dockerfile: posix.join(textOf(context), textOf(dockerfile)),
            stage: textOf(target) || undefined,
            args: valuesOf(args),
          },
    entrypoint: wordsOf(service['entrypoint']),
    command: wordsOf(service['command']),
    environment: valuesOf(service['environment']),
    /** The variables that are listed without a value. The service gets them only if they are set outside the file. */
    passed: listed(service['x-passed']),
    missingEnvFiles: listed(service['env_file']).map((file) => String(tableOf(file)['path'])),
    labels: valuesOf(service['labels']),
    profiles: listed(service['profiles']).map(textOf),
    networks: networks === undefined ? ['default'] : Object.keys(tableOf(networks)),
    restart: textOf(service['restart'] ?? tableOf(tableOf(deploy)['restart_policy'])['condition']),
    /** For each service that it waits for, the condition. */
    dependsOn: new Map(
      Object.entries(tableOf(service['depends_on'])).map(([other, how]) => [other, textOf(tableOf(how)['condition'])]),
    ),
    ports: ['ports', 'expose'].flatMap((key) => listed(service[key]).flatMap((port) => portsOf(port, key === 'ports'))),
    mounts: listed(service['volumes'])
      .map(tableOf)
      .map((mount) => ({ ...mount, isReadOnly: mount['read_only'] === 'true' }) as unknown as ComposeMount),
    /** `null` turns the image's check off. */
    healthcheck:
      disable === 'true' || form === 'NONE'
        ? null
        : wordsOf(form === 'CMD-SHELL' ? ['/bin/sh', '-c', check.join(' ')] : form && check),
    /** All keys of the service as written. Read a string in them through `valueOf`, because it may contain marks. */
    written: service,
  };
}
