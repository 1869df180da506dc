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
/** An optional text that counts as missing if ERB computes any part of it. */
const literalText = optionalText.transform((text) => (text?.includes(COMPUTED) ? undefined : text));

// The keys are those of `kamal docs`. A top-level `healthcheck` is from Kamal 1.
const check = z.object({ path: literalText, port: literalText }).nullish();
const variables = z
  .union([
    z.strictObject({ clear: table, secret: several(z.string()), tags: z.unknown().optional() }),
    table.transform((clear) => ({ clear, secret: [] })),
  ])
  .prefault({});
const accessory = z.looseObject({
  image: z.string().default(''),
  service: literalText,
  cmd: literalText,
  port: literalText,
  env: variables,
});
const role = z.object({ cmd: literalText, env: variables, options: z.unknown().optional() });
const schema = z.object({
  primary_role: z.string().default('web'),
  // A role may be just a list of hosts. It has no command then, and gets the defaults.
  servers: z.record(z.string(), role.catch(role.parse({}))).catch({}),
  service: literalText,
  env: variables,
  volumes: several(z.string()),
  proxy: z.object({ app_port: literalText, healthcheck: check }).nullish().catch(null),
  healthcheck: check,
  builder: z
    .object({
      dockerfile: literalText,
      context: literalText,
      target: literalText,
      args: table,
      secrets: several(z.string()),
    })
    .nullish(),
  accessories: z.record(z.string(), accessory).nullish(),
});

export function readKamal(file: string, text: string, facts: Facts): DeploymentFile {
  const withoutErb = text.replaceAll(/<%(=?)(?:(?!<%)[^])*?%>/g, (_, prints) => (prints === '' ? '' : COMPUTED));
  const { service, primary_role, servers, env, volumes, proxy, healthcheck, builder, accessories } = shaped(
    schema,
    yamlOf(withoutErb)[0],
  );
  const { scheduled = [], workers = [] } = Object.groupBy(
    Object.keys(servers).filter((name) => name !== primary_role && servers[name]?.cmd),
    (name) => (/\bcron(?:tab)?\b/.test(servers[name]?.cmd ?? '') ? 'scheduled' : 'workers'),
  );
  const destinations = facts.tracked.filter((path) => /^config\/deploy\.[\w-]+\.yml$/.test(path));
  const port = proxy?.app_port ?? healthcheck?.port;
  const args = environmentOf({ clear: builder?.args ?? new Map(), secret: builder?.secrets ?? [] });

  const serviceFor = (name: string, expose?: string) => {
    const { env: roleEnv, ...rest } = servers[name] ?? role.parse({});
    const mergedEnv = { clear: new Map([...env.clear, ...roleEnv.clear]), secret: [...env.secret, ...roleEnv.secret] };
    return containerOf(name, name, {
      ...rest,
      build: { args },
      restart: 'unless-stopped',
      volumes,
      port: expose,
      env: mergedEnv,
    });
  };
  const roles = [serviceFor(primary_role, port), ...workers.map((name) => serviceFor(name))] as const;
  const others = Object.entries(accessories ?? {}).map(([name, settings]) =>
    containerOf(name, `${service}-${name}`, settings),
  );
  const project = { name: '', files: [file], sources: [], services: [...roles, ...others], inactive: [], top: {} };
  const app = describeService(file, project, roles, facts);

  const secrets = [...env.secret, ...(servers[primary_role]?.env.secret ?? [])].map(secretName);
  return {
    ...app,
    build: { ...app.build, dockerfile: builder?.dockerfile, context: builder?.context ?? '.', stage: builder?.target },
    healthPath: proxy?.healthcheck?.path ?? healthcheck?.path ?? '/up',
    variables: (app.variables ?? []).map((variable) => ({
      ...variable,
      isSecret: variable.isSecret || secrets.includes(variable.name),
    })),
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

/** Converts a role or an accessory to a compose service. The app reaches that service by its container's name. */
function containerOf(
  name: string,
  container: string,
  written: Partial<z.infer<typeof accessory>> & z.infer<typeof role>,
) {
  const { service, cmd, port, env, files, directories, volumes, options, ...rest } = written;
  const mounts = (entries: unknown, prefix: string, mode = '') =>
    listed(entries).map((entry) => {
      const paths = isTable(entry) ? [entry['local'], entry['remote']] : [entry];
      return `${prefix}${paths.map(String).join(':')}${mode}`.replace(/^\.\/\//, '/');
    });
  const keys = Object.entries({ ...tableOf(options), ...rest }).filter(([key]) => !/^(?:host|role|tag)s?$/.test(key));
  const composeForm = {
    ...Object.fromEntries(keys.map(([key, value]) => [key.replaceAll('-', '_'), value])),
    container_name: service ?? container,
    command: cmd ?? null,
    expose: port,
    environment: environmentOf(env),
    volumes: [...mounts(volumes, ''), ...mounts(directories, './'), ...mounts(files, './', ':ro')],
  };
  return serviceOf(
    name,
    longForm(composeForm, (path) => posix.normalize(String(path))),
  );
}
