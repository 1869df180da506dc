import { posix } from 'node:path';
import { z } from 'zod';
import { unsetMark } from '../compose/interpolate.ts';
import { listed, longForm, serviceOf, tableOf } from '../compose/service.ts';
import type { Facts } from '../facts.ts';
import { isTable } from '../write/sections.ts';
import { notFollowed, notScheduled, optionalText, several, shaped, table, variable, yamlOf } from './documents.ts';
import type { DeploymentFile } from './model.ts';

/** Stands for the value of an ERB tag. Its code is never run. */
const COMPUTED = 'computed_by_erb';
const known = optionalText.transform((text) => (text?.includes(COMPUTED) ? undefined : text));

// The keys are those of `kamal docs`. A top-level `healthcheck` is from Kamal 1.
const check = z.object({ path: known, port: known }).nullish();
const variables = z
  .union([
    z.strictObject({ clear: table, secret: several(z.string()), tags: z.unknown().optional() }),
    table.transform((clear) => ({ clear, secret: [] })),
  ])
  .prefault({});
const accessory = z.looseObject({
  image: z.string().default(''),
  service: known,
  cmd: known,
  port: known,
  env: variables,
});
const schema = z.object({
  primary_role: z.string().default('web'),
  // A list of hosts has no commands.
  servers: z.record(z.string(), z.object({ cmd: known }).catch({ cmd: undefined })).catch({}),
  service: known,
  env: variables,
  volumes: several(z.string()),
  proxy: z.object({ app_port: known, healthcheck: check }).nullish().catch(null),
  healthcheck: check,
  builder: z.object({ dockerfile: known, context: known, target: known, args: table }).nullish(),
  accessories: z.record(z.string(), accessory).nullish(),
});

export function readKamal(file: string, text: string, { tracked }: Facts): DeploymentFile {
  const plain = text.replaceAll(/<%(=?)(?:(?!<%)[^])*?%>/g, (_, prints) => (prints === '' ? '' : COMPUTED));
  const { service, primary_role, servers, env, volumes, proxy, healthcheck, builder, accessories } = shaped(
    schema,
    yamlOf(plain)[0],
  );
  const roles = Object.entries(servers).flatMap(([name, { cmd }]) =>
    cmd && name !== primary_role ? [[name, cmd] as const] : [],
  );
  const isCron = ([, command]: readonly [string, string]): boolean => /\bcron(?:tab)?\b/.test(command);
  const scheduled = roles.filter(isCron).map(([name]) => `the role ${name}`);
  const destinations = tracked.filter((path) => /^config\/deploy\.[\w-]+\.yml$/.test(path));
  const port = proxy?.app_port ?? healthcheck?.port;
  const args = new Map([...(builder?.args ?? [])].filter(([, value]) => !value?.includes(COMPUTED)));
  const app = serviceOf(primary_role, { build: {}, environment: environmentOf(env) });
  const others = Object.entries(accessories ?? {}).map(([name, one]) => accessoryOf(name, `${service}-${name}`, one));
  return {
    file,
    ...(others.length > 0 && {
      project: { files: [file], services: [app, ...others], inactive: [], top: {} },
      service: app,
    }),
    build: { dockerfile: builder?.dockerfile, context: builder?.context ?? '.', stage: builder?.target, args },
    start: servers[primary_role]?.cmd,
    processes: roles.filter((role) => !isCron(role)),
    ports: port === undefined ? [] : [Number(port)],
    healthPath: proxy?.healthcheck?.path ?? healthcheck?.path ?? '/up',
    volumes: volumes.flatMap((one) => (one.endsWith(':ro') ? [] : (one.split(':')[1] ?? []))),
    variables: [
      // NAME:OTHER takes the value from the secret OTHER.
      ...env.secret.map((name) => ({ ...variable(name.split(':')[0] ?? '', null, true), isSecret: true })),
      ...[...env.clear].map(([name, value]) =>
        value?.includes(COMPUTED) ? variable(name, null, true) : variable(name, value),
      ),
    ],
    others: Object.entries(accessories ?? {}).map(([name, { image }]) => ({ name, image })),
    doubts: [...notScheduled(file, scheduled), ...destinations.map((path) => notFollowed(`the destination ${path}`))],
  };
}

/** The values of its secrets are in `.kamal/secrets`, which may run commands. */
const environmentOf = ({ clear, secret }: z.infer<typeof variables>) =>
  Object.fromEntries([
    ...[...clear].map(([name, value]) => [name, value?.replaceAll(COMPUTED, unsetMark(name))]),
    ...secret.map((name) => [name.split(':')[0], null]),
  ]);

/** An accessory as the compose service that it amounts to. The app calls it by its container's name. */
function accessoryOf(name: string, container: string, written: z.infer<typeof accessory>) {
  const { service, cmd, port, env, files, directories, volumes, options, ...rest } = written;
  const mounts = (all: unknown, lead: string, mode = '') =>
    listed(all).map((one) => {
      const paths = isTable(one) ? [one['local'], one['remote']] : [one];
      return `${lead}${paths.map(String).join(':')}${mode}`.replace(/^\.\/\//, '/');
    });
  const keys = Object.entries({ ...tableOf(options), ...rest }).filter(([key]) => !/^(?:host|role|tag)s?$/.test(key));
  const whole = {
    ...Object.fromEntries(keys.map(([key, value]) => [key.replaceAll('-', '_'), value])),
    container_name: service ?? container,
    command: cmd ?? null,
    expose: port,
    environment: environmentOf(env),
    volumes: [...mounts(volumes, ''), ...mounts(directories, './'), ...mounts(files, './', ':ro')],
  };
  return serviceOf(
    name,
    longForm(whole, (path) => posix.normalize(String(path))),
  );
}
