import { pushImage } from './images.ts';
import type { TestNamespace } from './namespace.ts';
import { SAMPLE_PORT, sampleProgram } from './sample.ts';

/** An image that runs this build of the sample. */
export const sampleImage = (build: string): Promise<string> =>
  pushImage(`sample:${build}`, {
    programs: ['/usr/bin/perl'],
    files: { '/serve.pl': sampleProgram(build) },
    config: { Cmd: ['perl', '/serve.pl', `${SAMPLE_PORT}`], User: '1000' },
  });

/**
 * The sample without Idunn: a Deployment, a Service, and an Ingress for `NAME.test`. It has a readiness probe and what
 * the `restricted` level demands. All else is Kubernetes' default.
 */
export async function plainDeployment(
  { api }: TestNamespace,
  name: string,
  image: string,
  replicas: number,
): Promise<void> {
  const [metadata, labels] = [{ name }, { app: name }];
  const securityContext = {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
  const containers = [
    { name, image, securityContext, readinessProbe: { httpGet: { path: '/health', port: SAMPLE_PORT } } },
  ];
  const template = { metadata: { labels }, spec: { containers } };
  await api('POST', 'services', {
    metadata,
    spec: { selector: labels, ports: [{ port: 80, targetPort: SAMPLE_PORT }] },
  });
  await api('POST', 'deployments', { metadata, spec: { replicas, selector: { matchLabels: labels }, template } });
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }];
  await api('POST', 'ingresses', { metadata, spec: { rules: [{ host: `${name}.test`, http: { paths } }] } });
}
