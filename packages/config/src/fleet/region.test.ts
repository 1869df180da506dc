import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultLines, valueOf } from '../testing/documents.ts';
import { parseFleet } from './parse.ts';
import { regionAddress, regionSettings } from './region.ts';

const LEAST = 'name = "fra"\nmachine = "web1"\nbucket = "https://s3.example.org/acme"\naddress = "10.0.0.11"\n';
const parse = (table: string) => parseFleet(`schema = "idunn.fleet/v1"\nid = "home"\n[region]\n${table}`, 'fleet.toml');
const settingsOf = (table: string) => regionSettings(valueOf(parse(table)).fleet.region ?? assert.fail());

test('what init writes is enough', () => {
  assert.deepEqual(settingsOf(`${LEAST}credentials_file = "/etc/idunn/bucket"`), {
    name: 'fra',
    machine: 'web1',
    bucket: 'https://s3.example.org/acme',
    credentials: { file: '/etc/idunn/bucket' },
    address: '10.0.0.11:7447',
    copyEveryMs: 500,
    keepMs: 7 * 86_400_000,
    rebalance: 'manual',
    end: null,
    scale: null,
  });
});

test('times have units, and the store’s region goes into the URL', () => {
  const more = 'credentials = "instance-role"\nbucket_region = "eu-1"\ncopy_every = "2s"\nkeep = "36h"\n';
  const tables = '[region.end]\ndriver = "program"\ncommand = ["/bin/off"]\n[region.scale]\ncommand = ["/bin/scale"]';
  const { bucket, copyEveryMs, keepMs, end, scale } = settingsOf(LEAST + more + tables);
  assert.deepEqual([bucket, copyEveryMs, keepMs], ['https://s3.example.org/acme?region=eu-1', 2_000, 129_600_000]);
  assert.deepEqual(end, { driver: 'program', command: ['/bin/off'], afterMs: 60_000, pauseMs: 600_000 });
  assert.deepEqual(scale, { command: ['/bin/scale'], least: 2 });
});

test('a fault names its line and what is expected', () => {
  const faults = (more: string): string => faultLines(parse(LEAST + more)).join('\n');
  const role = 'credentials = "instance-role"\n';
  assert.match(faults(''), /either credentials_file, or credentials/);
  assert.match(faults(`${role}credentials_file = "/a"`), /either credentials_file, or credentials/);
  assert.match(faults(`${role}copy_every = 500`), /^9:\d+ invalid-value region.copy_every: a time with its unit/);
  assert.match(faults(`${role}keep = "1m"`), /from "1h" to/);
  assert.match(faults(`${role}[region.end]\ndriver = "ipmi"`), /region.end.driver: "program" or "aws-ec2"/);
  assert.match(faults(`${role}[region.end]\ndriver = "program"`), /region.end.command is missing/);
  assert.match(faults(`${role}[region.end]\ndriver = "program"\ncommand = ["off"]`), /absolute path/);
});

test('an address is private, and gets the default port', () => {
  const read = ['192.168.1.2:9', 'fd00::1', '[fd00::1]:80', '100.64.0.1'].map(regionAddress);
  assert.deepEqual(read, ['192.168.1.2:9', '[fd00::1]:7447', '[fd00::1]:80', '100.64.0.1:7447']);
  for (const text of ['8.8.8.8', '172.32.0.1', '0.0.0.0', 'web1', '10.0.0.1:0', '10.0.0.1:70000', '2001:db8::1', '']) {
    assert.equal(regionAddress(text), null, text);
  }
});

test('an Auto Scaling group brings its own end driver, and excludes the programs', () => {
  const table = `${LEAST}credentials = "instance-role"\nauto_scaling_group = "web"\n`;
  assert.deepEqual(settingsOf(table).end, { driver: 'aws-ec2', afterMs: 60_000 });
  for (const more of ['[region.scale]', '[region.end]\ndriver = "program"']) {
    assert.match(faultLines(parse(`${table}${more}\ncommand = ["/bin/x"]`)).join(), /auto_scaling_group: either/);
  }
});
