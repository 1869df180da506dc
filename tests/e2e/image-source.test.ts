import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { makeFleet, type Ran, refusalOf } from './lib/fleet.ts';
import { promoteWithKeys } from './lib/guard.ts';
import { type ImageOptions, NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';
import { until } from './lib/until.ts';

/** Keeps notes in /data. It raises their format to its own version, and cannot read a later one. */
const program = (version: number): string => `#!/usr/bin/perl
$| = 1;
die "this image is broken\\n" unless ${version};
die "a variable is not set\\n" unless $ENV{GREETING} && $ENV{TOKEN} eq "a secret";
sub text { open(my $file, "<", "/data/$_[0]") or return ""; join("", <$file>) }
sub put { open(my $file, $_[0], "/data/$_[1]") or die "$!\\n"; print $file $_[2] }
die "the data is from a later version\\n" if text("format") > ${version};
put(">", "format", ${version});
socket(my $server, 2, 1, 0); setsockopt($server, 1, 2, 1);
bind($server, pack("Sna4x8", 2, 3000, "\\0\\0\\0\\0")) or die "$!\\n"; listen($server, 64);
$SIG{PIPE} = "IGNORE";
while (accept(my $client, $server)) {
  my ($path) = <$client> =~ m{ /(\\S*)};
  while (<$client>) { last if /^\\r?$/ }
  put(">>", "notes", $1) if $path =~ /^add-(.*)/;
  my $body = "${version} $ENV{GREETING} " . text("notes");
  print $client "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: ", length($body), "\\r\\n\\r\\n$body";
  close($client);
}
`;

const wiki = (version: number, config: object = {}): ImageOptions => ({
  programs: ['/usr/bin/perl'],
  files: { '/usr/bin/wiki': program(version) },
  homes: { '/dev': 0 },
  config: { Cmd: ['wiki'], ExposedPorts: { '22/tcp': {}, '3000/tcp': {} }, Volumes: { '/data': {} }, ...config },
});

const worker = (script: string): ImageOptions => ({
  programs: ['/usr/bin/sleep'],
  config: { Cmd: ['/bin/sh', '-c', script] },
});

async function fleetWithEngine(t: TestContext) {
  const fleet = await makeFleet(t);
  const { socket } = await startPodman(t);
  const file = join(fleet.directory, 'fleet.toml');
  const settings = (await readFile(file, 'utf8')).replace('all = ["ghostlight"]', '');
  await writeFile(file, `${settings}\n[containers]\nsocket = "${socket}"\n`);
  // Its port is free for the image.
  await rm(join(fleet.directory, 'bindings/ghostlight.toml'));
  const done = async (...words: readonly string[]): Promise<Ran> => {
    const ran = await fleet.idunn(...words);
    assert.equal(ran.code, 0, `${words.join(' ')}: ${ran.out}${ran.err}`);
    return ran;
  };
  const get = async (path = ''): Promise<string> => (await fetch(`${fleet.url}/${path}`)).text();
  return { fleet, done, get, port: new URL(fleet.url).port };
}

test('an image goes live, is updated and goes back without a repository', { skip: NO_PODMAN || NO_SSHD }, async (t) => {
  const { fleet, done, get, port } = await fleetWithEngine(t);
  const registry = await serveImages(t, {
    'wiki:1': wiki(1),
    'wiki:broken': wiki(0),
    'wiki:2': wiki(2, { Volumes: { '/data': {}, '/srv/uploads': {} } }),
    'wiki:fix': wiki(2, { Healthcheck: { Test: ['CMD-SHELL', 'test -f /data/format'] } }),
    'wiki:ports': wiki(1, { ExposedPorts: { '7000/tcp': {}, '7001/tcp': {} } }),
  });
  const [first = '', , second = '', fix = ''] = registry.digests.map((digest) => digest.slice('sha256:'.length));
  const image = `${registry.address}/wiki`;
  await fleet.daemon();

  const misspelt = await fleet.idunn('up', 'wiki', '--image', `${image}:9`);
  assert.match(misspelt.err, /404[^]*Check the image’s name and tag/);
  assert.equal(existsSync(join(fleet.directory, 'bindings/wiki.toml')), false);

  // From a laptop, in a directory that is no repository.
  const sshd = await startSshd(t);
  const laptop = { ...sshd.identity('key'), IDUNN_FLEET: fleet.directory };
  await writeFile(sshd.authorizedKeys, await readFile(join(sshd.laptop, 'key.pub')));
  const values = ['--env', 'GREETING=hello', '--secret', 'TOKEN'];
  const command = ['idunn', 'up', 'wiki', '--image', `${image}:1`, '--port', port, ...values];
  const { code, out, err } = await sshd.start(laptop, command, 'a secret\n').ended;
  assert.equal(code, 0, out + err);
  assert.match(out + err, /has the ports 22, 3000, and only 3000 is served[^]*no health check, so by default/);
  assert.equal(await get('add-a'), '1 hello a');
  assert.ok((await done('status')).out.includes(`image ${first.slice(0, 12)} ${image}:1`));
  assert.match((await done('up', 'wiki')).out, /nothing was done/);
  await done('plan', 'wiki');
  await done('verify', 'wiki');

  assert.match(refusalOf((await fleet.up('wiki', '--image', `${image}:ports`)).outcome).remedy, /--container-port/);
  assert.match(JSON.stringify((await fleet.up('wiki', '--image', `${image}:broken`)).outcome), /image is broken/);
  // A variable is set for what serves, although the binding now names the broken tag.
  await done('env', 'set', 'wiki', 'GREETING=hi');
  assert.equal(await get(), '1 hi a');

  const updated = await done('up', 'wiki', '--image', `${image}:2`);
  const [, backup = ''] = /The state before this release is in (\S+)\.$/m.exec(updated.out + updated.err) ?? [];
  assert.equal(await get('add-b'), '2 hi ab');
  for (const words of [
    ['rollback', 'wiki'],
    ['up', 'wiki', '--ref', first.slice(0, 7)],
  ]) {
    const back = await fleet.idunn(...words);
    assert.match(back.out + back.err, /data is from a later version[^]*idunn restore wiki --with-code/);
  }
  assert.equal(await get(), '2 hi ab');

  const file = join(fleet.directory, 'bindings/wiki.toml');
  await writeFile(file, (await readFile(file, 'utf8')).replace('\n[source]\n', '$&poll = "1s"\n'));
  await done('up', 'wiki');
  // The tag moves to an image that no longer declares the second volume.
  registry.move('wiki:2', 'wiki:fix');
  const serving = async () => {
    const status = await fleet.client.status('wiki');
    return status.ok ? status.value.targets[0]?.admitted?.revision : null;
  };
  await until(serving, (revision) => revision === fix, { limitMs: 120_000 });
  await done('rollback', 'wiki', '--to', second.slice(0, 7));
  assert.equal(await serving(), second);
  assert.ok((await done('history', 'wiki')).out.includes(`${image}:2`));
  assert.ok((await done('release', 'list', 'wiki')).out.includes(`${first.slice(0, 12)} ${image}:1`));

  await done('restore', 'wiki', '--from', backup, '--with-code');
  assert.equal(await get(), '1 hi a');
});

test('an image without a port runs, from a registry that wants a login', { skip: NO_PODMAN }, async (t) => {
  const images = { 'job:1': worker('exec sleep 1001'), 'job:2': worker('exec sleep 1002'), 'job:0': worker('sleep 1') };
  const { address, forPlatforms } = await serveImages(t, images, 'bob:sésame?>');
  forPlatforms('job:1');
  const { fleet, done } = await fleetWithEngine(t);
  const logins = join(fleet.work, 'docker');
  await mkdir(logins);
  const helper = `#!/bin/sh\necho '{"Username":"bob","Secret":"sésame?>"}'\n`;
  await writeFile(join(logins, 'docker-credential-test'), helper, { mode: 0o755 });
  const { PATH, DOCKER_CONFIG = '' } = process.env;
  Object.assign(process.env, { DOCKER_CONFIG: logins, PATH: `${logins}:${PATH}` });
  t.after(() => void Object.assign(process.env, { PATH, DOCKER_CONFIG }));
  await fleet.daemon();
  assert.match((await fleet.idunn('up', 'job', '--image', `${address}/job:1`)).err, /401[^]*--registry-user/);

  await writeFile(join(logins, 'config.json'), JSON.stringify({ credHelpers: { [address]: 'test' } }));
  const { out, err } = await done('up', 'job', '--image', `${address}/job:1`);
  assert.match(out + err, /Idunn sees only that it runs/);
  for (const words of [['status'], ['status', 'job']]) assert.match((await done(...words)).out, /^job +. runs /m);
  assert.notEqual((await fleet.up('job', '--image', `${address}/job:0`)).code, 0);

  await writeFile(join(logins, 'config.json'), '{}');
  await done('init', '--image', `${address}/job:2`, '--registry-user', 'bob');
  const secrets = [
    { name: `registry.${address.replace(':', '_')}`, value: Buffer.from('sésame?>').toString('base64') },
  ];
  assert.ok((await fleet.client.setSecrets('job', { secrets, existing: false })).ok);
  await done('up', 'job');
  assert.doesNotMatch((await done('plan', 'job', '--json')).out, /sésame/);
});

test('a staging’s image is promoted by its digest, and production keeps its tag', { skip: NO_PODMAN }, async (t) => {
  const { fleet, done, get, port } = await fleetWithEngine(t);
  const config = { Env: ['GREETING=hello', 'TOKEN=a secret'] };
  const registry = await serveImages(t, { 'wiki:1': wiki(1, config), 'wiki:2': wiki(2, config) });
  const image = `${registry.address}/wiki`;
  await fleet.daemon();
  await done('up', 'wiki', '--image', `${image}:1`, '--port', port);
  await done('ladder', 'add', 'staging', '--service', 'wiki', '--accept', 'network');
  await done('up', 'wiki-staging', '--image', `${image}:2`);
  assert.equal(await get('add-a'), '1 hello a');
  await promoteWithKeys(done, 'staging', '--service', 'wiki');
  assert.equal(await get(), '2 hello a');
  assert.match((await done('up', 'wiki')).out, /nothing was done/);
});

test('a refused or rolled back image leaves production’s binding', { skip: NO_PODMAN }, async (t) => {
  const { fleet, done, port } = await fleetWithEngine(t);
  const config = { Env: ['GREETING=hello', 'TOKEN=a secret'], Volumes: {} };
  const failsInProduction = program(1).replace('$| = 1;', '$| = 1; exit 1 if $ENV{LIVE};');
  const withoutData = (text: string): ImageOptions => ({
    ...wiki(1, config),
    files: { '/usr/bin/wiki': text.replace(/^put\(.*/m, '') },
  });
  const images = { 'wiki:1': withoutData(program(1)), 'wiki:2': withoutData(program(2)) };
  const registry = await serveImages(t, { ...images, 'wiki:picky': withoutData(failsInProduction) });
  const image = `${registry.address}/wiki`;
  const tagIs = (tag: string) =>
    until(
      () => readFile(join(fleet.directory, 'bindings/wiki.toml'), 'utf8'),
      (text) => text.includes(`"${image}:${tag}"`),
    );
  const promote = () => promoteWithKeys((...words) => fleet.idunn(...words), 'staging', '--service', 'wiki');
  const daemon = await fleet.daemon();
  await done('up', 'wiki', '--image', `${image}:1`, '--port', port);
  await done('ladder', 'add', 'staging', '--service', 'wiki', '--accept', 'network');
  await done('env', 'set', 'wiki', 'LIVE=1');

  await done('up', 'wiki-staging', '--image', `${image}:picky`);
  assert.notEqual((await promote()).code, 0);
  await tagIs('1');
  assert.match((await done('up', 'wiki')).out, /nothing was done/);

  const interrupted = promote();
  await tagIs('picky');
  process.kill(daemon, 'SIGKILL');
  await interrupted;
  await fleet.daemon();
  await tagIs('1');
  assert.match((await done('up', 'wiki')).out, /nothing was done/);

  await done('up', 'wiki-staging', '--image', `${image}:2`);
  assert.equal((await promote()).code, 0);
  await tagIs('2');
  await done('rollback', 'wiki');
  await tagIs('1');
  await done('up', 'wiki', '--image', `${image}:2`);
  assert.match(await (await fetch(fleet.url)).text(), /^2 hello/, 'the operator’s own choice stays');
});
