import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { fleetWithAgent } from './lib/granting-agent.ts';
import { NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';
import { until } from './lib/until.ts';

/** Writes its version, and what it sees of a mount, into its state. Then it answers every request. */
const NOTES = `sub text { open(my $file, "<", $_[0]) or return "none"; local $/; return <$file> =~ s/\\n//r }
open(my $notes, ">>", "/data/notes") or die "no notes: $!\\n";
syswrite($notes, text("/version") . " " . text("/shown/word") . "\\n");
socket(my $server, 2, 1, 0);
bind($server, pack("Sna4x8", 2, 80, "\\0\\0\\0\\0")) or die "$!\\n"; listen($server, 64);
while (accept(my $client, $server)) {
  while (<$client>) { last if /^\\r?$/ }
  print $client "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: 0\\r\\n\\r\\n";
  close($client);
}
`;
const dockerfile = (version: string): string =>
  `FROM perl:5\nCOPY notes.pl /\nRUN echo ${version} >/version\nCMD ["perl", "/notes.pl"]\n`;
const RECIPE = `schema = "idunn.recipe/v1"
target = "echo"
[service]
image = { dockerfile = "echo/Dockerfile", context = "echo", seal = "layers" }
port = 80
protocol = "http"
[health]
kind = "http"
path = "/"
[state]
schema = "notes/1"
[[state.store]]
id = "data"
kind = "files"
path = "data"
mount = "/data"
`;
const STEP = `[runner.build]\nprograms = ["sh"]
[[step]]\nid = "stamp"\nprofile = "build"\nargv = ["sh", "-c", "test -d /etc/ssl || echo made-in-the-image"]\n`;

test('an agent builds and runs containers', { skip: NO_PODMAN }, async (t) => {
  const { fleet, home, said, owner, grant, bind } = await fleetWithAgent(t);
  const hub = await serveImages(t, { 'library/perl:5': { programs: ['/usr/bin/perl'] } });
  const { podman, socket, image } = await startPodman(t, hub.address);
  const [state, shown] = [join(home, 'data/notes'), join(fleet.work, 'shown')];
  for (const path of [state, shown]) await mkdir(path, { recursive: true });
  await writeFile(join(shown, 'word'), 'granted');
  const lastNote = async () => (await readFile(join(state, 'data/notes'), 'utf8')).trimEnd().split('\n').at(-1);
  const containers = async () => (await podman('ps', '-q')).split('\n').filter(Boolean);
  const run = (workload = '') =>
    bind(
      (text) => `${text.split(/^\[(?:interpreter|runner)\./m)[0]}[runner.dockerfile]
kind = "dockerfile"\nregistries = ["docker.io"]
[workload]\ndriver = "container"\nuser = "games"\n${workload}
[state]\nroot = "${state}"\n[endpoint]\n[rollout]\ndrain_ms = 1000\n`,
    );

  await t.test('a build step runs in a container once agent.toml grants it and names the engine', async () => {
    const recipe = await readFile(join(fleet.repository, 'deployment/echo.toml'), 'utf8');
    await fleet.commit({ 'deployment/echo.toml': `${recipe}\n${STEP}` });
    const runner = `kind = "container"\nimage = "${(await image()).reference}"\nallowed_programs = { sh = "/bin/sh" }`;
    await bind((text) => `${text}\n[runner.build]\n${runner}\n`);
    assert.match(await said(3, 'up', 'echo'), /agent-not-granted[^]*powers = \["containers"\]/);
    owner.tables = `[containers]\nsocket = "${join(fleet.work, 'missing.sock')}"`;
    await grant('containers');
    assert.match(await said(3, 'up', 'echo'), /driver-unavailable[^]*missing\.sock/);
    owner.tables = `[containers]\nsocket = "${socket}"`;
    await grant('containers');
    assert.match(await said(0, 'up', 'echo'), /made-in-the-image/);
    await said(0, 'down', 'echo');
  });

  await t.test('a Dockerfile is built and run, with its state', async () => {
    await fleet.commit({ 'deployment/echo.toml': RECIPE, 'echo/notes.pl': NOTES, 'echo/Dockerfile': dockerfile('1') });
    await run();
    await said(0, 'up', 'echo');
    assert.equal(await lastNote(), '1 none');
    await said(0, 'verify', 'echo');
    assert.match((await fleet.idunn('doctor')).out, /driver container .*runs echo; version/);
  });

  await t.test('a mount or a device must be among the places', async () => {
    await run('devices = ["/dev/zero"]');
    assert.match(await said(3, 'up', 'echo'), /has not allowed \/dev\/zero/);
    await run(`mount = [{ source = "${shown}", destination = "/shown" }]`);
    assert.match(await said(3, 'up', 'echo'), /has not allowed \S+\/shown/);
    owner.places.push(shown);
    await grant('containers');
    await said(0, 'up', 'echo');
    assert.equal(await lastNote(), '1 granted');
  });

  await t.test('it is upgraded, rolled back, and restarted after a kill', async () => {
    await fleet.commit({ 'echo/Dockerfile': dockerfile('2') });
    await said(0, 'up', 'echo');
    assert.equal(await lastNote(), '2 granted');
    await said(0, 'rollback', 'echo');
    assert.equal(await lastNote(), '1 granted');
    const [killed = ''] = await until(containers, ({ length }) => length === 1);
    await podman('kill', killed);
    await until(containers, (ids) => ids.length === 1 && ids[0] !== killed);
    await until(
      () => fleet.idunn('verify', 'echo'),
      ({ code }) => code === 0,
    );
  });

  await t.test('a probe command runs in the image, in the rehearsal and beside the service', async () => {
    const probed = (line: string) => ({
      'deployment/echo.toml': RECIPE.replace('"http"\npath = "/"', () => `"command"\nargv = ['perl', '-e', '${line}']`),
    });
    const connects = 'socket(S, 2, 1, 0); connect(S, pack("SnC4x8", 2, 80, 127, 0, 0, 1)) or die';
    await fleet.commit(probed(`${connects}; open(N, ">>", "/data/notes") or die; print N "probed by $<\\n"`));
    await said(0, 'up', 'echo');
    assert.equal(await lastNote(), 'probed by 5');
    const serving = await until(containers, ({ length }) => length === 1);
    await fleet.commit(probed('die "not ready\\n"'));
    await run('[rehearsal]\ntimeout_ms = 5000');
    const { out, err } = await fleet.idunn('up', 'echo');
    assert.match(out + err, /rehearsal-failed[^]*not ready/);
    assert.deepEqual(await containers(), serving);
  });

  await t.test('without the power it can still be taken down and removed', async () => {
    await grant();
    await said(0, 'down', 'echo');
    await said(0, 'remove', 'echo', '--confirm', 'echo');
    assert.equal(await podman('ps', '-aq'), '');
  });
});
