import { posix } from 'node:path';
import { isTable } from '@idunn/config/toml';
import { z } from 'zod';
import { requiredMark } from '../compose/interpolate.ts';
import { listed, longForm, serviceOf, tableOf } from '../compose/service.ts';
import type { Facts } from '../facts.ts';
import { describeService } from './compose.ts';
import { notFollowed, notScheduled, optionalText, several, shaped, table, yamlOf } from './documents.ts';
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
const role = z.object({ cmd: known, env: variables, options: z.unknown().optional() });
const schema = z.object({
  primary_role: z.string().default('web'),
  // A role may be just a list of hosts. It has no command then, and gets the defaults.
  servers: z.record(z.string(), role.catch(role.parse({}))).catch({}),
  service: known,
  env: variables,
  volumes: several(z.string()),
  proxy: z.object({ app_port: known, healthcheck: check }).nullish().catch(null),
  healthcheck: check,
  builder: z
    .object({ dockerfile: known, context: known, target: known, args: table, secrets: several(z.string()) })
    .nullish(),
  accessories: z.record(z.string(), accessory).nullish(),
});

export function readKamal(file: string, text: string, facts: Facts): DeploymentFile {
  const plain = text.replaceAll(/<%(=?)(?:(?!<%)[^])*?%>/g, (_, prints) => (prints === '' ? '' : COMPUTED));
  const { service, primary_role, servers, env, volumes, proxy, healthcheck, builder, accessories } = shaped(
    schema,
    yamlOf(plain)[0],
  );
  const { scheduled = [], workers = [] } = Object.groupBy(
    Object.keys(servers).filter((name) => name !== primary_role && servers[name]?.cmd),
    (name) => (/\bcron(?:tab)?\b/.test(servers[name]?.cmd ?? '') ? 'scheduled' : 'workers'),
  );
  const destinations = facts.tracked.filter((path) => /^config\/deploy\.[\w-]+\.yml$/.test(path));
  const port = proxy?.app_port ?? healthcheck?.port;
  const args = environmentOf({ clear: builder?.args ?? new Map(), secret: builder?.secrets ?? [] });
  const serviceFor = (name: string, expose?: string) => {
    const { env: own, ...rest } = servers[name] ?? role.parse({});
    const both = { clear: new Map([...env.clear, ...own.clear]), secret: [...env.secret, ...own.secret] };
    return containerOf(name, name, {
      ...rest,
      build: { args },
      restart: 'unless-stopped',
      volumes,
      port: expose,
      env: both,
    });
  };
  const roles = [serviceFor(primary_role, port), ...workers.map((name) => serviceFor(name))] as const;
  const others = Object.entries(accessories ?? {}).map(([name, one]) => containerOf(name, `${service}-${name}`, one));
  const project = { name: '', files: [file], sources: [], services: [...roles, ...others], inactive: [], top: {} };
  const app = describeService(file, project, roles, facts);
  const secrets = [...env.secret, ...(servers[primary_role]?.env.secret ?? [])].map(secretName);
  return {
    ...app,
    build: { ...app.build, dockerfile: builder?.dockerfile, context: builder?.context ?? '.', stage: builder?.target },
    healthPath: proxy?.healthcheck?.path ?? healthcheck?.path ?? '/up',
    variables: (app.variables ?? []).map((one) => ({ ...one, isSecret: one.isSecret || secrets.includes(one.name) })),
    others: Object.entries(accessories ?? {}).map(([name, { image }]) => ({ name, image })),
    doubts: [
      ...(app.doubts ?? []),
      ...notScheduled(
        file,
        scheduled.map((name) => `the role ${name}`),
      ),
      ...destinations.map((path) => notFollowed(`the destination ${path}`)),
      ...('tags' in env ? [notFollowed(`env.tags of ${file}`)] : []),
    ],
  };
}

/** The variable's name in an entry of `env.secret`. An entry `NAME:OTHER` takes its value from the secret OTHER. */
const secretName = (entry: string): string => entry.split(':')[0] ?? '';

/** Secrets become required variables. Their values in `.kamal/secrets` are not read, as that file may run commands. */
const environmentOf = ({ clear, secret }: z.infer<typeof variables>) =>
  Object.fromEntries([
    ...[...clear].map(([name, value]) => [name, value?.replaceAll(COMPUTED, requiredMark(name))]),
    ...secret.map((name) => [secretName(name), requiredMark(secretName(name))]),
  ]);

/** A role or an accessory as the compose service that it amounts to. The app calls it by its container's name. */
function containerOf(
  name: string,
  container: string,
  written: Partial<z.infer<typeof accessory>> & z.infer<typeof role>,
) {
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
