import { API_GROUPS, type KubeKind } from './objects.ts';

const MANAGE = ['get', 'list', 'watch', 'create', 'patch', 'delete'] as const;

/** Everything that Idunn does in its namespace. */
const VERBS: Readonly<Record<string, readonly string[]>> = {
  // In a Role, this covers only the Role's own namespace.
  namespaces: ['get'],
  replicasets: [...MANAGE, 'deletecollection'],
  statefulsets: [...MANAGE, 'deletecollection'],
  pods: [...MANAGE, 'deletecollection'],
  'pods/log': ['get'],
  'pods/exec': ['get', 'create'],
  'pods/proxy': ['get', 'create'],
  secrets: ['create', 'delete', 'deletecollection'],
  services: MANAGE,
  'services/proxy': ['get'],
  endpointslices: ['list', 'watch'],
  ingresses: ['get', 'create', 'patch', 'delete'],
};

export interface RoleRule {
  readonly apiGroups: readonly [string];
  readonly resources: readonly [string];
  readonly verbs: readonly string[];
}

export const ROLE_RULES: readonly RoleRule[] = Object.entries(VERBS).map(([resource, verbs]) => ({
  apiGroups: [resource === 'namespaces' ? '' : API_GROUPS[resource.replace(/\/.*/, '') as KubeKind]],
  resources: [resource],
  verbs,
}));

/** The Role `idunn` as YAML, for `kubectl apply`. */
export const clusterRole = (namespace: string): string =>
  [
    'apiVersion: rbac.authorization.k8s.io/v1',
    'kind: Role',
    `metadata: { name: idunn, namespace: "${namespace}" }`,
    'rules:',
    ...ROLE_RULES.map(
      ({ apiGroups: [group], resources: [resource], verbs }) =>
        `- { apiGroups: ["${group}"], resources: [${resource}], verbs: [${verbs.join(', ')}] }`,
    ),
  ].join('\n');
