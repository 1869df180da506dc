import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import type { MachineEnd } from '@idunn/region';
import { type AwsOptions, askAws, xmlText, xmlTexts } from './aws-query.ts';
import { type Ec2Instance, instanceOf } from './ec2-identity.ts';

/** A page holds 100 activities, newest first. */
const HISTORY_PAGES_LIMIT = 10;

export interface Ec2EndOptions extends AwsOptions {
  /** The Auto Scaling group whose history is read once EC2 no longer shows an instance. */
  readonly group?: string | undefined;
}

/** Asks AWS whether a member's instance is terminated. It turns nothing off. `stopped` proves nothing (R4). */
export function awsEc2End(options: Ec2EndOptions = {}): MachineEnd {
  return {
    how: 'aws-ec2',
    async prove({ name, identity }) {
      const instance = instanceOf(identity);
      if (instance === null) return unknown(`${name} named no EC2 instance: its daemon last started without aws-ec2`);
      const shown = await describeInstance(options, instance);
      if (shown.kind === 'unknown') return shown;
      if (shown.kind === 'absent') return endInHistory(options, instance);
      const { state } = shown.value;
      return state === 'terminated' ? seen('off') : unknown(`${instance.instanceId} is ${state}, not terminated`);
    },
  };
}

/** What EC2 shows of exactly that instance in that account. */
export async function describeInstance(
  options: AwsOptions,
  { accountId, region, instanceId }: Ec2Instance,
): Promise<Evidence<{ readonly state: string; readonly addresses: readonly string[] }>> {
  const answer = await askAws(options, 'ec2', region, { Action: 'DescribeInstances', 'InstanceId.1': instanceId });
  if ('failure' in answer) return answer.code === 'InvalidInstanceID.NotFound' ? absent : unknown(answer.failure);
  const { xml } = answer;
  const ids = xmlTexts(xml, 'instanceId');
  if (ids.length === 0) return absent;
  if (ids.join() !== instanceId || !xmlTexts(xml, 'ownerId').includes(accountId)) {
    return unknown(`EC2 does not show ${instanceId} in account ${accountId}`);
  }
  const addresses = [...xmlTexts(xml, 'privateIpAddress'), ...xmlTexts(xml, 'ipv6Address')];
  return seen({ state: xmlText(xmlText(xml, 'instanceState'), 'name'), addresses });
}

/**
 * Looks for the instance's termination in the history of its Auto Scaling group. EC2 shows a terminated instance for
 * about an hour, but the history lasts six weeks. AWS does not promise that a successful activity waits for the
 * shutdown, so the history counts only for an instance that EC2 no longer shows.
 */
async function endInHistory(options: Ec2EndOptions, { region, instanceId }: Ec2Instance): Promise<Evidence<'off'>> {
  const { group } = options;
  if (group === undefined) return unknown(`EC2 does not show ${instanceId}`);
  const isItsEnd = (activity: string): boolean =>
    xmlText(activity, 'Description') === `Terminating EC2 instance: ${instanceId}` &&
    xmlText(activity, 'StatusCode') === 'Successful';
  const first = { Action: 'DescribeScalingActivities', AutoScalingGroupName: group };
  let NextToken = '';
  for (let page = 0; page < HISTORY_PAGES_LIMIT; page++) {
    const answer = await askAws(options, 'autoscaling', region, page === 0 ? first : { ...first, NextToken });
    if ('failure' in answer) return unknown(answer.failure);
    if (xmlTexts(answer.xml, 'member').some(isItsEnd)) return seen('off');
    NextToken = xmlText(answer.xml, 'NextToken');
    if (NextToken === '') break;
  }
  return unknown(`EC2 does not show ${instanceId}, and the history of ${group} does not show its termination`);
}
