import assert from 'node:assert/strict';
import { mkdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { NO_PODMAN, serveImage, startPodman, writeImageArchive } from './lib/podman.ts';
import { until } from './lib/until.ts';

const WRITE_EVERY_MS = 20;
const SECRET = 'only-for-the-program';

/** Keeps notes in /data, as its image says. It handles no signal, and knows nothing of Idunn. */
const notes = (version: string): string => `#!/usr/bin/perl
$| = 1;
die "this build is broken\\n" if "${version}" eq "broken";
open(my $notes, ">>", "/data/notes") or die "no notes: $!\\n";
socket(my $server, 2, 1, 0); setsockopt($server, 1, 2, 1);
bind($server, pack("Sna4x8", 2, $ENV{PORT}, "\\x7f\\0\\0\\1")) or die "$!\\n"; listen($server, 64);
print "${version} listens\\n";
while (accept(my $client, $server)) {
  my ($path) = <$client> =~ m{ /(\\S*)};
  while (<$client>) { last if /^\\r?$/ }
  syswrite($notes, "$1\\n") if $path =~ /^add-(.*)/;
  my $body = join(" ", "${version}", $ENV{FLAVOUR}, length($ENV{TOKEN}), open(my $f, ">", "/x") ? "rw" : "ro");
  print $client "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: ", length($body), "\\r\\n\\r\\n$body";
  close($client);
}
`;

const imageOf = (version: string) => ({
  programs: ['/usr/bin/perl'],
  files: {
    '/usr/bin/notes': notes(version),
    '/usr/bin/enter': '#!/bin/sh\necho begins\necho enters > /dev/stderr\nexec "$@"\n',
    '/etc/ld.so.preload': '/before-the-grant.so',
  },
  config: {
    Entrypoint: ['enter'],
    Cmd: ['notes'],
    Env: ['PATH=/usr/bin', 'FLAVOUR=plain', 'NODE_OPTIONS=--require=/missing'],
    Volumes: { '/data': {} },
  },
});

const recipe = (image: string, mount = 'mount = "/data"'): string => `schema = "idunn.recipe/v1"
target = "ghostlight"
${image.startsWith('{') ? '[[artifact]]\nid = "app"\npath = "app.tar"\nkind = "file"' : ''}
[service]
image = ${image}
required_environment = ["PORT", "TOKEN"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[state]
schema = "notes/1"
[[state.store]]
id = "data"
kind = "files"
path = "data"
${mount}
`;
const RECIPE = 'deployment/idunn/recipe.toml';
const ARCHIVE = '{ artifact = "app" }';

test('an unmodified image with state runs as a container', { skip: NO_PODMAN }, async (t) => {
  const fleet = await makeFleet(t);
  const { podman, ...engine } = await startPodman(t);
  const fleetFile = join(fleet.directory, 'fleet.toml');
  const settings = await readFile(fleetFile, 'utf8');
  const nameEngine = (socket: string) => writeFile(fleetFile, `${settings}\n[containers]\nsocket = "${socket}"\n`);
  await nameEngine(join(fleet.work, 'missing.sock'));
  const state = join(fleet.work, 'notes');
  await mkdir(state);
  await writeFile(join(fleet.work, 'token'), SECRET, { mode: 0o600 });
  await fleet.bind(
    (text) => `${text.slice(0, text.indexOf('[runner.'))}
[workload]
driver = "container"
user = "games"
[environment]
PORT = "{endpoint-port}"
TOKEN = { secret = "token" }
[secret.token]
file = "${fleet.work}/token"
[limits]
memory_bytes = 200_000_000
cpu_millis = 900
[state]
root = "${state}"
[endpoint]
[route]
listen = { port = ${new URL(fleet.url).port} }
hold_ms = 30_000
[rollout]
drain_ms = 1000
[retention]
releases = 2
`,
  );
  const ask = async (path = ''): Promise<string> => (await fetch(`${fleet.url}/${path}`)).text();
  const containers = async (): Promise<string[]> => (await podman('ps', '-aq')).split('\n').filter(Boolean);
  const deploy = async (text: string, version?: string) => {
    if (version !== undefined) await writeImageArchive(join(fleet.repository, 'app.tar'), imageOf(version), 'db:1');
    await fleet.commit({ [RECIPE]: text });
    return (await fleet.up('ghostlight')).outcome;
  };
  const admitted = async (text: string, version?: string): Promise<void> => {
    const outcome = await deploy(text, version);
    assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome.refusal));
  };
  await fleet.daemon();

  await t.test('an engine that is missing is refused, and another is named without a restart', async () => {
    assert.equal(refusalOf(await deploy(recipe(ARCHIVE))).code, 'driver-unavailable');
    await nameEngine(engine.socket);
  });

  await t.test('a volume that nothing keeps is refused', async () => {
    assert.equal(refusalOf(await deploy(recipe(ARCHIVE, ''), 'one')).code, 'image-volume-unplaced');
    assert.deepEqual(await containers(), []);
  });

  await t.test('an archive runs confined, with its own words and variables, and no secret in the engine', async () => {
    await admitted(recipe(ARCHIVE));
    assert.equal(await ask('add-first'), `one plain ${SECRET.length} ro`);
    const told = await podman('inspect', ...(await containers()));
    assert.ok(!told.includes(SECRET));
    const [{ State, HostConfig }] = JSON.parse(told);
    assert.deepEqual([HostConfig.Memory, HostConfig.CpuQuota], [200_000_000, 90_000]);
    const status = await readFile(`/proc/${State.Pid}/status`, 'utf8');
    for (const line of [/^Uid:\s+5\s/m, /^CapBnd:\s+0+$/m, /^NoNewPrivs:\s+1/m]) assert.match(status, line);
    assert.equal(await readFile(`/proc/${State.Pid}/root/etc/ld.so.preload`, 'utf8'), '', 'nothing precedes the grant');
    assert.match((await fleet.idunn('logs', 'ghostlight')).out, /begins\n(?:.*\n)*enters\n(?:.*\n)*one listens/);
    assert.doesNotMatch(await podman('images'), /\bdb\b/, 'the archive names nothing in the engine');
  });

  await t.test('a granted capability is the only one that it has', async () => {
    await fleet.bind((text) => text.replace('[workload]', '$&\ngrants = ["cap:NET_RAW"]'));
    assert.equal((await fleet.up('ghostlight')).outcome.outcome, 'admitted');
    const [only] = await until(containers, (all) => all.length === 1);
    const [{ State }] = JSON.parse(await podman('inspect', only ?? ''));
    const status = await readFile(`/proc/${State.Pid}/status`, 'utf8');
    for (const line of [/^Uid:\s+5\s/m, /^CapEff:\s+0+2000$/m, /^CapBnd:\s+0+2000$/m]) assert.match(status, line);
  });

  await t.test('a build that cannot start fails its rehearsal', async () => {
    const serving = await containers();
    const [image = ''] = (await podman('images', '-q')).split('\n');
    await podman('create', `--label=idunn.runtime=${fleet.runtime}`, image, 'never-started');
    const refusal = refusalOf(await deploy(recipe(ARCHIVE), 'broken'));
    assert.deepEqual(await containers(), serving, 'what a dead daemon had made and not started is gone too');
    assert.equal(refusal.code, 'rehearsal-failed');
    assert.match(JSON.stringify(refusal), /this build is broken/);
    assert.match(await ask(), /^one /);
  });

  await t.test('a container that was changed by hand is shown', async () => {
    const all = await containers();
    await podman('pause', ...all);
    await until(
      () => fleet.idunn('status', 'ghostlight'),
      ({ out }) => out.includes('it is paused'),
    );
    await podman('unpause', ...all);
  });

  await t.test('a killed program comes back, also after its image was pruned', async () => {
    await engine.stop();
    assert.match(await ask(), /^one /, 'it serves without the engine');
    await podman('rm', '--all', '--force', '--time=0');
    await podman('rmi', '--all');
    await engine.start();
    await until(
      () => ask().catch(String),
      (said) => said.startsWith('one '),
    );
  });

  await t.test('an image by digest takes over under writes, and none is lost', async () => {
    const reference = await serveImage(t, imageOf('two'));
    const missing = reference.replace(/[0-9a-f]{64}$/, '0'.repeat(64));
    assert.equal(refusalOf(await deploy(recipe(`"${missing}"`))).code, 'image-unavailable');
    const written = ['first'];
    const deploying = admitted(recipe(`"${reference}"`));
    for (let isOver = false; !isOver;) {
      isOver = await Promise.race([deploying.then(() => true), pause(WRITE_EVERY_MS, false)]);
      assert.match(await ask(`add-${written.length}`), /^(?:one|two) /);
      written.push(String(written.length));
    }
    assert.match(await ask(), /^two /);
    assert.equal(await readFile(join(state, 'data/notes'), 'utf8'), `${written.join('\n')}\n`);
  });

  await t.test('a link in place of a store is never mounted, and nothing is left after the end', async () => {
    await rename(join(state, 'data'), join(fleet.work, 'elsewhere'));
    await symlink(join(fleet.work, 'elsewhere'), join(state, 'data'));
    assert.match((await fleet.idunn('restart', 'ghostlight', '--json')).out, /store-not-plain/);
    await rm(join(state, 'data'));
    const removed = await fleet.idunn('remove', 'ghostlight', '--confirm', 'ghostlight');
    assert.equal(removed.code, 0, removed.err);
    assert.deepEqual(await containers(), []);
    assert.doesNotMatch(await podman('images'), /localhost\/idunn/);
  });
});
