import type { ClusterSettings } from '@idunn/config';
import { ApiTransport, clusterRole, messageIn, ROLE_RULES, readKubeconfig } from '@idunn/drivers/kubernetes';
import { messageOf, sideBySide, type Timers } from '@idunn/kernel';
import type { HostCheck } from '../doctor/checks.ts';

/** Kubernetes 1.30 can delay a pod's stop by itself, so the image needs no `sleep` program. */
const LEAST_MINOR = 30;
const ANSWER_MS = 5_000;
const REVIEWS = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
const REVIEWS_AT_ONCE = 8;

/**
 * Checks the kubeconfig, the API server and each permission. The check opens its own connection, because the daemon's
 * usual link counts as silent while a permission is missing.
 */
export async function checkCluster(name: string, settings: ClusterSettings, timers: Timers): Promise<HostCheck> {
  const check = `cluster ${name}`;
  const bad = (detail: string, remedy: string): HostCheck => ({ check, verdict: 'bad', detail, remedy });
  const inFleet = `Check kubeconfig and context under [cluster.${name}] in fleet.toml.`;
  const access = await readKubeconfig(settings, timers);
  if (!access.ok) return bad(access.refusal.reason, inFleet);
  const [{ server }, { namespace }] = [access.value, settings];
  const transport = new ApiTransport(access.value, timers);
  try {
    const { minor, gitVersion } = await ask<Record<'minor' | 'gitVersion', string>>(transport, '/version');
    const found = `Kubernetes ${gitVersion} at ${server}`;
    if (Number.parseInt(minor, 10) < LEAST_MINOR) return bad(found, `Upgrade it to 1.${LEAST_MINOR} or later.`);
    const missing = await missingRights(transport, namespace);
    if (missing.length > 0) {
      const remedy =
        `Check namespace under [cluster.${name}] in fleet.toml. ` +
        `If it is right, apply this Role, and bind it to the kubeconfig’s user:\n${clusterRole(namespace)}`;
      return bad(`in the namespace ${namespace}, Idunn may not ${missing.join('; ')}`, remedy);
    }
    const trial = { metadata: { generateName: 'idunn-' } };
    const path = `/api/v1/namespaces/${namespace}/secrets`;
    const tried = await transport.send({ method: 'POST', path, query: { dryRun: 'All' }, body: trial }, ANSWER_MS);
    if (tried.status === 404) return bad(messageIn(tried), `Run kubectl create namespace ${namespace}.`);
    return { check, verdict: 'good', detail: `${found}; Idunn has its rights in ${namespace}`, remedy: null };
  } catch (fault) {
    return bad(`${server}: ${messageOf(fault)}`, inFleet);
  } finally {
    transport.close();
  }
}

async function ask<T>(transport: ApiTransport, path: string, body?: object): Promise<T> {
  const reply = await transport.send({ path, ...(body && { method: 'POST', body }) }, ANSWER_MS);
  if (reply.status >= 300) throw new Error(messageIn(reply));
  return JSON.parse(reply.text) as T;
}

/** Asks for each right by itself, because not every authorizer can list them. */
async function missingRights(transport: ApiTransport, namespace: string): Promise<readonly string[]> {
  const missing: string[] = [];
  await sideBySide(ROLE_RULES, REVIEWS_AT_ONCE, async ({ apiGroups: [group], resources: [whole], verbs }) => {
    const [resource, subresource] = whole.split('/');
    const denied: string[] = [];
    for (const verb of verbs) {
      const spec = { resourceAttributes: { namespace, group, resource, subresource, verb } };
      const { status } = await ask<{ status: { allowed: boolean } }>(transport, REVIEWS, { spec });
      if (!status.allowed) denied.push(verb);
    }
    if (denied.length > 0) missing.push(`${denied.length === verbs.length ? 'use' : denied.join(', ')} ${whole}`);
  });
  return missing.sort();
}
