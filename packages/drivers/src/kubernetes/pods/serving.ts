import { type AttendedHealth, type LaunchContract, type Probe, podContractOf } from '@idunn/config';
import { MAIN } from '../names.ts';
import { literal, type PodAdditions } from './template.ts';

/** A pod that is told to stop serves on for this long, until every proxy has dropped it. */
export const PRE_STOP_SECONDS = 5;
/** A failure threshold so high that the kubelet never ends a slow start. The deployment's deadline does that. */
const NEVER = 2 ** 31 - 1;

type HttpProbe = Extract<Probe, { kind: 'http' }>;

/** A health contract whose command has its placeholders filled. */
export interface PodHealth extends Omit<AttendedHealth, 'probe'> {
  readonly probe: Exclude<Probe, { kind: 'command' }> | { readonly kind: 'command'; readonly argv: readonly string[] };
}

/** The kubelet sends only GET, follows redirects, and takes 200 to 399 as good. */
const isKubeletRequest = ({ method, statuses }: HttpProbe): boolean =>
  method === 'GET' && statuses.every((status) => status >= 200 && status < 300);

/** Whether the kubelet's verdict can stand for the probe's. */
export const isKubeletProbe = ({ probe }: PodHealth): boolean =>
  probe.kind !== 'http' || (isKubeletRequest(probe) && probe.body === null);

/** The Host header defaults to loopback, as outside a cluster. Frameworks refuse a pod's address as an unknown host. */
export const probeHeaders = ({ headers }: Pick<HttpProbe, 'headers'>, port: number): Record<string, string> => ({
  host: `127.0.0.1:${port}`,
  ...headers,
});

const seconds = (ms: number): number => Math.max(1, Math.ceil(ms / 1_000));

function handlerOf({ probe }: PodHealth, port: number): object {
  if (probe.kind === 'command') return { exec: { command: probe.argv.map(literal) } };
  if (probe.kind !== 'http' || !isKubeletRequest(probe)) return { tcpSocket: { port } };
  const httpHeaders = Object.entries(probeHeaders(probe, port)).map(([name, value]) => ({ name, value }));
  return { httpGet: { path: probe.path, port, httpHeaders } };
}

/** The settings that a service's pods have and a task's lack: the port, the probes, and the pause before SIGTERM. */
export function servingAdditions(launch: LaunchContract, health: PodHealth, pausesBeforeStop: boolean): PodAdditions {
  const port = launch.endpoint?.fromPort;
  const probe = { ...handlerOf(health, port ?? 0), timeoutSeconds: seconds(health.timeoutMs) };
  const pause = pausesBeforeStop && port !== undefined ? PRE_STOP_SECONDS : 0;
  return {
    container: {
      ...(port !== undefined && { ports: [{ name: MAIN, containerPort: port }] }),
      // The kubelet runs the readiness probe as soon as this one passes, so a start does not wait for a whole interval.
      startupProbe: { ...probe, periodSeconds: 1, failureThreshold: NEVER },
      readinessProbe: {
        ...probe,
        periodSeconds: seconds(health.intervalMs),
        successThreshold: health.successes,
        failureThreshold: health.failures,
      },
      ...(pause > 0 && { lifecycle: { preStop: { sleep: { seconds: pause } } } }),
    },
    spec: { terminationGracePeriodSeconds: pause + seconds(podContractOf(launch)?.stopMs ?? 0) },
  };
}
