// Reads aws/region.yml as CloudFormation and IAM would, as far as the tests need it.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

export const TEMPLATE = join(import.meta.dirname, '../../../aws/region.yml');

/** Idunn pins no key for this AWS region, so it accepts the test's. */
export const ACCOUNT = { accountId: '123456789012', region: 'us-test-1' };
export const GROUP = 'web & more';
export const BUCKET = 'acme-idunn';

export interface PolicyStatement {
  readonly Sid?: string;
  readonly Effect: string;
  readonly Action: readonly string[];
  readonly Resource: readonly string[];
  readonly Condition?: { readonly StringEquals?: Readonly<Record<string, string>> };
}

export interface GroupTag {
  readonly Key: string;
  readonly Value: string;
}

interface Stack {
  readonly Resources: {
    readonly Role: { Properties: { Policies: { PolicyDocument: { Statement: (PolicyStatement | null)[] } }[] } };
    readonly ScalerRole: Stack['Resources']['Role'];
    readonly Scaler: { Properties: { Code: { ZipFile: string }; Environment: { Variables: Record<string, string> } } };
    readonly Group: { Properties: { Tags: (GroupTag | null)[] } };
    readonly BucketPolicy: { Properties: { PolicyDocument: { Statement: unknown[] } } };
    readonly HttpTargets: { Properties: { TargetGroupAttributes?: unknown } };
    readonly HttpsTargets: Stack['Resources']['HttpTargets'];
    readonly LaunchTemplate: {
      Properties: { LaunchTemplateData: { MetadataOptions: unknown; UserData: { 'Fn::Base64': string } } };
    };
  };
  readonly Outputs: Readonly<Record<string, { readonly Value: string }>>;
}

export const functionArn = (name: string): string =>
  `arn:aws:lambda:${ACCOUNT.region}:${ACCOUNT.accountId}:function:${name}`;

const VALUES: Readonly<Record<string, string | null>> = {
  'AWS::AccountId': ACCOUNT.accountId,
  'AWS::NoValue': null,
  'AWS::Partition': 'aws',
  'AWS::Region': ACCOUNT.region,
  'AWS::StackName': GROUP,
  Bucket: BUCKET,
  'Scaler.Arn': functionArn('Scaler'),
  'Bucket.Arn': `arn:aws:s3:::${BUCKET}`,
  'Bucket.RegionalDomainName': `${BUCKET}.s3.${ACCOUNT.region}.amazonaws.com`,
};

/** The template for a stack named `GROUP`. `conditions` are those that hold. Other references stay as their names. */
export function readStack(conditions: readonly string[] = ['Scales']): Stack {
  const valueOf = (name: string): string | null => (name in VALUES ? (VALUES[name] ?? null) : name);
  const customTags = [
    { tag: '!Ref', resolve: valueOf },
    { tag: '!GetAtt', resolve: valueOf },
    {
      tag: '!Sub',
      resolve: (text: string) => text.replaceAll(/\$\{(.+?)\}/g, (_, name: string) => `${valueOf(name)}`),
    },
  ];
  // Tags on lists are dropped, so an `!If` is a list that begins with its condition.
  const chooseBranch = (_key: unknown, value: unknown): unknown =>
    Array.isArray(value) && value[0] === 'Scales' ? value[conditions.includes(value[0]) ? 1 : 2] : value;
  return parse(readFileSync(TEMPLATE, 'utf8'), chooseBranch, { customTags, logLevel: 'error' });
}

/** The statements of the instances' role, or of the function's. */
export const roleOf = ({ Resources }: Stack, name: 'Role' | 'ScalerRole' = 'Role'): readonly PolicyStatement[] =>
  Resources[name].Properties.Policies.flatMap(({ PolicyDocument }) => PolicyDocument.Statement.filter((one) => !!one));

/** Whether the role allows a request, by IAM's rules for wildcards and for `aws:RequestedRegion`. */
export function allows(role: readonly PolicyStatement[], action: string, resource: string, region: string): boolean {
  const fits = (pattern: string): boolean =>
    new RegExp(`^${pattern.replaceAll(/[^\w*]/g, '\\$&').replaceAll('*', '.*')}$`).test(resource);
  return role.some(
    ({ Effect, Action, Resource, Condition }) =>
      Effect === 'Allow' &&
      Action.includes(action) &&
      Resource.some(fits) &&
      (Condition?.StringEquals?.['aws:RequestedRegion'] ?? region) === region,
  );
}

export const groupArn = (name: string): string =>
  `arn:aws:autoscaling:${ACCOUNT.region}:${ACCOUNT.accountId}:autoScalingGroup:an-id:autoScalingGroupName/${name}`;
