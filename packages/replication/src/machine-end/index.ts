export { awsEc2End } from './aws-ec2.ts';
export { ec2Identity } from './ec2-identity.ts';
export { machineIdentity } from './identity.ts';
export { programEnd, programScale } from './program.ts';
