import type { RouteMember } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import type { Ask } from '@idunn/router';
import { ownNode } from '../../runtime/containers/own-node.ts';
import { labelsOf, MAIN, type PodOwner } from '../names.ts';
import { PRE_STOP_SECONDS } from '../pods/serving.ts';
import { literal, type PodImage, type PodTemplate, placementOf, RESTRICTED } from '../pods/template.ts';
import { ROUTER_IN_IMAGE } from './image.ts';

export const CONTROL_SOCKET = '/tmp/control.sock';
const PORT = 8080;
/** How long a stopping router waits for open requests. */
const DRAIN_SECONDS = 30;

/** The route as a router pod serves it. The Ingress has already chosen by name and prefix. */
export function routeInPod(target: string, contract: RouteContract, member: RouteMember): Ask<'stage'> {
  const { prefixes: _prefixes, ...rest } = contract;
  const listen = { host: member.backend.host.includes(':') ? '::' : '0.0.0.0', port: PORT };
  return { target, contract: { ...rest, listen, names: [], tls: null, redirect: null }, members: [member] };
}

/** A router that serves `route` from its start, so Kubernetes can restart it without the daemon (K3). */
export function routerTemplate(owner: PodOwner, image: PodImage, route: Ask<'stage'>): PodTemplate {
  const labels = labelsOf(owner);
  const files = ['--control', CONTROL_SOCKET, '--state', '/tmp/router.json', '--log', '/tmp/router.log'];
  const args = ['--max-semi-space-size=1', ROUTER_IN_IMAGE, '--fleet', owner.fleet, ...files];
  const container = {
    name: MAIN,
    image: image.reference,
    command: ownNode().words,
    args: [...args, '--route', JSON.stringify(route)].map(literal),
    ports: [{ name: MAIN, containerPort: PORT }],
    readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 1 },
    lifecycle: { preStop: { sleep: { seconds: PRE_STOP_SECONDS } } },
    resources: { requests: { cpu: '100m', memory: '96Mi' }, limits: { cpu: '2', memory: '512Mi' } },
    volumeMounts: [{ name: 'scratch', mountPath: '/tmp' }],
    securityContext: RESTRICTED.container,
  };
  return {
    metadata: { labels },
    spec: {
      ...RESTRICTED.spec,
      terminationGracePeriodSeconds: PRE_STOP_SECONDS + DRAIN_SECONDS,
      securityContext: RESTRICTED.pod,
      ...placementOf(labels, image),
      volumes: [{ name: 'scratch', emptyDir: {} }],
      containers: [container],
    },
  };
}
