import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { ROLE_RULES } from '@idunn/drivers/kubernetes';
import type { Scope } from '../../e2e/lib/fleet.ts';
import { admin, answers, eventually, type Listed } from './admin.ts';
import { kubeconfigOf } from './kubeconfig.ts';
import { API_SERVER, clusterFile, PLACEMENTS } from './layout.ts';

export interface TestObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
}

export interface TestPod extends TestObject {
  readonly spec: { readonly nodeName?: string; readonly containers: readonly { readonly image: string }[] };
  readonly status: {
    readonly phase: string;
    readonly podIP?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

export interface TestService extends TestObject {
  readonly spec: {
    readonly clusterIP: string;
    readonly ports: readonly { readonly port: number }[];
    readonly selector?: Readonly<Record<string, string>>;
  };
}

/** An entry of the API server's audit log. */
export interface AuditedCall {
  readonly auditID: string;
  readonly verb: string;
  readonly requestURI: string;
  readonly responseStatus?: { readonly code: number };
}

/** A namespace under the `restricted` Pod Security level. Its functions act as the administrator. */
export interface TestNamespace {
  readonly name: string;
  /** The path of a kubeconfig that has only the driver's Role, which is named `idunn`. */
  readonly kubeconfig: string;
  /** `path` is as `pods/NAME/log` or `replicasets?labelSelector=…`. Far cheaper than `kubectl`. */
  readonly api: <T = TestObject>(method: string, path: string, body?: object) => Promise<T>;
  readonly list: <T = TestObject>(kind: string) => Promise<readonly T[]>;
  readonly pods: () => Promise<readonly TestPod[]>;
  readonly kubectl: (...words: readonly string[]) => Promise<string>;
  /** The URL of a Service, through kube-proxy. */
  readonly serviceUrl: (service: string) => Promise<string>;
  /** Every call so far that was made with `kubeconfig`. */
  readonly calls: () => Promise<readonly AuditedCall[]>;
}

const NODE_SELECTOR = 'scheduler.alpha.kubernetes.io/node-selector';
const RBAC = 'rbac.authorization.k8s.io';
const GROUPS: Readonly<Record<string, string>> = {
  deployments: 'apps',
  replicasets: 'apps',
  statefulsets: 'apps',
  endpointslices: 'discovery.k8s.io',
  ingresses: 'networking.k8s.io',
  roles: RBAC,
  rolebindings: RBAC,
};
const EVENTS_SHOWN = 15;

export const isReady = ({ metadata, status }: TestPod): boolean =>
  metadata.deletionTimestamp === undefined &&
  (status.conditions ?? []).some((one) => one.type === 'Ready' && one.status === 'True');

/** Beyond the steady nodes, a test that may share the cluster needs `takeLosableNode`. */
export const placePods = ({ name }: TestNamespace, where: keyof typeof PLACEMENTS): Promise<void> =>
  admin('PATCH', `/api/v1/namespaces/${name}`, { metadata: { annotations: { [NODE_SELECTOR]: PLACEMENTS[where] } } });

/** It is deleted with the scope. After a failure it first tells its pods, warnings and forbidden calls. */
export async function makeNamespace(scope: Scope): Promise<TestNamespace> {
  const namespace = namespaceNamed(`test-${randomBytes(4).toString('hex')}`);
  const { name, api, kubeconfig } = namespace;
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  const annotations = { [NODE_SELECTOR]: PLACEMENTS.steady };
  await admin('POST', '/api/v1/namespaces', { metadata: { name, labels, annotations } });
  scope.after(async () => {
    // An error here would keep the scope from ending its other parts.
    const tell = (said: unknown): void => scope.diagnostic(String(said));
    if (!scope.passed) await describe(namespace).then(tell, tell);
    await admin('DELETE', `/api/v1/namespaces/${name}`).catch(tell);
    await rm(kubeconfig, { force: true });
  });
  const metadata = { name: 'idunn' };
  await api('POST', 'serviceaccounts', { metadata });
  await api('POST', 'roles', { metadata, rules: ROLE_RULES });
  const subjects = [{ kind: 'ServiceAccount', ...metadata, namespace: name }];
  await api('POST', 'rolebindings', { metadata, subjects, roleRef: { apiGroup: RBAC, kind: 'Role', ...metadata } });
  const { status } = await api<{ status: { token: string } }>('POST', 'serviceaccounts/idunn/token', { spec: {} });
  const authority = await readFile(clusterFile('api.crt'));
  await writeFile(kubeconfig, kubeconfigOf(API_SERVER, authority, status.token), { mode: 0o600 });
  await eventually(() => answers(`/api/v1/namespaces/${name}/serviceaccounts/default`), Boolean);
  return namespace;
}

function namespaceNamed(name: string): TestNamespace {
  const api: TestNamespace['api'] = (method, path, body) => {
    const group = GROUPS[path.split(/\W/)[0] ?? ''];
    return admin(method, `/${group === undefined ? 'api' : `apis/${group}`}/v1/namespaces/${name}/${path}`, body);
  };
  const list = async <T>(kind: string): Promise<readonly T[]> => (await api<Listed<T>>('GET', kind)).items;
  return {
    name,
    kubeconfig: clusterFile(`${name}.kubeconfig`),
    api,
    list,
    pods: () => list('pods'),
    async kubectl(...words) {
      const env = { HOME: clusterFile('.'), KUBECONFIG: clusterFile('kubeconfig') };
      return (await promisify(execFile)(clusterFile('bin/kubectl'), ['--namespace', name, ...words], { env })).stdout;
    },
    async serviceUrl(service) {
      const { spec } = await api<TestService>('GET', `services/${service}`);
      return `http://${spec.clusterIP}:${spec.ports[0]?.port}`;
    },
    async calls() {
      const lines = (await readFile(clusterFile('audit.jsonl'), 'utf8')).split('\n').slice(0, -1);
      const own = lines.filter((line) => line.includes(`:${name}:`)).map((line) => JSON.parse(line) as AuditedCall);
      // A watch has one entry when it begins, and one when it ends.
      return [...new Map(own.map((call) => [call.auditID, call])).values()];
    },
  };
}

async function describe({ kubectl, list, calls }: TestNamespace): Promise<string> {
  const warnings = await list<TestObject & { message: string }>(
    'events?fieldSelector=type=Warning,reason!=MissingClusterDNS',
  );
  const forbidden = (await calls()).filter(({ responseStatus }) => responseStatus?.code === 403);
  return [
    await kubectl('get', 'pods', '--output=wide'),
    ...warnings.slice(-EVENTS_SHOWN).map(({ metadata, message }) => `${metadata.name}: ${message}`),
    ...new Set(forbidden.map(({ verb, requestURI }) => `forbidden: ${verb} ${requestURI}`)),
  ].join('\n');
}
