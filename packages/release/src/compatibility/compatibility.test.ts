import assert from 'node:assert/strict';
import { test } from 'node:test';
import { behaviourChanges, changesOnReturn, faultsOf, type HostFacts, inputWarnings, parseFleet } from '@idunn/config';
import { binding, change, docsExample, examplePlan, faultLines, fleetOf, hostFacts } from '@idunn/config/testing';
import { seen } from '@idunn/kernel';
import { whyNotReplanned } from './replan.ts';

const PLAIN = docsExample('binding');
const backedUp = (lines: string) => binding(change(PLAIN, '[state]\n', `[state]\n${lines}\n`));

test('a binding with a schedule of an earlier release is accepted with warnings', () => {
  const { binding: old } = backedUp('backup_schedule = "0 0 3 ? * 1"\nbackup_time_zone = "BST"');
  assert.match(inputWarnings(old, null).join('\n'), /^backups: .*Monday as 1.*\nbackups: .*Asia\/Dhaka/);
  assert.deepEqual(inputWarnings(binding().binding, examplePlan()), []);
});

test('the off-site schedule, which no earlier release had, stays strict', () => {
  const fleet = `schema = "idunn.fleet/v1"\nid = "a"\n[offsite]\nbucket = "https://s3.example.org/b"
credentials_file = "/c"\nrecipients = ["age1${'a'.repeat(58)}"]\ntime_zone = "BST"\n`;
  assert.match(faultLines(parseFleet(fleet, 'fleet.toml')).join(), /Asia\/Dhaka/);
  assert.ok(parseFleet(fleet.replace('BST', 'Europe/London'), 'fleet.toml').ok);
});

test('a runner of an older kind may still be called dockerfile', () => {
  const { runner } = binding(`${PLAIN}\n[runner.dockerfile]\nkind = "host-native"\n`).binding;
  assert.equal(runner['dockerfile']?.kind, 'host-native');
});

test('a change is named only to those who come from before it, and only where it applies', () => {
  const named = (since: string, cron: string): string =>
    behaviourChanges(since, backedUp(`backup_schedule = "${cron}"`), examplePlan()).join('\n');
  assert.match(named('a3f8b42', '0 0 */2 * 1'), /503[^]*both day and weekday/);
  assert.match(named('56900372', '0 0 */2 * 1'), /^backups: "0 0 \*\/2 \* 1" needs both day and weekday/);
  assert.doesNotMatch(named('56900372', '0 0 */2 * 1'), /503|journalctl|HTTP\/2/);
  for (const cron of ['0 0 * * 1', '0 0 */2 * *', '0 0 1 * 1', '0 0 0 */2 * ?', '0 0 */2 * +1', '@daily']) {
    assert.doesNotMatch(named('56900372', cron), /weekday/, cron);
  }
  assert.doesNotMatch(named('5ad3813b', '0 0 */2 * 1'), /weekday/);
  assert.equal(named('0.4.0', '0 0 */2 * 1'), '');
});

test('each default of 0.2.0 that can stop a service is named, unless the service does not have it', () => {
  const named = (bound = binding(), since = '5ad3813b'): string => behaviourChanges(since, bound, null).join('\n');
  assert.match(named(), /cancels builds[^]*CPU priority[^]*replays recent[^]*Unix sockets/);
  assert.doesNotMatch(named(), /Dockerfile|architecture|providers|agent\.toml/);
  assert.doesNotMatch(named(backedUp('backup_schedule = false')), /Each week/);
  assert.match(named(backedUp('backup_schedule = "@daily"')), /backup_try_days = 0/);
  assert.doesNotMatch(named(backedUp('backup_schedule = "@daily"\nbackup_try_days = 0')), /Each week/);
  assert.doesNotMatch(named(binding(`${PLAIN}\n[rehearsal]\nnetwork = true\n`)), /replays recent/);
  assert.match(named(binding(), '0.2.0'), /^[^\n]*Unix sockets and named pipes/);
});

test('of the two releases that call themselves 0.2.0, only the earlier one lacks the closed sandbox', () => {
  const isNamed = (since: string): boolean => /Unix sockets/.test(behaviourChanges(since, binding(), null).join());
  const versions = ['53424c07', '6cc5d56c', '0.2.0+20270104T0900.0123abcd', '0.3.0'];
  assert.deepEqual(versions.filter(isNamed), ['53424c07']);
});

test('a default is named to a service that gains it, and the loss of its backups on the way back', () => {
  const named = (text: string): string => behaviourChanges('0.3.0', binding(text), null).join('\n');
  assert.match(named(PLAIN), /backed up at once[^]*X-Real-IP[^]*stops the deployment[^]*rolls it back[^]*hangs/);
  const ofNewService = `defaults = "2027"\n${PLAIN}`;
  assert.doesNotMatch(named(ofNewService), /backed up|stops the deployment|rolls it back|hangs/);
  assert.match(changesOnReturn('0.3.0', binding()).join(), /no daily backups/);
  assert.deepEqual([...changesOnReturn('0.3.0', binding(ofNewService)), ...changesOnReturn('0.4.0', binding())], []);
});

test('the live commit is planned again against the binding and this machine', async () => {
  const faults = async (recipe: string, host: Partial<HostFacts> | null, text = PLAIN): Promise<string[]> => {
    const bound = binding(text);
    const live = { plan: examplePlan(), recipe: Buffer.from(recipe) };
    const refusal = await whyNotReplanned(fleetOf(bound), bound, live, host && { look: async () => hostFacts(host) });
    return refusal === null ? [] : faultsOf(refusal).map(({ code }) => code);
  };
  const recipe = docsExample('recipe');
  assert.deepEqual(await faults(recipe, {}), []);
  const withSecret = `${PLAIN}\n[secret.token]\nfile = "/etc/token"\n`;
  assert.deepEqual(
    await faults(recipe, { secrets: { ...hostFacts().secrets, '/etc/token': seen('link') } }, withSecret),
    ['secret-unusable'],
  );
  assert.deepEqual(await faults(recipe, null, withSecret), []);
  assert.deepEqual(await faults(`${recipe}\n[unknown]\n`, null), ['unknown-field']);
});

test('the limit on swap is named only to a service with a memory limit', () => {
  const named = (text: string): string => behaviourChanges('6cc5d56c', binding(text), null).join();
  assert.match(named(PLAIN), /as much swap again/);
  assert.doesNotMatch(named(PLAIN.replaceAll(/^memory_bytes.*/gm, '')), /swap/);
});
