/** Where a pod finds the credentials of its service account. */
export const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/** The name by which every pod reaches the API server of its cluster. */
const OWN_CLUSTER = 'https://kubernetes.default.svc';

/**
 * Builds a kubeconfig for a service account's directory. It names the token file instead of copying the token, because
 * the token is renewed there.
 */
export function accountConfig(server: string = OWN_CLUSTER): string {
  const name = 'service-account';
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster: { server, 'certificate-authority': 'ca.crt' } }],
    users: [{ name, user: { tokenFile: 'token' } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  });
}
