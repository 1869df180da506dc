// The template for AWS, without AWS. The other `region-aws` tests run under its role, and one runs its user data.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { bucketPolicy, parseBucketUrl, recordsPolicy } from '@idunn/replication/s3';
import { ACCOUNT, allows, BUCKET, GROUP, groupArn, readStack, roleOf, TEMPLATE } from './lib/aws-template.ts';

const ROOT = join(import.meta.dirname, '../..');
const CFN_LINT = join(ROOT, 'node_modules/.cache/cfn-lint');
const NO_LINTER = !existsSync(CFN_LINT) && 'cfn-lint is not installed; npm run verify -- --all installs it with pip';

/** The permission that each request to S3 needs, by the S3 User Guide. */
const S3_PERMISSIONS: Readonly<Record<string, readonly string[]>> = {
  AbortMultipartUpload: ['s3:AbortMultipartUpload'],
  CompleteMultipartUpload: ['s3:PutObject'],
  CopyObject: ['s3:GetObject', 's3:PutObject'],
  CreateMultipartUpload: ['s3:PutObject'],
  DeleteObject: ['s3:DeleteObject'],
  GetObject: ['s3:GetObject'],
  // Only off-site backups ask, and they accept a denial.
  GetObjectLockConfiguration: [],
  ListObjectsV2: ['s3:ListBucket'],
  PutObject: ['s3:PutObject'],
  UploadPart: ['s3:PutObject'],
  UploadPartCopy: ['s3:GetObject', 's3:PutObject'],
};

const stack = readStack();
const role = roleOf(stack);
const location = parseBucketUrl(/https:\S+/.exec(stack.Outputs['Init']?.Value ?? '')?.[0] ?? '');
assert.ok(location.ok);

/** cfn-lint carries AWS's schemas, and asks no server. */
function lint(template: string): { readonly status: number | null; readonly output: string } {
  const words = ['-S', '-c', 'from cfnlint.runner import main; main()', '--include-checks', 'I'];
  const env = { PATH: process.env['PATH'], PYTHONPATH: CFN_LINT, AWS_EC2_METADATA_DISABLED: 'true' };
  const { status, stdout, stderr } = spawnSync('python3', words, { env, input: template, encoding: 'utf8' });
  return { status, output: (stdout + stderr).trim() };
}

test('cfn-lint accepts the template, and refuses a misspelt permission in it', { skip: NO_LINTER }, () => {
  const template = readFileSync(TEMPLATE, 'utf8');
  assert.deepEqual(lint(template), { status: 0, output: '' });
  assert.match(lint(template.replace('ec2:DescribeInstances', 'ec2:DescribeInstanzes')).output, /instanzes/i);
});

test('for S3, the role has exactly the permissions of the requests in the code, and changes only the region', () => {
  const requests = globSync('packages/replication/src/s3/*.ts', { cwd: ROOT })
    .filter((path) => !path.endsWith('.test.ts'))
    .flatMap((path) => readFileSync(join(ROOT, path), 'utf8').match(/(?<=new )\w+(?=Command\()/g) ?? []);
  const needed = requests.flatMap((name) => S3_PERMISSIONS[name] ?? assert.fail(`${name} needs which permission?`));
  const granted = role.flatMap(({ Action }) => Action).filter((action) => action.startsWith('s3:'));
  assert.deepEqual(new Set(granted), new Set(needed));

  const ofRegion = role.slice(0, 2).map(({ Effect, Action, Resource }) => ({ Effect, Action, Resource }));
  assert.deepEqual(ofRegion, JSON.parse(bucketPolicy(location.value)).Statement);
  const onInstaller = (action: string) => allows(role, action, `arn:aws:s3:::${BUCKET}/install/install.sh`, '');
  assert.deepEqual(['s3:GetObject', 's3:PutObject', 's3:DeleteObject'].map(onInstaller), [true, false, false]);
});

test('the bundle, which is dist/ in a release’s archive, has the template', () => {
  const shipped = join(ROOT, 'node_modules/.cache/command/aws-region.yml');
  assert.equal(readFileSync(shipped, 'utf8'), readFileSync(TEMPLATE, 'utf8'));
});

test('the bucket has the policy that idunn region policy prints', () => {
  const [records] = stack.Resources.BucketPolicy.Properties.PolicyDocument.Statement;
  assert.deepEqual([records], JSON.parse(recordsPolicy(location.value)).Statement);
});

test('no instance may resize the group or terminate an instance', () => {
  const changing = role.flatMap(({ Action }) => Action).filter((action) => !/^s3:|:Describe/.test(action));
  assert.deepEqual(changing, ['ssm:GetParameter', 'lambda:InvokeFunction']);
});

test('the roles reach no other group, AWS region or parameter, and a group of fixed size only reads', () => {
  const { region, accountId } = ACCOUNT;
  const terminate = 'autoscaling:TerminateInstanceInAutoScalingGroup';
  assert.deepEqual(
    [GROUP, `${GROUP}-2`].map((name) => allows(roleOf(stack, 'ScalerRole'), terminate, groupArn(name), region)),
    [true, false],
  );
  assert.equal(allows(role, 'ec2:DescribeInstances', '*', 'us-test-2'), false);
  const mayRead = (name = '') =>
    allows(role, 'ssm:GetParameter', `arn:aws:ssm:${region}:${accountId}:parameter${name}`, region);
  assert.deepEqual([stack.Outputs['JoinCode']?.Value, '/idunn/other/code'].map(mayRead), [true, false]);

  const fixed = roleOf(readStack([])).flatMap(({ Action }) => Action);
  assert.deepEqual(
    fixed.filter((action) => !/^s3:|:Describe/.test(action)),
    ['ssm:GetParameter'],
  );
});

test('the load balancer delays a termination, and so a failover, by only 30 seconds', () => {
  for (const { Properties } of [stack.Resources.HttpTargets, stack.Resources.HttpsTargets]) {
    assert.deepEqual(Properties.TargetGroupAttributes, [{ Key: 'deregistration_delay.timeout_seconds', Value: '30' }]);
  }
});

test('the metadata service gives a key only for a token, which no container gets', () => {
  assert.partialDeepStrictEqual(stack.Resources.LaunchTemplate.Properties.LaunchTemplateData.MetadataOptions, {
    HttpTokens: 'required',
    HttpPutResponseHopLimit: 1,
    HttpProtocolIpv6: 'disabled',
  });
});
