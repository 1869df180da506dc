import assert from 'node:assert/strict';
import { appendFile, mkdir, open, readFile, writeFile } from 'node:fs/promises';
import type { TestContext } from 'node:test';
import { placesOfDrivers } from '@idunn/config';
import { begin } from './begin.ts';
import { tryCommandCellsOn } from './command-cells.ts';
import { NO_MINIO, startMinio } from './minio.ts';
import type { Server } from './server.ts';
import { until } from './until.ts';

export const SOURCE = '/opt/src/shop';
const COMMIT = 'git add . && git -c user.name=Ada -c user.email=ada@example.org commit -q --allow-empty -m Deploy';
const PIPE = '/opt/shop-mail';
const SECRET = 'only-for-the-program';

/**
 * Each role adds its name to a file in the state. A migration also says how it is confined.
 * The probe passes only if it has exactly the rights that the idle service wrote down.
 */
export const APP = `#!/usr/bin/perl
$| = 1;
my ($role, $inode) = @ARGV;
sub text { open(my $file, "<", shift) or return ""; local $/; <$file> }
if ($role eq "idle" || $role eq "probe") {
  my $status = join "", text("/proc/self/status") =~ /^((?:[UG]id|Groups|Cap\\w+|NoNewPrivs|Seccomp):.*\\n)/mg;
  my $rights = join " ", $status, text("/proc/self/cgroup"), $ENV{TOKEN},
    map { readlink "/proc/self/ns/$_" } qw(mnt net pid);
  if ($role eq "idle") { open(my $file, ">", "$ENV{SCRATCH}/rights") or die "$!\\n"; syswrite($file, $rights); sleep }
  sleep if -e "$ENV{SCRATCH}/hang";
  die "unwell with $ENV{TOKEN}\\n" if -e "$ENV{SCRATCH}/unwell";
  exit($< != 0 && $rights eq text("$ENV{SCRATCH}/rights") ? 0 : 1);
}
# 2049 is O_WRONLY | O_NONBLOCK, which fails if the pipe has no reader.
if (sysopen(my $pipe, "${PIPE}", 2049)) { syswrite($pipe, "$role ") }
mkdir $ENV{DATA};
# So many uploads that a rehearsal lays an overlay over them.
die "no uploads\\n" if $role eq "fails" && !-e "$ENV{DATA}/upload-150";
if ($role eq "web") { open(my $upload, ">>", "$ENV{DATA}/upload-$_") for 1..150 }
open(my $roles, ">>", "$ENV{DATA}/roles") or die "no state: $!\\n";
syswrite($roles, "$role ");
print "$role has a token of ", length($ENV{TOKEN}), "\\n";
if ($role eq "migrate") {
  socket(my $socket, 2, 1, 0);
  print "route ", connect($socket, pack("Sna4x8", 2, 8080, "\\x7f\\0\\0\\1")) ? "reached" : "unreachable", "\\n";
  print "fleet ", -e "/etc/idunn/fleet.toml" ? "seen" : "hidden", "\\n";
  print "socket ", -e "/run/dbus/system_bus_socket" ? "seen" : "hidden", "\\n";
  print "uid $<\\n", text("/proc/self/status") =~ /^(Seccomp:.*\\n)/m, text("/proc/self/cgroup") =~ /^(0::.*\\n)/m;
}
my $isRealState = (stat "$ENV{DATA}")[1] == $inode;
exit 3 if $role eq "broken" || ($role eq "fails" && $isRealState);
sleep if $role eq "worker" || ($role eq "hangs" && $isRealState);
exit unless $role eq "web";
$SIG{TERM} = sub { exit };
socket(my $server, 2, 1, 0); setsockopt($server, 1, 2, 1);
bind($server, pack("Sna4x8", 2, $ENV{PORT}, "\\x7f\\0\\0\\1")) or die "$!\\n"; listen($server, 64);
while (accept(my $client, $server)) {
  while (<$client>) { last if /^\\r?$/ }
  print $client "HTTP/1.0 200 OK\\r\\n\\r\\n", text("$ENV{DATA}/roles");
  close($client);
}
`;

/** What differs between the process managers. */
export interface ManagedPlace {
  /** Lines of fleet.toml, of `[workload]` in the binding, and of the recipe up to the service's arguments. */
  readonly fleet: string;
  readonly workload: string;
  readonly service: string;
  /** The recipe's lines that run APP with these arguments. */
  readonly task: (...args: readonly string[]) => string;
  /** The start of a probe's argv that runs APP, and a scratch path that the service has. */
  readonly probe: { readonly argv: readonly string[]; readonly scratch: string };
  /** A path in the artifact by which every program reaches the store, in place of a slot. */
  readonly mount?: string;
  /** What a migration prints about its confinement. */
  readonly confinement: RegExp;
  /** The names of the units, containers or jobs that the manager holds. */
  readonly held: () => Promise<readonly string[]>;
}

export const PACKAGED = {
  service: `[[artifact]]\nid = "app"\nkind = "directory"\npath = "."
[service]\nartifact = "app"\ninterpreter = "perl"\npath = "app.pl"\nscratch = ["tmp"]`,
  probe: { argv: ['perl', 'app.pl'], scratch: 'tmp' },
  task: (...args: readonly string[]) => `interpreter = "perl"\npath = "app.pl"\nargs = ${JSON.stringify(args)}`,
};

const recipeOf = (
  { service, task, mount }: ManagedPlace,
  schema: number,
  more: string,
): string => `schema = "idunn.recipe/v1"
target = "shop"
${service}
args = ["web"]
required_environment = ["PORT", "DATA", "TOKEN"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[state]
schema = "shop/${schema}"
store = [{ id = "data", kind = "files", path = "data"${mount ? `, mount = "${mount}"` : ''} }]
[[process]]
id = "worker"
settle_ms = 200
${task('worker')}
[[job]]
id = "nightly"
schedule = "0 0 29 2 *"
${task('job')}
[[job]]
id = "broken"
schedule = "0 0 29 2 *"
${task('broken')}
${more}
`;

const bindingOf = (
  { workload, mount = '{state-path:data}' }: ManagedPlace,
  commit: string,
): string => `schema = "idunn.binding/v1"
target = "shop"
[source]
origin = "${SOURCE}"
ref = "refs/heads/main"
minimum_revision = "${commit}"
recipe = "recipe.toml"
[interpreter.perl]
path = "/usr/bin/perl"
[workload]
${workload}
[state]
root = "/srv/shop"
transition = "migrate"
[endpoint]
[route]
listen = { host = "127.0.0.1", port = 8080 }
[environment]
PORT = "{endpoint-port}"
DATA = "${mount}"
TOKEN = { secret = "token" }
`;

/** Runs every kind of task under one process manager. SOURCE exists, and the manager runs. */
export async function runManagedTasks(t: TestContext, server: Server, place: ManagedPlace): Promise<void> {
  const sh = (lines: string, input = '') => server.sh(lines, { directory: SOURCE, input });
  const commit = async (schema: number, more: string): Promise<void> => {
    await writeFile(server.path(`${SOURCE}/recipe.toml`), recipeOf(place, schema, more));
    await sh(COMMIT);
  };
  const releaseCommand = (...args: readonly string[]): string => `[release_command]\n${place.task(...args)}`;
  const whenWorking = () =>
    until(
      () => sh('curl -s http://127.0.0.1:8080/ || true'),
      (roles) => roles.endsWith('worker '),
    );
  const start = (...argv: readonly string[]) => {
    const [program, ...words] = server.words(argv);
    return begin(program, words);
  };
  const exec = (line: string, input = '', ...flags: readonly string[]) =>
    server.run(['idunn', 'exec', 'shop', ...flags, '--', 'sh', '-c', line], { input });
  const whenOnlyServiceIsLeft = () => until(place.held, ({ length }) => length === 2);
  const failsOnState = async (role: string) => releaseCommand(role, (await sh('stat -c %i /srv/shop/data')).trim());

  await writeFile(server.path(`${SOURCE}/app.pl`), APP);
  await mkdir(server.path('/srv/shop'));
  await sh('git init -q -b main; useradd --system keeper; idunn setup --yes');
  await appendFile(server.path('/etc/idunn/fleet.toml'), `\n${place.fleet}\n`);
  await commit(1, releaseCommand('release'));
  const binding = bindingOf(place, (await sh('git rev-parse HEAD')).trim());
  await writeFile(server.path('/etc/idunn/bindings/shop.toml'), binding);
  await sh(`mkfifo -m 666 ${PIPE}`);
  await using pipe = await open(server.path(PIPE), 'r+');
  await sh('idunn secret set shop token; idunn up shop', SECRET);
  assert.equal(await whenWorking(), 'release web worker ', 'no rehearsal wrote the real state');
  await pipe.write('.');
  const { buffer, bytesRead } = await pipe.read();
  const live = place.workload.includes('"container"') ? '.' : 'release web worker .';
  assert.equal(buffer.toString('utf8', 0, bytesRead), live, 'no rehearsal wrote to a named pipe');

  await t.test('a probe command has the rights, secrets and scratch paths of its service', async () => {
    const { argv, scratch } = place.probe;
    const recipe = `schema = "idunn.recipe/v1"\ntarget = "idle"\n${place.service}\nargs = ["idle"]
required_environment = ["SCRATCH", "TOKEN"]
[health]\nkind = "command"\nargv = ${JSON.stringify([...argv, 'probe'])}\ninterval_ms = 200\n`;
    const head = binding.split('[state]')[0]?.replace('"shop"', '"idle"').replace('recipe.toml', 'idle.toml');
    const own = `${head?.replace('keeper', 'games')}[environment]
SCRATCH = "${scratch}"\nTOKEN = { secret = "token" }\n`;
    await writeFile(server.path(`${SOURCE}/idle.toml`), recipe);
    await writeFile(server.path('/etc/idunn/bindings/idle.toml'), own);
    await sh(`${COMMIT}; idunn secret set idle token; idunn up idle; idunn verify idle`, SECRET);
    const whenStatus = (pattern: RegExp) =>
      until(
        () => sh('idunn status idle --verbose || true'),
        (text) => pattern.test(text),
      );
    const pid = (await sh(`pgrep -f '^/usr/bin/perl .* idle$'`)).trim();
    await sh(`touch /proc/${pid}/cwd/${scratch}/unwell`);
    assert.doesNotMatch(await whenStatus(/unwell with/), new RegExp(SECRET));
    await sh(`touch /proc/${pid}/cwd/${scratch}/hang`);
    await whenStatus(/did not end within 2000 ms/);
    await sh(`kill -KILL ${pid}`);
    await whenStatus(/ended with 0/);
    const probeServer = async () => (await server.run(['pgrep', '-f', 'probe-server'])).out.split('\n')[0];
    const killed = await probeServer();
    await sh(`kill -KILL ${killed}`);
    await until(probeServer, (found) => found !== '' && found !== killed);
    await whenStatus(/ended with 0/);
    await sh('idunn down idle');
    assert.equal((await server.run(['pgrep', '-f', 'probe-server| probe$'])).out, '');
  });

  await t.test('a companion and jobs have their logs and exit codes', async () => {
    await sh('idunn job run shop nightly; idunn verify shop');
    assert.notEqual((await server.run(['idunn', 'job', 'run', 'shop', 'broken'])).code, 0);
    assert.match(await sh('idunn history shop'), /broken.*\b3\b/);
    assert.match(await sh('idunn logs shop --process nightly'), /job has a token of 20/);
    assert.match(await sh('idunn logs shop --process worker'), /worker has a token of 20/);
  });

  await t.test('a chain of migrations runs confined, before the release command', async () => {
    const step = (from: number, role: string): string =>
      `[[migration]]\nfrom = ["shop/${from}"]\nto = "shop/${from + 1}"\n${place.task(role)}\n`;
    await commit(3, step(1, 'first') + step(2, 'migrate') + releaseCommand('release'));
    await sh('idunn up shop');
    assert.equal(await whenWorking(), 'release web worker job broken first migrate release web worker ');
    const log = await sh('idunn logs shop --process migration');
    assert.match(log, /token of 20\n.*route unreachable\n.*fleet hidden\n.*socket hidden\n.*uid [1-9]/);
    assert.match(log, place.confinement);
  });

  await t.test('a release command that fails changes nothing, on the copy or on the state', async () => {
    const before = await whenWorking();
    await commit(3, releaseCommand('broken'));
    await assert.rejects(sh('idunn up shop'), /exit code 3[^]*broken has a token/);
    assert.equal(await whenWorking(), before);
    await commit(3, await failsOnState('fails'));
    await assert.rejects(sh('idunn up shop'), /migration-failed/);
    assert.equal(await whenWorking(), `${before}web worker `);
  });

  await t.test('I1: the next daemon ends a migration that was cut off, and restores the backup', async () => {
    const before = await whenWorking();
    await commit(3, await failsOnState('hangs'));
    const up = start('idunn', 'up', 'shop');
    await until(
      () => readFile(server.path('/srv/shop/data/roles'), 'utf8'),
      (roles) => roles.endsWith('hangs '),
    );
    await sh('systemctl kill --kill-whom=main --signal=KILL idunn-main');
    await up.ended;
    assert.equal(await whenWorking(), `${before}web worker `);
    assert.equal((await server.run(['pgrep', '-f', ' hangs [0-9]'])).out, '');
  });

  await t.test('exec passes streams and the exit code, and writes only with the lease', async () => {
    const ran = await exec('read line; echo "$line $TOKEN"; echo aside >&2; exit 7', 'given\n');
    assert.deepEqual([ran.code, ran.out, ran.err], [7, `given ${SECRET}\n`, 'aside\n']);
    const quick = await exec('echo quick');
    assert.deepEqual([quick.code, quick.out], [0, 'quick\n']);
    assert.equal((await server.run(['idunn', 'exec', 'shop', '--', 'no-such-program'])).code, 127);
    const write = 'printf "exec worker " >> "$DATA/roles"';
    assert.match((await exec(write)).err, /Read-only file system/);
    assert.equal((await exec(write, '', '--with-lease')).code, 0);
    assert.match(await whenWorking(), /exec worker $/);
  });

  await t.test('a shell has a terminal, and Ctrl-C ends its command', async () => {
    const shell = start('script', '-qefc', 'stty rows 31 cols 97; idunn exec shop -- sh', '/dev/null');
    await shell.says(/\$ $/);
    shell.child.stdin.write(`stty size < /dev/tty; perl -e '$| = 1; print "sleeps", 1 + 1; sleep'\r`);
    await shell.says(/31 97\s+sleeps2/);
    shell.child.stdin.write('\u0003');
    await shell.says(/\^C[^$]*\$ $/);
    shell.child.stdin.write('exit $?\r');
    assert.equal((await shell.ended).code, 130);
  });

  await t.test('I1: a restart or the death of the daemon ends a command that may write', async () => {
    for (const [ends, code] of [
      ['idunn restart shop', 5],
      ['systemctl kill --kill-whom=main --signal=KILL idunn-main', 1],
    ] as const) {
      const lasts = '$| = 1; print "lasts"; sleep';
      const command = start('idunn', 'exec', 'shop', '--with-lease', '--', 'perl', '-e', lasts);
      await command.says(/lasts/);
      await sh(ends);
      assert.equal((await command.ended).code, code);
      await until(
        () => server.run(['pgrep', '-f', 'print "lasts"']),
        ({ out }) => out === '',
      );
      await whenWorking();
      await whenOnlyServiceIsLeft();
    }
  });

  await t.test('each command does what the table of combinations says', { skip: NO_MINIO }, async (inner) => {
    const minio = await startMinio(inner, { within: ['nsenter', `--net=${server.path('/proc/1/ns/net')}`] });
    await tryCommandCellsOn(server, minio, 'shop', placesOfDrivers(/driver = "(\w+)"/.exec(place.workload)?.[1]));
  });
}
