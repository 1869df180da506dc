// Reports everything that the translation of a compose file leaves out. The code lists the keys that are carried over,
// so an unforeseen key is reported too.
import { SERVER_STORE_KINDS, SERVERS } from '@idunn/kernel';
import type { Doubt } from '../model.ts';
import type { ComposeProject } from './load.ts';
import { isProxy, mentionsOf, serverIn } from './roles.ts';
import { HIDDEN, publicValue, wholeCommand } from './secrets.ts';
import { type ComposeService, tableOf } from './service.ts';

/** Keys that are carried over, or that lose their meaning once Idunn runs the service and keeps its log. */
const CARRIED = new RegExp(
  '^(?:x-.*|image|command|entrypoint|environment|env_file|depends_on|ports|expose|volumes|restart|profiles|labels|' +
    'container_name|networks|links|pull_policy|logging|init|tty|stdin_open|develop|' +
    'build(?:\\.(?:context|home|dockerfile|target|args))?|' +
    'healthcheck(?:\\.(?:test|disable|(?:start_)?interval|timeout|retries))?|deploy(?:\\.restart_policy)?)$',
);
/** A service is unlikely to work without one of these keys. */
const NEEDED = new RegExp(
  '^(?:privileged|cap_add|pid|ipc|use_api_socket|devices|gpus|runtime|network_mode|secrets|configs|working_dir|' +
    'volumes_from|build\\..*|post_start|pre_stop)$',
);
/** Settings of a server's container that need no warning, because Idunn's server handles them in its own way. */
const HARMLESS = ['--requirepass', '--appendonly', '--save', 'secrets', 'shm_size', 'hostname', 'stop_grace_period'];
const BY_HAND = 'For the setting that takes its place, if there is one, see docs/guides/translate-compose.md.';
const ARGS = 'Write each into image.args of its recipe, and a secret into the environment of [runner.dockerfile].';

export const gap = (what: string, remedy: string, isBlocking = false): Doubt => ({
  what,
  remedy,
  ...(isBlocking && { isBlocking }),
});

/** A gap that the project would not have if Compose ran it. */
export const leftOut = (what: string, remedy: string, isBlocking = false): Doubt => ({
  ...gap(what, remedy, isBlocking),
  about: { isLeftOut: true },
});

const notCarried = (owner: string, keys: readonly string[], remedy = BY_HAND, isBlocking = false): readonly Doubt[] =>
  keys.length === 0 ? [] : [leftOut(`${owner}: not carried over: ${keys.join(', ')}`, remedy, isBlocking)];

export function keyGaps({ name, written, missingEnvFiles, build, ...words }: ComposeService): readonly Doubt[] {
  const nestedKeys = ['build', 'deploy', 'healthcheck'].flatMap((key) =>
    Object.keys(tableOf(written[key])).map((subkey) => `${key}.${subkey}`),
  );
  // A start period of up to one minute needs no warning.
  const startsSoon = /^(?:[1-5]?\ds|60s|1m)$/.test(String(tableOf(written['healthcheck'])['start_period']));
  const droppedKeys = [...Object.keys(written), ...nestedKeys].filter(
    (key) => !CARRIED.test(key) && written[key] !== 'false' && !(startsSoon && key === 'healthcheck.start_period'),
  );
  // A recipe can replace the image's entrypoint, but cannot take it away and keep the image's command.
  if (words.entrypoint?.length === 0 && !words.command?.length) droppedKeys.push('its empty entrypoint');

  const commands = {
    command: [...(words.entrypoint ?? []), ...(words.command ?? [])],
    healthcheck: words.healthcheck ?? [],
  };
  const missingArgs = [...(build?.args ?? [])].flatMap(([key, value]) => (publicValue(key, value) === null ? key : []));
  const isNeeded = droppedKeys.some((key) => NEEDED.test(key));
  return [
    ...notCarried(name, droppedKeys, BY_HAND, isNeeded),
    ...missingEnvFiles.map((path) => {
      const what = `${name}: its env_file ${path} is missing, or outside the repository`;
      return gap(what, 'Put it here, and run idunn init --overwrite.', true);
    }),
    ...Object.entries(commands).flatMap(([key, values]) => {
      const what = `${name}: its ${key} lacks a password or a private value, which a recipe must not hold`;
      const remedy = `Complete it in its recipe, where \${NAME} or ${HIDDEN} may stand. Pass a secret in a variable.`;
      const isWhole = values.length === 0 || wholeCommand(values).length > 0;
      return isWhole ? [] : leftOut(what, remedy, key !== 'healthcheck');
    }),
    ...(missingArgs.length === 0 ? [] : [leftOut(`${name}: its build lacks ${missingArgs.join(', ')}`, ARGS)]),
  ];
}

export function portGaps(service: ComposeService, all: readonly ComposeService[], served?: number): readonly Doubt[] {
  const calledPorts = all
    .flatMap(({ environment }) => mentionsOf(service, environment))
    .flatMap(({ port }) => port ?? []);
  const declaredPorts = service.ports.map(({ target, protocol }) =>
    protocol === 'tcp' ? target : `${target}/${protocol}`,
  );
  const unserved = [...new Set([...calledPorts, ...declaredPorts])].filter((port) => port !== served);
  const what = `${service.name}: nothing leads to its port ${unserved.join(', ')}`;
  const remedy = 'A service has one TCP port, and a worker none. If it needs more, leave it to Compose.';
  const isNeeded = calledPorts.some((port) => port !== served);
  return unserved.length === 0 ? [] : [leftOut(what, remedy, isNeeded)];
}

/** Matches the paths at which the images of servers keep their data. */
const SERVER_DATA = new RegExp(`^/(?:data|bitnami|var/lib/(?:${SERVER_STORE_KINDS.join('|')}))`);

/** Reports the settings of a database or Redis container that Idunn's own server will lack. */
export function serverGaps(service: ComposeService, target: string): readonly Doubt[] {
  const { name, mounts, command = [], environment, ports, written } = service;
  const { kind = 'postgres', version } = serverIn(service) ?? {};
  const { title, store, version: defaultVersion } = SERVERS[kind];
  const shell = store === null ? 'Write to it as the app does' : `Run them once with idunn ${store} shell`;
  const login =
    /_(?:USER(?:NAME)?|PASS(?:WORD)?|DB|DATABASE|HOST|PORT)(?:_FILE)?$|^(?:PGDATA|PGUSER|P[UG]ID)$|AUTH_METHOD/;
  const prefixes = store === null ? [kind.toUpperCase()] : [kind.toUpperCase(), store.toUpperCase(), 'PG', 'TZ'];
  const evicts = !command.some(({ text }) => text === 'noeviction');
  const settings = [
    ...command.flatMap(({ shown }) => shown.match(/(?<=^|\s)--[\w-]+|^[\w.]+(?==)/g) ?? []),
    ...[...environment.keys()].filter((key) => prefixes.some((prefix) => key.startsWith(prefix)) && !login.test(key)),
    ...Object.keys(written).filter((key) => key === 'entrypoint' || !CARRIED.test(key)),
  ].filter((key) => !HARMLESS.includes(key) && (evicts || key !== '--maxmemory-policy'));
  const versionText = version ?? defaultVersion ?? 'from this machine';
  const chosen = `${name}: ${service.image?.shown} becomes ${title} ${versionText}`;
  const isSame = version !== undefined && service.image?.text.includes(kind) === true;
  return [
    ...mounts.flatMap(({ type, source, target: at }) => {
      if (at.includes('initdb'))
        return leftOut(`${name}: its init scripts in ${source.shown} are not run`, `${shell}, or bring a dump.`, true);
      if (type !== 'bind' || SERVER_DATA.test(at)) return [];
      return leftOut(`${name}: ${source.shown} at ${at} is not mounted`, `${target} has Idunn’s settings.`);
    }),
    ...notCarried(name, settings, `To set options, give ${target} SERVER_OPTIONS.`),
    !isSame && gap(chosen, 'See that it has the extensions that the app needs, and is no older than your dump.'),
    ports.some(({ isPublished }) => isPublished) &&
      gap(`${name}: its port is no longer published`, `${target} listens on loopback; see [route] in its binding.`),
  ].filter((doubt) => doubt !== false);
}

export function projectGaps({ files, top, inactive, services }: ComposeProject): readonly Doubt[] {
  const choose = 'To choose profiles, write COMPOSE_PROFILES=NAME into .env.';
  const takesAll = inactive.length === 0 && services.length > 1 && services.every(({ profiles }) => profiles[0]);
  const unknownKeys = Object.keys(top).filter(
    (key) => !/^(?:x-.*|version|name|volumes|networks|secrets|configs)$/.test(key),
  );
  return [
    ...(takesAll ? [gap('the services of all profiles are translated', choose)] : []),
    ...inactive.map(({ name, profiles }) => gap(`${name} is left out, as its profile ${profiles[0]} is off`, choose)),
    ...['volumes', 'networks'].flatMap((kind) =>
      Object.entries(tableOf(top[kind])).flatMap(([name, settings]) => {
        const keys = ['external', 'driver_opts', 'internal', 'ipam'].filter((key) => key in tableOf(settings));
        return notCarried(`${kind}.${name}`, keys);
      }),
    ),
    ...notCarried(files[0] ?? '', unknownKeys),
    ...services.flatMap((service) => {
      const tools = new Set([...service.labels.keys()].map((label) => label.split('.', 2).join('.')));
      const what = `${service.name}: its labels are not carried over: ${[...tools].join(', ')}`;
      const remedy = 'For a proxy’s host names, paths and middlewares, see idunn domain and docs/guides/routes.md.';
      return tools.size === 0 || isProxy(service) ? [] : gap(what, remedy);
    }),
  ];
}
