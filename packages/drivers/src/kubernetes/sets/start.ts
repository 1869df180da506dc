import { podContractOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { readRootCertificates } from '@idunn/stores';
import { activationFiles } from '../../runtime/activations/activation-directory.ts';
import { keptValues } from '../../runtime/activations/secrets.ts';
import type { StartRequest } from '../../runtime/supervisor/start-request.ts';
import type { Cluster } from '../connection/cluster.ts';
import { labelsOf, objectName, type PodOwner } from '../names.ts';
import type { KubeLabels, KubeSet } from '../objects.ts';
import { servingAdditions } from '../pods/serving.ts';
import { type PodProgram, type PodTemplate, podTemplate, secretOf } from '../pods/template.ts';
import { authorityFileOf } from '../postgres/logins.ts';
import type { ClusterContext } from './context.ts';
import { ANNOTATION, handleOf, type SetHandle, type SetKind, setOf, templateDigest } from './read.ts';

/** Creates an activation's Secret and then its set, at most once (K6). It does not wait for the pods. */
export async function startSet(context: ClusterContext, request: StartRequest): Promise<Outcome<SetHandle>> {
  const { cluster, notes } = context;
  const { target, release, launch, replicas = 1, leastReady = replicas } = request;
  const { activation } = request.activation;
  const owner = { fleet: cluster.fleet, target, activation };
  const earlier = setOf(cluster, owner);
  if (earlier !== null) return ok(handleOf(owner, earlier));
  const note = notes.of(activation);
  if (note === null || note.isSpent) return refused(refusal('activation-spent', `The set of ${activation} is gone.`));

  const image = await context.imageOf(release, launch);
  if (!image.ok) return image;
  const secret = await createSecret(context, owner, request);
  if (!secret.ok) return secret;

  const isGated = request.start === 'gated';
  const isAlone = isGated || podContractOf(launch)?.alone === true;
  const template = podTemplate(owner, request, image.value, servingAdditions(launch, note.health, !isAlone));
  const annotations = {
    [ANNOTATION.release]: release,
    [ANNOTATION.executable]: note.executable,
    [ANNOTATION.leastReady]: String(leastReady),
    ...(isGated && { [ANNOTATION.gated]: 'true' }),
  };
  const spec = { replicas: isGated ? 0 : replicas, template };
  const set = await createSet(cluster, isAlone ? 'statefulsets' : 'replicasets', owner, spec, annotations);
  if (!set.ok) return set;
  const noted = await notes.add(activation, { isSpent: true });
  return noted.ok ? ok(handleOf(owner, set.value)) : noted;
}

/** Replaces a Secret that an interrupted start has left, because its values may be older. */
export async function createSecret(
  { cluster: { api }, options }: Pick<ClusterContext, 'cluster' | 'options'>,
  owner: PodOwner,
  program: PodProgram,
  name: string = objectName(owner),
): Promise<Outcome<unknown>> {
  const secretValues = await keptValues(activationFiles(options.roots.runtime, owner.activation).keptSecrets);
  const authority = authorityFileOf(program.login);
  const secret = secretOf(
    owner,
    program,
    secretValues,
    name,
    authority === null ? null : await readRootCertificates(authority),
  );
  const created = await api.create('secrets', secret);
  if (!created.ok || created.value !== 'exists') return created;
  const deleted = await api.delete('secrets', name);
  return deleted.ok ? api.create('secrets', secret) : deleted;
}

/** Returns the owner's set once the cache shows it, whether this call or an earlier one created it. */
export async function createSet(
  cluster: Cluster,
  kind: SetKind,
  owner: PodOwner,
  baseSpec: Readonly<Record<string, unknown>> & { readonly replicas: number; readonly template: PodTemplate },
  annotations: KubeLabels = {},
): Promise<Outcome<KubeSet>> {
  const [name, labels] = [objectName(owner), labelsOf(owner)];
  // By default, a StatefulSet would replace its pod after an edit of the template (K1).
  const statefulOptions = kind === 'statefulsets' && { serviceName: name, updateStrategy: { type: 'OnDelete' } };
  const spec = { ...statefulOptions, ...baseSpec, selector: { matchLabels: labels } };

  // The dry run returns the template with the server's defaults. Any later difference from that is an edit.
  let created = await cluster.api.create(kind, { metadata: { name, labels }, spec }, { dryRun: 'All' });
  if (created.ok && created.value !== 'exists') {
    const withDigest = { ...annotations, [ANNOTATION.template]: templateDigest(created.value) };
    created = await cluster.api.create(kind, { metadata: { name, labels, annotations: withDigest }, spec });
  }
  if (!created.ok) return created;
  const set = created.value === 'exists' ? await cluster.api.get(kind, name) : ok(created.value);
  if (!set.ok) return set;
  if (set.value === null) return refused(refusal('activation-spent', `The set ${name} was deleted.`));
  await cluster.caughtUp(kind, set.value);
  return ok(set.value);
}
