import { type Clock, messageOf, type Outcome, systemClock } from '@idunn/kernel';
import { type BucketKey, KEY_KEPT_MS } from '../s3/credentials.ts';
import { EC2_METADATA_URL, readInstanceRole } from '../s3/instance-role.ts';

const DEADLINE_MS = 10_000;
const SERVICES = {
  ec2: { title: 'EC2', option: 'endpoint' },
  autoscaling: { title: 'Auto Scaling', option: 'autoScalingEndpoint' },
  lambda: { title: 'Lambda', option: 'lambdaEndpoint' },
} as const;
const VERSIONS = { ec2: '2016-11-15', autoscaling: '2011-01-01' } as const;

export interface AwsOptions {
  readonly clock?: Clock;
  /** The source of the instance role's key. Defaults to EC2's metadata service. */
  readonly metadataUrl?: string;
  /** The endpoints of the APIs. They default to those of the instance's AWS region. */
  readonly endpoint?: string | undefined;
  readonly autoScalingEndpoint?: string | undefined;
  readonly lambdaEndpoint?: string | undefined;
}

/** `failure` is a sentence without its full stop. `code` is AWS's error code, if AWS answered. */
export type AwsAnswer = { readonly xml: string } | { readonly failure: string; readonly code?: string };

const keys = new WeakMap<AwsOptions, { readonly key: Outcome<BucketKey>; readonly untilMs: number }>();

/** Sends one signed request, without retries. The SDK's clients would add many megabytes for six calls. */
export async function postToAws(
  options: AwsOptions,
  service: keyof typeof SERVICES,
  region: string,
  { path: ownPath, type, body }: { readonly path?: string; readonly type: string; readonly body: string },
): Promise<{ readonly status: number; readonly text: string } | { readonly failure: string }> {
  const { title, option } = SERVICES[service];
  const { clock = systemClock(), metadataUrl = EC2_METADATA_URL } = options;
  const kept = keys.get(options);
  const key = kept && clock.monotonicMs() < kept.untilMs ? kept.key : await readInstanceRole(metadataUrl);
  if (!key.ok) return { failure: key.refusal.reason.replace(/\.$/, '') };
  if (key !== kept?.key) keys.set(options, { key, untilMs: clock.monotonicMs() + KEY_KEPT_MS });
  const [{ SignatureV4 }, { Sha256 }] = await Promise.all([
    import('@smithy/signature-v4'),
    import('@smithy/core/checksum'),
  ]);
  const signer = new SignatureV4({ service, region, credentials: key.value, sha256: Sha256, applyChecksum: false });
  try {
    const url = new URL(ownPath ?? '', options[option] ?? `https://${service}.${region}.amazonaws.com`);
    const { protocol, hostname, host, pathname: path } = url;
    const request = { method: 'POST', protocol, hostname, path, headers: { host, 'content-type': type }, body };
    const signed = await signer.sign(request, { signingDate: new Date(clock.wallMs()) });
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const answer = await fetch(url, { method: 'POST', headers: signed.headers, body, signal, redirect: 'error' });
    return { status: answer.status, text: await answer.text() };
  } catch (error) {
    return { failure: `${title} did not answer: ${messageOf(error)}` };
  }
}

/** Calls an action of EC2 or Auto Scaling, which answer in XML. */
export async function askAws(
  options: AwsOptions,
  service: keyof typeof VERSIONS,
  region: string,
  { Action, ...parameters }: { readonly Action: string } & Readonly<Record<string, string>>,
): Promise<AwsAnswer> {
  const body = new URLSearchParams({ Action, Version: VERSIONS[service], ...parameters }).toString();
  const answer = await postToAws(options, service, region, { type: 'application/x-www-form-urlencoded', body });
  if ('failure' in answer) return answer;
  const { status, text: xml } = answer;
  // A proxy's page would read as an empty list, and must not count as one (I10).
  if (status === 200 && xml.includes(`</${Action}Response>`)) return { xml };
  const code = xmlText(xml, 'Code') || String(status);
  const message = xmlText(xml, 'Message').replace(/\.$/, '');
  return { code, failure: `${SERVICES[service].title} answered ${code} to ${Action}${message && `: ${message}`}` };
}

/**
 * The contents of each element of that name, which must not nest in itself. XML escapes `<` in text, so no tag or name
 * that a user chose can pass for an element.
 */
export const xmlTexts = (xml: string, element: string): string[] =>
  [...xml.matchAll(new RegExp(`<${element}>(.*?)</${element}>`, 'gs'))].map(([, text = '']) => text.trim());

export const xmlText = (xml: string, element: string): string => xmlTexts(xml, element)[0] ?? '';
