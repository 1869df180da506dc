import { type Outcome, ok, parseJsonOrNull, refusal, refused } from '@idunn/kernel';
import { selectorOf } from '../names.ts';
import { API_GROUPS, type KubeKind, type KubeKinds, type KubeLabels, type KubeObject } from '../objects.ts';
import type { ClusterCall, ClusterReply } from './transport.ts';

const PAGE_OBJECTS = 250;

export interface KubeListing<T> {
  readonly items: readonly T[];
  /** The `resourceVersion` from which a watch continues after this list. */
  readonly version: string;
}

interface Page<T> {
  readonly items: readonly T[];
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
}

/** The message of a Kubernetes `Status` reply. A gateway may send another body, so the HTTP status is the fallback. */
export const messageIn = ({ status, text }: Pick<ClusterReply, 'status' | 'text'>): string =>
  (parseJsonOrNull(text) as { readonly message?: string } | null)?.message ?? `status ${status}`;

function bodyOf<T>(reply: ClusterReply): Outcome<T> {
  if (reply.status < 300) return ok(JSON.parse(reply.text) as T);
  const reason = `The API server answered: ${messageIn(reply).replace(/\.?$/, '.')}`;
  return refused(refusal(reply.status === 409 ? 'cluster-conflict' : 'cluster-request-refused', reason));
}

/** The objects of one namespace. A call that gets no answer throws, as `send` does. */
export class ClusterApi {
  readonly namespace: string;
  readonly send: (call: ClusterCall) => Promise<ClusterReply>;

  constructor(namespace: string, send: ClusterApi['send']) {
    this.namespace = namespace;
    this.send = send;
  }

  /** `rest` is a name, and then a subresource. */
  path(kind: KubeKind, ...rest: readonly string[]): string {
    const group = API_GROUPS[kind] === '' ? '/api' : `/apis/${API_GROUPS[kind]}`;
    return [group, 'v1/namespaces', this.namespace, kind, ...rest].join('/');
  }

  async getNamespace(): Promise<Outcome<KubeObject>> {
    return bodyOf(await this.send({ path: `/api/v1/namespaces/${this.namespace}` }));
  }

  async get<K extends KubeKind>(kind: K, name: string): Promise<Outcome<KubeKinds[K] | null>> {
    const reply = await this.send({ path: this.path(kind, name) });
    return reply.status === 404 ? ok(null) : bodyOf(reply);
  }

  /** All pages come from one snapshot. If that expires in between, the server answers 410 and the list begins again. */
  async list<K extends KubeKind>(kind: K, labels: KubeLabels): Promise<Outcome<KubeListing<KubeKinds[K]>>> {
    const items: KubeKinds[K][] = [];
    for (let token = ''; ;) {
      const query = { labelSelector: selectorOf(labels), limit: String(PAGE_OBJECTS), continue: token };
      const reply = await this.send({ path: this.path(kind), query });
      if (reply.status === 410 && token !== '') return this.list(kind, labels);
      const page = bodyOf<Page<KubeKinds[K]>>(reply);
      if (!page.ok) return page;
      items.push(...page.value.items);
      token = page.value.metadata.continue ?? '';
      if (token === '') return ok({ items, version: page.value.metadata.resourceVersion });
    }
  }

  async create<K extends KubeKind>(
    kind: K,
    body: object,
    query: { readonly dryRun?: 'All' } = {},
  ): Promise<Outcome<KubeKinds[K] | 'exists'>> {
    const reply = await this.send({ method: 'POST', path: this.path(kind), query, body });
    // The server also answers 409 while it updates a quota, so the reason must be checked too.
    if (reply.status === 409 && reply.text.includes('"AlreadyExists"')) return ok('exists');
    return bodyOf(reply);
  }

  /** A JSON merge patch. `conflict`: the object is gone, or has another `resourceVersion` than the patch names. */
  async patch<K extends KubeKind>(kind: K, name: string, body: object): Promise<Outcome<KubeKinds[K] | 'conflict'>> {
    const headers = { 'content-type': 'application/merge-patch+json' };
    const reply = await this.send({ method: 'PATCH', path: this.path(kind, name), headers, body });
    return reply.status === 404 || reply.status === 409 ? ok('conflict') : bodyOf(reply);
  }

  /** Deletes one object by name, or all with these labels. A pod stays until its kubelet has ended it. */
  async delete(kind: KubeKind, which: string | KubeLabels, graceSeconds?: number): Promise<Outcome<'deleted'>> {
    const where =
      typeof which === 'string'
        ? { path: this.path(kind, which) }
        : { path: this.path(kind), query: { labelSelector: selectorOf(which) } };
    // With a grace of 0, the API server would forget a pod that may still run (K4).
    const grace = graceSeconds === undefined ? {} : { gracePeriodSeconds: Math.max(1, graceSeconds) };
    const reply = await this.send({ method: 'DELETE', ...where, body: { propagationPolicy: 'Background', ...grace } });
    return reply.status < 300 || reply.status === 404 ? ok('deleted') : bodyOf(reply);
  }
}
