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
const spelled = (value: unknown): string => (isTable(value) ? JSON.stringify(value) : String(value));

/** `[A=b, C]` as `{ A: b, C: null }`. */
const pairs = (value: unknown, bare: unknown = null): ComposeTable =>
  Array.isArray(value)
    ? Object.fromEntries(value.map(String).map((one) => [one.split('=', 1)[0], /=(.*)/s.exec(one)?.[1] ?? bare]))
    : tableOf(value);

/** Spells each key in the one way that can be merged. `at` resolves a path of the service's file. */
export function longForm(service: ComposeTable, at: (path: unknown) => string): ComposeTable {
  const forms: Readonly<Record<string, (value: unknown) => unknown>> = {
    environment: pairs,
    labels: pairs,
    networks: (value) => pairs(value, {}),
    depends_on: (value) => pairs(value, {}),
    env_file: (value) => listed(value).map((one) => ({ ...tableOf(one), path: at(tableOf(one)['path'] ?? one) })),
    volumes: (value) => listed(value).map((one) => mountForm(one, at)),
    build(value) {
      const { context, args, ...rest } = isTable(value) ? value : { context: value, args: null };
      const isRemote = /:\/\/|^git@/.test(textOf(context));
      return {
        ...rest,
        ...(context ? { context: isRemote ? context : at(context) } : { home: at('.') }),
        args: pairs(args),
      };
    },
  };
  const entries = Object.entries(service).filter(([, value]) => value !== null);
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Object.hasOwn(forms, key) ? forms[key]?.(value) : value]),
  );
}

function mountForm(written: unknown, at: (path: unknown) => string): ComposeTable {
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
    type === 'bind' && !/^[/~]|^[A-Z]:/.test(text) ? `./${at(text)}`.replace(/^\.\/(?=\.\.?(?:\/|$))/, '') : text;
  const value = { text: path, shown: isPrivate || unset ? shown : path, isPrivate, ...(unset && { unset }) };
  return { ...mount, type, source: value, target: posix.join(textOf(mount['target']), '.') };
}

function portsOf(written: unknown, isPublished: boolean): readonly ComposePort[] {
  const { target, protocol: own = 'tcp' } = tableOf(written);
  const short = isTable(written) ? `${textOf(target)}/${textOf(own)}` : textOf(written);
  const [, from, to, protocol = 'tcp'] = /(?:^|:)(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(short.trim()) ?? [];
  const published = Number(textOf(tableOf(written)['published']) || /(\d+):[^:]+$/.exec(short)?.[1]) || undefined;
  // Of a range, only the first and the last port are listed.
  return [from ?? [], to ?? []].flat().map((one) => ({ target: Number(one), protocol, isPublished, published }));
}

const wordsOf = (value: unknown): readonly ComposeValue[] | undefined =>
  (typeof value === 'string' ? splitLine(value) : (value as unknown[] | undefined))?.map((one) => valueOf(String(one)));

const valuesOf = (table: unknown): ComposeValues =>
  new Map(Object.entries(tableOf(table)).map(([name, one]) => [name, valueOf(spelled(one ?? unsetMark(name)))]));

/** `service` is in the long form. `further` are names that the rest of the file gives it. Throws for a wrong shape. */
export function serviceOf(name: string, service: ComposeTable, further: readonly string[] = []) {
  const { image, build, healthcheck, networks, container_name, hostname, deploy } = service;
  if (image === undefined && build === undefined) throw new Error(`${name} has neither an image nor a build`);
  if (!HOST.test(name)) throw new Error('the name of a service may have only letters, digits, and . _ -');
  const wrong = ['image', 'command', 'entrypoint', 'ports'].find((key) => isTable(service[key]));
  if (wrong !== undefined) throw new Error(`services.${name}.${wrong} is not as its format defines it`);
  const { home, context = home, dockerfile = 'Dockerfile', target, args } = tableOf(build);
  const { test, disable } = tableOf(healthcheck);
  const [form, ...check] = typeof test === 'string' ? ['CMD-SHELL', test] : listed(test);
  const aliases = Object.values(tableOf(networks)).flatMap((one) => listed(tableOf(one)['aliases']));
  const linked = further.filter((one) => !one.startsWith(`${name}.`));
  return {
    name,
    /** The names by which the others reach it. */
    hosts: [...new Set([name, ...[container_name, hostname, ...aliases, ...further].map(textOf)])].filter((one) =>
      HOST.test(one),
    ),
    aliases: [container_name, ...aliases, ...linked].flatMap(
      (one) => settled(valueOf(spelled(one ?? '')))?.match(HOST) ?? [],
    ),
    image: image === undefined ? undefined : valueOf(spelled(image)),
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
    missingEnvFiles: listed(service['env_file']).map((one) => String(tableOf(one)['path'])),
    labels: valuesOf(service['labels']),
    profiles: listed(service['profiles']).map(textOf),
    networks: networks === undefined ? ['default'] : Object.keys(tableOf(networks)),
    restart: textOf(service['restart'] ?? tableOf(tableOf(deploy)['restart_policy'])['condition']),
    /** For each service that it waits for, the condition. */
    dependsOn: new Map(
      Object.entries(tableOf(service['depends_on'])).map(([other, how]) => [other, textOf(tableOf(how)['condition'])]),
    ),
    ports: ['ports', 'expose'].flatMap((key) => listed(service[key]).flatMap((one) => portsOf(one, key === 'ports'))),
    mounts: listed(service['volumes'])
      .map(tableOf)
      .map((one) => ({ ...one, isReadOnly: one['read_only'] === 'true' }) as unknown as ComposeMount),
    /** `null` turns the image's check off. */
    healthcheck:
      disable === 'true' || form === 'NONE'
        ? null
        : wordsOf(form === 'CMD-SHELL' ? ['/bin/sh', '-c', check.join(' ')] : form && check),
    /** All keys of the service as written. Read a string in them through `valueOf`, because it may contain marks. */
    written: service,
  };
}
