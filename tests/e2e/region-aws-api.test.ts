import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Outcome, ok, seen } from '@idunn/kernel';
import { AutoScalingGroup, awsEc2End } from '@idunn/replication/machine-end';
import { EmulatedAws, type Instance, NO_MOTO } from './lib/aws.ts';
import { ACCOUNT, GROUP, readStack, roleOf } from './lib/aws-template.ts';

const memberOf = ({ id, address }: Instance, { accountId, region } = ACCOUNT) => ({
  name: id,
  identity: `aws-ec2:${accountId}:${region}:${id} hardware:1`,
  address: `${address}:7447`,
});
const reasonOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'accepted' : outcome.refusal.reason);

test('the drivers for EC2 and Auto Scaling', { skip: NO_MOTO }, async (t) => {
  const aws = new EmulatedAws(t);
  await aws.start({ MinSize: '2', MaxSize: '4' });
  const endpoints = await aws.endpoints();
  const [first, second] = await aws.instances();
  assert.ok(first && second);
  const own = { ...ACCOUNT, instanceId: first.id };
  const group = new AutoScalingGroup(GROUP, own, endpoints);
  const prove = (instance: Instance) => awsEc2End({ ...endpoints, group: GROUP }).prove(memberOf(instance));

  await t.test('only an instance of the group, at its own address, is confirmed', async () => {
    const strangers = [
      memberOf({ ...second, address: first.address }),
      memberOf({ ...second, id: 'i-0123456789abcdef0' }),
      memberOf(second, { ...ACCOUNT, accountId: '210987654321' }),
      memberOf(second, { ...ACCOUNT, region: 'us-test-2' }),
      { ...memberOf(second), identity: 'hardware:1' },
    ];
    const survey = await group.survey([memberOf(second), ...strangers]);
    assert.ok(survey.ok, reasonOf(survey));
    const kinds = survey.value.verdicts.map(({ kind }) => kind);
    assert.deepEqual([survey.value.least, ...kinds], [2, 'confirmed', ...strangers.map(() => 'foreign')]);
  });

  await t.test('a lifecycle hook shows as leaving, and a cut-off answer or a wrong name gives no verdict', async () => {
    aws.rewrite = (xml) => xml.replaceAll('InService', 'Terminating:Wait');
    assert.match(JSON.stringify(await group.survey([memberOf(first)])), /"leaving"/);
    aws.rewrite = (xml) => xml.slice(0, xml.indexOf('</Instances>'));
    assert.match(reasonOf(await group.survey([memberOf(first)])), /Auto Scaling answered 200/);
    aws.rewrite = (xml) => xml;
    assert.match(reasonOf(await new AutoScalingGroup('wbe', own, endpoints).survey([])), /no Auto Scaling group wbe/);
  });

  await t.test('the group grows by one, and only after the last instance has joined', async () => {
    assert.deepEqual(await group.grow(2), ok('asked'));
    assert.match(reasonOf(await group.grow(2)), /wants 3 instances already/);
    assert.deepEqual(await group.grow(3), ok('asked'));
    assert.match(reasonOf(await group.grow(4)), /maximum size of 4/);
    assert.equal((await aws.instances()).length, 4);
  });

  await t.test('a repeated shrink terminates that one instance, and nothing replaces it', async () => {
    const others = (await aws.instances()).filter(({ id }) => id !== second.id);
    assert.equal((await prove(second)).kind, 'unknown');
    for (let times = 0; times < 2; times++) assert.deepEqual(await group.shrink(memberOf(second)), ok('asked'));
    assert.deepEqual(await aws.instances(), others);
    assert.deepEqual(await prove(second), seen('off'));
  });

  await t.test('R4: the history proves an end only if it succeeded and EC2 has forgotten the instance', async () => {
    aws.forgotten.add(second.id);
    aws.history.push({ id: first.id, status: 'Successful' }, { id: second.id, status: 'Cancelled' });
    assert.match(JSON.stringify(await prove(first)), /is running, not terminated/);
    assert.match(JSON.stringify(await prove(second)), /does not show its termination/);
    aws.history.push({ id: second.id, status: 'Successful' });
    assert.deepEqual(await prove(second), seen('off'));
  });

  await t.test('beside the bucket and the join code, the template’s role allows only what the drivers asked', () => {
    const granted = roleOf(readStack()).flatMap(({ Action }) => Action);
    assert.deepEqual(new Set(granted.filter((action) => !/^s3:|^ssm:GetParameter$/.test(action))), aws.asked);
  });

  await t.test('the function takes only one step at a time, within the group’s limits', async () => {
    const before = await aws.instances();
    const ask = (request: object): Promise<string> => aws.invokeScaler(JSON.stringify({ size: 3, ...request }));
    const shrink = { action: 'shrink', instance: first.id };
    assert.match(await ask({ action: 'grow', size: 2 }), /size is now 3/);
    assert.match(await ask({ ...shrink, instance: second.id }), /names no instance in service/);
    const leaving = '<member><InstanceId>i-0</InstanceId><LifecycleState>Terminating:Wait</LifecycleState></member>';
    aws.rewrite = (xml) => xml.replace('<Instances>', `<Instances>${leaving}`);
    assert.match(reasonOf(await group.shrink(memberOf(first))), /did not shrink the group: another instance is still/);
    aws.rewrite = (xml) => xml.replace('InService', 'Pending');
    assert.match(await ask({ action: 'grow' }), /has 2 in service/);
    aws.rewrite = (xml) => xml.replace('<MinSize>2', '<MinSize>3').replace('<MaxSize>4', '<MaxSize>3');
    assert.match(await ask(shrink), /minimum size/);
    assert.match(await ask({ action: 'grow' }), /maximum size/);
    aws.rewrite = (xml) => xml;
    assert.deepEqual(await aws.instances(), before);
  });

  await t.test('a group without the function’s tag is resized by the instance, if its role allows that', async () => {
    await aws.tag('DeleteTags', { Key: 'idunn:scaler', Value: 'Scaler' });
    assert.match(reasonOf(await group.grow(3)), /AccessDenied to SetDesiredCapacity/);
    aws.role = [...aws.role, ...roleOf(readStack(), 'ScalerRole')];
    assert.deepEqual(await group.grow(3), ok('asked'));
    assert.deepEqual(await group.shrink(memberOf(first)), ok('asked'));
    const left = await aws.instances();
    assert.deepEqual([left.length, left.some(({ id }) => id === first.id)], [3, false]);
  });
});
