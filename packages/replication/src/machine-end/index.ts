export { AutoScalingGroup } from './auto-scaling.ts';
export { awsEc2End } from './aws-ec2.ts';
export type { AwsOptions } from './aws-query.ts';
export { type Ec2IdentityOptions, ec2Identity, instanceOf } from './ec2-identity.ts';
export { machineIdentity } from './identity.ts';
export { programEnd, programScale } from './program.ts';
