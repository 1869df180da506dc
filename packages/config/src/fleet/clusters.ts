import { resolve } from 'node:path';
import { z } from 'zod';
import { nameOf, word } from '../document/fields.ts';
import { OWN_NODE } from '../model/graph.ts';
import { isRepository, REPOSITORY_FORM } from '../names/reference.ts';

/** How the daemon reaches one Kubernetes cluster. */
export interface ClusterSettings {
  /** The absolute path of the kubeconfig file. */
  readonly kubeconfig: string;
  /** Defaults to the kubeconfig's current context. */
  readonly context?: string;
  readonly namespace: string;
  /** `HOST/NAME`, below which Idunn pushes images. */
  readonly images: string;
  readonly ingressClass?: string;
  readonly ingressAnnotations?: Readonly<Record<string, string>>;
}

/** Whether the annotations make cert-manager order a certificate for each Ingress. */
export const hasCertificateIssuer = ({
  ingressAnnotations = {},
}: Pick<ClusterSettings, 'ingressAnnotations'>): boolean =>
  Boolean(ingressAnnotations['cert-manager.io/cluster-issuer'] ?? ingressAnnotations['cert-manager.io/issuer']);

const cluster = z.strictObject({
  kubeconfig: word.min(1).max(4_096),
  context: word.min(1).max(253).optional(),
  namespace: nameOf('a namespace'),
  images: z.string().refine(isRepository, REPOSITORY_FORM),
  ingress_class: word.min(1).max(253).optional(),
  ingress_annotations: z.record(word.min(1).max(317), z.string().max(16_384)).optional(),
});

/** The `[cluster.NAME]` tables of fleet.toml. */
export const clusterTables = z.record(nameOf('a cluster'), cluster).refine((all) => !Object.hasOwn(all, OWN_NODE), {
  path: [OWN_NODE],
  message: `"${OWN_NODE}" is the daemon’s own machine; give the cluster another name`,
});

const settingsOf = (root: string, table: z.infer<typeof cluster>): ClusterSettings => ({
  kubeconfig: resolve(root, table.kubeconfig),
  ...(table.context !== undefined && { context: table.context }),
  namespace: table.namespace,
  images: table.images,
  ...(table.ingress_class !== undefined && { ingressClass: table.ingress_class }),
  ...(table.ingress_annotations !== undefined && { ingressAnnotations: table.ingress_annotations }),
});

export const clustersOf = (root: string, tables: z.infer<typeof clusterTables>): ReadonlyMap<string, ClusterSettings> =>
  new Map(Object.entries(tables).map(([name, table]) => [name, settingsOf(root, table)]));
