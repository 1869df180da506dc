// Finds the address at which a service's container is reached.
import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { containersOf, type ProjectContainer } from './engine-api.ts';
import { routesElsewhere } from './gateway.ts';
import { type ListeningPort, listenersOf } from './listeners.ts';
import { networkOwnerOf } from './services.ts';

/** The ports of a website, the likeliest first. */
const USUAL_PORTS = [80, 8080, 3000, 8000, 5000, 4000, 8501, 7860, 9000];
const TLS_PORTS = new Set([443, 8443]);
/** How long to wait for an exposed port before another port on which the container listens is chosen. */
const EXPOSED_FIRST_MS = 5_000;

export interface ContainerAddress {
  readonly host: string;
  readonly port: number;
  /** A process in the container's network. */
  readonly pid: number;
  /** Its default route leads to the machine, so it can answer a client's own address. */
  readonly reachesClients?: boolean;
}

export interface AddressFinding {
  readonly kind: 'listening' | 'waiting' | 'loopback-only';
  /** `null` while the container or its port is unknown. */
  readonly address: ContainerAddress | null;
  /** What was seen, as the end of a sentence about the service. */
  readonly text: string;
}

export interface PortFacts {
  /** The port of the binding, if it names one. */
  readonly named: number | null;
  readonly exposed: readonly number[];
  readonly listeners: readonly ListeningPort[];
  readonly ageMs: number;
}

function likeliest(ports: readonly number[]): number | undefined {
  // The usual ports come first, then other ports by number, and TLS ports last.
  const rank = (port: number): number =>
    USUAL_PORTS.includes(port) ? USUAL_PORTS.indexOf(port) - USUAL_PORTS.length : TLS_PORTS.has(port) ? 65_536 : port;
  return ports.toSorted((one, other) => rank(one) - rank(other))[0];
}

/** The website's port: the named one, else one of `EXPOSE`, else one on which the container is seen to listen. Pure. */
export function choosePort({ named: namedPort, exposed, listeners, ageMs }: PortFacts): number | null {
  if (namedPort !== null) return namedPort;
  const reachable = listeners.filter(({ isLoopback }) => !isLoopback).map(({ port }) => port);
  const declared = likeliest(exposed);
  if (declared !== undefined && (reachable.includes(declared) || ageMs < EXPOSED_FIRST_MS)) return declared;
  const anyListening = likeliest(listeners.map(({ port }) => port));
  // Prefer a reachable port, above all an exposed one. Otherwise fall back to a loopback port, then to `EXPOSE`.
  return (
    likeliest(reachable.filter((port) => exposed.includes(port))) ??
    likeliest(reachable) ??
    anyListening ??
    declared ??
    null
  );
}

/** Describes whether the container listens at the address. Pure. */
export function findingOf(address: ContainerAddress | null, listeners: readonly ListeningPort[]): AddressFinding {
  const onPort = listeners.filter(({ port }) => port === address?.port);
  if (address === null) return { kind: 'waiting', address, text: 'listens on no TCP port yet' };
  const { host, port } = address;
  if (onPort.some(({ isLoopback }) => !isLoopback || host === '127.0.0.1')) {
    return { kind: 'listening', address, text: `listens on port ${port}` };
  }
  if (onPort.length > 0) {
    const text = `listens on port ${port} only at 127.0.0.1, which nothing outside its container can reach`;
    return { kind: 'loopback-only', address, text };
  }
  const others = host === '127.0.0.1' ? [] : [...new Set(listeners.map((listener) => listener.port))];
  const ending = others.length === 0 ? ' yet' : `, only on ${others.join(', ')}`;
  return { kind: 'waiting', address, text: `does not listen on port ${port}${ending}` };
}

/** The address of the service's first container. Of several networks, one that is not internal is preferred. */
export function hostOf(
  { model }: Pick<RunnableProject, 'model'>,
  containers: readonly ProjectContainer[],
  service: string,
): string | null {
  const owner = containers.find((one) => one.service === networkOwnerOf(model, service));
  if (owner?.networkMode === 'host') return '127.0.0.1';
  const rank = (name: string): number => {
    const network = Object.values(model.networks ?? {}).find((one) => one.name === name);
    // The model lacks the shared networks, which come and go while a container runs.
    if (network === undefined) return 8;
    const isBridge = (network?.driver ?? 'bridge') === 'bridge';
    return 4 * Number(!isBridge) + 2 * Number(Boolean(network?.external)) + Number(network?.['internal'] === true);
  };
  return Object.entries(owner?.addresses ?? {}).toSorted(([one], [other]) => rank(one) - rank(other))[0]?.[1] ?? null;
}

export async function findAddress(
  { clock }: Pick<ComposeContext, 'clock'>,
  project: Pick<RunnableProject, 'model' | 'images'>,
  containers: readonly ProjectContainer[],
  { service, port: namedPort }: { readonly service: string; readonly port: number | null },
): Promise<AddressFinding> {
  const container = containers.find((one) => one.service === service);
  const host = hostOf(project, containers, service);
  if (container?.isRunning !== true) return { kind: 'waiting', address: null, text: 'does not run' };
  if (host === null) return { kind: 'waiting', address: null, text: 'has no IPv4 address' };
  const { pid, startedAtMs } = container;
  const listeners = await listenersOf(pid);
  const exposed = project.images[service]?.ports ?? [];
  const port = choosePort({ named: namedPort, exposed, listeners, ageMs: clock.wallMs() - startedAtMs });
  return findingOf(
    port === null ? null : { host, port, pid, reachesClients: !(await routesElsewhere(pid)) },
    listeners,
  );
}

export async function addressOf(
  context: ComposeContext,
  project: RunnableProject,
  service: string,
  port: number | null,
): Promise<Outcome<AddressFinding>> {
  const containers = await containersOf(context, project.placement.name);
  return containers.ok ? ok(await findAddress(context, project, containers.value, { service, port })) : containers;
}
