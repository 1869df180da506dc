// Lets a project's containers call other services, which mostly listen only on the machine's loopback. Each link gets a
// small container under its name. That passes connections through a Unix socket to one on the machine's network.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { digestJson, type Outcome, ok, pause, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { gatherSecrets } from '@idunn/system';
import { makeDirectory, placePrivate } from '@idunn/system/files';
import { confined } from '../../runtime/containers/confined.ts';
import { send } from '../../runtime/containers/http.ts';
import { emptyImage, INSIDE, ownNode } from '../../runtime/containers/own-node.ts';
import { linkSocket } from '../../runtime/process/database-relay/destinations.ts';
import { packageOf } from '../../runtime/process/managed/paths.ts';
import type { ComposeContext } from '../context.ts';
import { LABEL, privateDirectory, projectName } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { lastLines } from '../run/engine-api.ts';
import { RUN_LABEL } from '../run/services.ts';

const innerFile = import.meta.url.endsWith('.ts')
  ? '../../runtime/process/database-relay/inner-relay.ts'
  : '../../runtime/process/database-relay/inner-relay.js';
const outerFile = import.meta.url.endsWith('.ts')
  ? '../../runtime/process/database-relay/outer-relay.ts'
  : '../../runtime/process/database-relay/outer-relay.js';
const INNER_RELAY = fileURLToPath(new URL(innerFile, import.meta.url));
const OUTER_RELAY = fileURLToPath(new URL(outerFile, import.meta.url));

/** Holds the target. A relay has no label of Compose's, so nothing takes it for a container of the project. */
const RELAY_LABEL = 'idunn.compose.relay';
/** Where the relays see their shared directory. The path is short, because that of a socket is limited. */
const SHARED = `${INSIDE}-links`;
const SOCKETS = `${SHARED}/links.sock`;
const START = { limitMs: 60_000, lookMs: 50 } as const;

const directoryOf = (context: ComposeContext, target: string): string =>
  join(privateDirectory(context, projectName(context, target)), 'links');
const labelsOf = ({ fleet }: ComposeContext, target: string) => ({ [LABEL.fleet]: fleet, [RELAY_LABEL]: target });

/** The project's own networks that a container uses. On an external network, strangers could call the link. */
function networksOf({ model }: RunnableProject) {
  const used = new Set(Object.values(model.services).flatMap(({ networks = {} }) => Object.keys(networks)));
  const all = Object.entries(model.networks ?? {}).flatMap(([key, network]) => (used.has(key) ? [network] : []));
  return all.filter(({ external, driver = 'bridge' }) => !external && driver === 'bridge');
}

/** The links with their passwords, and a digest of all that the relays are made from. */
async function relayedLinks(context: ComposeContext, project: RunnableProject) {
  const { links: all = [], secrets: grants } = project.launch;
  const networks = networksOf(project);
  const wanted = grants.filter(({ name }) => all.some(({ secret }) => secret === name));
  const secrets = await gatherSecrets(wanted, context.secrets);
  if (!secrets.ok) return secrets;
  const links = (networks.length === 0 ? [] : all).map((link) => {
    const password = secrets.value.find(({ name }) => name === link.secret)?.bytes.toString();
    return { ...link, ...(password !== undefined && { password }) };
  });
  return ok({ links, networks, digest: digestJson(JSON.stringify([links, networks])) });
}

/** Removes a project's relays. With `keptFor`, they stay if they all run, and that release needs the same. */
export async function removeRelays(
  context: ComposeContext,
  target: string,
  keptFor?: RunnableProject,
): Promise<Outcome<'kept' | 'removed'>> {
  const listed = await context.engine.list(labelsOf(context, target));
  if (!listed.ok) return listed;
  const wanted = keptFor && listed.value.length > 0 ? await relayedLinks(context, keptFor) : undefined;
  const isCurrent =
    wanted?.ok === true &&
    listed.value.length === wanted.value.links.length + 1 &&
    listed.value.every(({ State, Labels }) => State === 'running' && Labels[RUN_LABEL.digest] === wanted.value.digest);
  if (isCurrent) return ok('kept');
  for (const { Id } of listed.value) {
    const removed = await context.engine.remove(Id);
    if (!removed.ok) return removed;
  }
  return ok('removed');
}

/** Makes exactly the release's relays run. Safe to repeat. */
export async function ensureRelays(
  context: ComposeContext,
  project: RunnableProject,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { target, placement, launch } = project;
  if (launch.links === undefined) return ok('none');
  const [wanted, earlier] = [await relayedLinks(context, project), await removeRelays(context, target, project)];
  if (!wanted.ok) return wanted;
  if (!earlier.ok || earlier.value === 'kept' || wanted.value.links.length === 0) return earlier;

  const [{ links, networks, digest }, directory] = [wanted.value, directoryOf(context, target)];
  await removeTree(directory);
  await makeDirectory(directory);
  const destinations = links.map(({ address, http }) => ({ address, http }));
  await placePrivate(join(directory, 'outer.json'), JSON.stringify({ links: destinations }));
  const words = [OUTER_RELAY, `${SHARED}/outer.json`, SOCKETS, `${SHARED}/alive.sock`] as const;
  const relays: Relay[] = [{ name: `${placement.name}.links`, words, networks: [] }];
  for (const [index, { name, port, password }] of links.entries()) {
    const forwards = [{ host: '0.0.0.0', port, path: linkSocket(SOCKETS, index), password }];
    await placePrivate(join(directory, `${index}.json`), JSON.stringify({ forwards }));
    relays.push({
      name: `${placement.name}.link.${name}`,
      words: [INNER_RELAY, `${SHARED}/${index}.json`],
      networks: networks.map((network) => ({ name: network.name ?? '', alias: name })),
    });
  }
  const started = await Promise.all(relays.map((relay) => startRelay(context, { target, digest }, relay, signal)));
  return started.find((one) => !one.ok) ?? ok('started');
}

interface Relay {
  readonly name: string;
  readonly words: readonly [program: string, ...string[]];
  /** Empty for the relay on the machine's network. */
  readonly networks: readonly { readonly name: string; readonly alias: string }[];
}

async function startRelay(
  context: ComposeContext,
  { target, digest }: { readonly target: string; readonly digest: string },
  { name, words, networks }: Relay,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { engine } = context;
  const image = await emptyImage(engine);
  if (!image.ok) return image;
  const [node, code, isOuter] = [ownNode(), packageOf(words[0]), networks.length === 0];
  const mounts = [
    ...node.mounts,
    { source: code, destination: code, writable: false },
    { source: directoryOf(context, target), destination: SHARED, writable: isOuter },
  ];
  const endpoint = ({ alias }: Relay['networks'][number]) => ({ Aliases: [alias] });
  const [first, ...further] = networks;
  const spec = {
    Image: image.value.Id,
    Entrypoint: [...node.words, '--no-warnings', '--v8-pool-size=0', '--max-semi-space-size=1', ...words],
    Env: [],
    User: '0:0',
    Labels: { ...labelsOf(context, target), [RUN_LABEL.digest]: digest, 'traefik.enable': 'false' },
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      ...confined({ network: first?.name ?? 'host', mounts, devices: [], limits: {} }),
      // A relay holds no data, so Docker may restart it without the lease.
      RestartPolicy: { Name: 'on-failure' },
      UsernsMode: 'host',
    },
    ...(first && { NetworkingConfig: { EndpointsConfig: { [first.name]: endpoint(first) } } }),
  } as const;
  const created = await engine.create(name, spec);
  if (!created.ok) return created;
  for (const network of further) {
    const body = { Container: created.value, EndpointConfig: endpoint(network) };
    const connected = await send(context.engine, { method: 'POST', path: `/networks/${network.name}/connect`, body });
    if (!connected.ok) return connected;
  }
  const started = await engine.start(created.value);
  return started.ok ? untilListening(context, { id: created.value, name }, signal) : started;
}

async function untilListening(
  context: ComposeContext,
  { id, name }: { readonly id: string; readonly name: string },
  signal: AbortSignal,
): Promise<Outcome<'listening'>> {
  const untilMs = context.clock.monotonicMs() + START.limitMs;
  let lines: readonly string[] = [];
  while (!signal.aborted && context.clock.monotonicMs() < untilMs) {
    lines = await lastLines(context, { id, hasTerminal: false }, 20, (text) => text);
    if (lines.includes('listening')) return ok('listening');
    await pause(context.timers, START.lookMs, signal);
  }
  const detail = { lastLines: [...lines] };
  return refused(refusal('compose-container-failed', `The relay ${name} did not start.`, { detail }));
}
