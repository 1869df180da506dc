import { type Clock, type Evidence, messageOf, seen, systemClock, unknown } from '@idunn/kernel';
import type { MachineEnd } from '@idunn/region';
import type { BucketKey } from '../s3/credentials.ts';
import { EC2_METADATA_URL, readInstanceRole } from '../s3/instance-role.ts';
import { type Ec2Instance, instanceOf } from './ec2-identity.ts';

const DEADLINE_MS = 10_000;

export interface Ec2EndOptions {
  readonly clock?: Clock;
  /** The source of the instance role's key. Defaults to EC2's metadata service. */
  readonly metadataUrl?: string;
  /** The EC2 API endpoint. Defaults to that of the member's AWS region. */
  readonly endpoint?: string;
}

/** Asks EC2 whether a member's instance is terminated. It turns nothing off. The role needs `ec2:DescribeInstances`. */
export function awsEc2End(options: Ec2EndOptions = {}): MachineEnd {
  return {
    how: 'aws-ec2',
    async prove({ name, identity }) {
      const instance = instanceOf(identity);
      if (instance === null) return unknown(`${name} named no EC2 instance: its daemon last started without aws-ec2`);
      const key = await readInstanceRole(options.metadataUrl ?? EC2_METADATA_URL);
      if (!key.ok) return unknown(key.refusal.reason.replace(/\.$/, ''));
      try {
        const answer = await describe(instance, key.value, options);
        return judge(instance, answer.status, await answer.text());
      } catch (error) {
        return unknown(`EC2 did not answer: ${messageOf(error)}`);
      }
    },
  };
}

/** Sends one signed request directly, because the SDK's EC2 client would add many megabytes for this one call. */
async function describe(instance: Ec2Instance, credentials: BucketKey, options: Ec2EndOptions): Promise<Response> {
  const { region, instanceId } = instance;
  const { clock = systemClock(), endpoint = `https://ec2.${region}.amazonaws.com` } = options;
  const [{ SignatureV4 }, { Sha256 }] = await Promise.all([
    import('@smithy/signature-v4'),
    import('@smithy/core/checksum'),
  ]);
  const { protocol, hostname, host } = new URL(endpoint);
  const body = `Action=DescribeInstances&Version=2016-11-15&InstanceId.1=${instanceId}`;
  const headers = { host, 'content-type': 'application/x-www-form-urlencoded' };
  const signer = new SignatureV4({ service: 'ec2', region, credentials, sha256: Sha256, applyChecksum: false });
  const request = { method: 'POST', protocol, hostname, path: '/', headers, body };
  const signed = await signer.sign(request, { signingDate: new Date(clock.wallMs()) });
  const signal = AbortSignal.timeout(DEADLINE_MS);
  return fetch(endpoint, { method: 'POST', headers: signed.headers, body, signal, redirect: 'error' });
}

/** XML escapes `<` in text, so no tag or name that a user chose can pass for one of these elements. */
const texts = (xml: string, element: string): string[] =>
  [...xml.matchAll(new RegExp(`<${element}>(.*?)</${element}>`, 'gs'))].map(([, text = '']) => text.trim());

/**
 * Only the state `terminated`, for exactly that instance and account, is a proof. `stopped` and "not found" are not
 * (R4).
 */
function judge({ accountId, instanceId }: Ec2Instance, status: number, xml: string): Evidence<'off'> {
  if (status !== 200) return unknown(`EC2 answered ${texts(xml, 'Code')[0] ?? status} for ${instanceId}`);
  const states = texts(xml, 'instanceState').flatMap((state) => texts(state, 'name'));
  const isThatOne = texts(xml, 'instanceId').join() === instanceId && texts(xml, 'ownerId').includes(accountId);
  if (!isThatOne || states.length !== 1) return unknown(`EC2 does not show ${instanceId} in account ${accountId}`);
  return states[0] === 'terminated' ? seen('off') : unknown(`${instanceId} is ${states[0]}, not terminated`);
}
