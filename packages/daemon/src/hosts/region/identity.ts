// Who this machine is, by its hardware or by AWS.

import type { RegionSettings } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Applicant, MachineGroup } from '@idunn/region';
import {
  AutoScalingGroup,
  type AwsOptions,
  type Ec2IdentityOptions,
  ec2Identity,
  instanceOf,
  machineIdentity,
} from '@idunn/replication/machine-end';
import type { DaemonContext } from '../../core/context.ts';
import { metadataOf } from './settings.ts';

/** AWS's standard variables for the three APIs. `AWS_ENDPOINT_URL` is left out: it often names another S3 store. */
export function awsOf(context: DaemonContext): AwsOptions & Ec2IdentityOptions {
  const { environment } = context.machine.account;
  return {
    ...metadataOf(context),
    endpoint: environment['AWS_ENDPOINT_URL_EC2'],
    autoScalingEndpoint: environment['AWS_ENDPOINT_URL_AUTO_SCALING'],
    lambdaEndpoint: environment['AWS_ENDPOINT_URL_LAMBDA'],
    certificateFile: environment['IDUNN_EC2_CERTIFICATE'],
  };
}

export function groupOf(context: DaemonContext, name: string | undefined, self: Applicant): MachineGroup | undefined {
  const instance = instanceOf(self.identity);
  return name === undefined || instance === null ? undefined : new AutoScalingGroup(name, instance, awsOf(context));
}

export async function applicantOf(context: DaemonContext, settings: RegionSettings): Promise<Outcome<Applicant>> {
  const identity = settings.end?.driver === 'aws-ec2' ? await ec2Identity(awsOf(context)) : await machineIdentity();
  if (!identity.ok) return identity;
  const { machine: name, address } = settings;
  return ok({ name, address, key: context.authority.record.publicKey, identity: identity.value });
}

/** Like `applicantOf`, and checks this machine against the region's Auto Scaling group as the other members will. */
export async function confirmedApplicant(
  context: DaemonContext,
  settings: RegionSettings,
): Promise<Outcome<Applicant>> {
  const self = await applicantOf(context, settings);
  if (!self.ok) return self;
  const survey = await groupOf(context, settings.autoScalingGroup, self.value)?.survey([self.value]);
  if (survey?.ok === false) return survey;
  const doubt = survey?.value.verdicts.find((verdict) => verdict.kind !== 'confirmed');
  return doubt === undefined ? self : refused(refusal('member-foreign', `This machine ${doubt.because}.`));
}
