import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import type { MigrationGrant, MigrationPort } from '@idunn/authority';
import type { Plan, Probe, SealedRelease } from '@idunn/config';
import { digestBytes, ok, refusal, refused, systemTimers } from '@idunn/kernel';
import { asProgram, PECULIAR } from '@idunn/kernel/testing';
import { createBackupDriver, createSqliteLease, listBackups } from '@idunn/stores';
import { createSandboxFinder, type FindSandbox, findBubblewrap } from '@idunn/system';
import { createMigrationDriver } from '../../process/tasks/migration-driver.ts';
import { codeOf, GROUPS, must, RELEASE } from '../../process/testing/bench.ts';
import { attended, http, RehearsalBench } from '../start/testing/rehearsal-bench.ts';

const SQL = `import { DatabaseSync } from 'node:sqlite';
  const database = new DatabaseSync(process.argv[2]);\n`;
const ADDS = `${SQL}database.exec('INSERT INTO starts VALUES (2)');`;
const signal = new AbortController().signal;
const withSandbox = createSandboxFinder(() => findBubblewrap());
const without: FindSandbox = async () => refused(refusal('bubblewrap-missing', 'Bubblewrap is not installed.'));
const SANDBOX = { skip: GROUPS.skip || !(await withSandbox()).ok };

/** A fenced state with one row, and a release whose migration is `text`. */
async function fenced(t: TestContext, text: string, { sandbox = without, timeoutMs = 30_000 } = {}) {
  const bench = new RehearsalBench(t);
  const lease = createSqliteLease();
  t.after(() => lease.close());
  const state = { ...bench.state, lease: 'rows', schema: 'v2', accepts: ['v2'] } as const;
  must(await lease.prepare({ ...state, schema: 'v1' }));
  const claim = {
    schema: 'idunn.owner-claim/v1',
    fleet: 'bench',
    target: 'game',
    stateId: 'game',
    highestEpoch: 0,
  } as const;
  must(await lease.writeClaim(state, claim, null));
  // Closing takes a lock, so the garbage collector must not do it during a migration.
  using database = new DatabaseSync(join(state.root, 'app.db'));
  database.exec('CREATE TABLE starts (n); INSERT INTO starts VALUES (1)');
  writeFileSync(bench.file('up.mjs'), text);
  const launch = await bench.program('service', { secrets: [{ name: 'token', file: join(bench.root, 'token') }] });
  const { digest } = await bench.driver.context.digests.of(process.execPath);
  const program = { ...launch.program, digest, entry: { artifact: 'app', path: 'up.mjs' } };
  const run = { program, args: [{ slot: 'state-path:db' }] };
  const transition = { kind: 'migrate', migrations: [{ from: ['v1'], to: 'v2', run, reversible: true, timeoutMs }] };
  const planned = {
    fleet: 'bench',
    target: 'game',
    source: { commit: 'new' },
    launch,
    state,
    transition,
    rehearsal: null,
  };
  const plan = planned as unknown as Plan;
  const sealed = { target: 'game', artifacts: [{ id: 'app', files: [{ path: 'up.mjs', digest: digestBytes(text) }] }] };
  const directoryOf = async (): Promise<string> => bench.root;
  const backup = createBackupDriver({
    scratch: join(bench.root, 's'),
    lease,
    directoryOf,
    timers: systemTimers,
    log: assert.fail,
  });
  const daemon = (): MigrationPort =>
    createMigrationDriver({
      ...bench.driver.context,
      backup,
      lease,
      sandbox,
      directoryOf,
      directory: join(bench.root, 'migrations'),
      hidden: () => [],
      installed: async () => ok(sealed as unknown as SealedRelease),
      rehearse: (request, withdrawn) => bench.driver.rehearse(request, withdrawn),
      revisionOf: async () => 'old',
      onBackup: () => {},
    });
  const grant: MigrationGrant = {
    plan,
    release: RELEASE,
    from: 'v1',
    migrations: [0],
    epoch: 0,
    keepsSchema: false,
    id: `tx${bench.root.slice(-6)}-migration`,
    incarnation: `game@${RELEASE}`,
  };
  const port = daemon();
  const migrate = async (one = grant) => {
    must(await port.backUp(one, signal));
    return must(await port.run(one, signal));
  };
  return {
    bench,
    lease,
    state,
    grant,
    port,
    daemon,
    migrate,
    log: join(bench.root, 'l/game', `${grant.id}@migration.log`),
  };
}

test('I6: a grant runs once, after its backup, and the next daemon answers the same', GROUPS, async (t) => {
  const { bench, grant, port, daemon, log } = await fenced(t, ADDS);
  assert.equal(codeOf(await port.run(grant, signal)), 'migration-grant-void');
  const kept = must(await port.backUp(grant, signal));
  const end = must(await port.run(grant, signal));
  assert.equal(end.outcome, 'succeeded', end.detail);
  const next = daemon();
  assert.deepEqual([must(await next.backUp(grant, signal)), must(await next.run(grant, signal))], [kept, end]);
  assert.equal(bench.starts(), 2);
  const { backups } = await listBackups(bench.root, 'game');
  const listed = backups.map(({ file, manifest }) => [file, manifest.kind, manifest.stateSchema, manifest.revision]);
  assert.deepEqual(listed, [[kept.file, 'migration', 'v1', 'old']]);
  assert.match(readFileSync(log, 'utf8'), /not confined/);
});

test('the backup of a grant that keeps the schema is one of a deployment', GROUPS, async (t) => {
  const { bench, grant, port } = await fenced(t, ADDS);
  must(await port.backUp({ ...grant, keepsSchema: true }, signal));
  assert.equal((await listBackups(bench.root, 'game')).backups[0]?.manifest.kind, 'deployment');
});

test('a rehearsal takes a state whose new row says the schema of an earlier candidate', GROUPS, async (t) => {
  const { grant, port } = await fenced(t, ADDS);
  assert.equal((await port.rehearse({ ...grant, from: 'v2' }, signal)).ok, true);
});

test('I1, I2: nothing runs under another epoch, of a changed file, or once revoked', GROUPS, async (t) => {
  const { bench, grant, port } = await fenced(t, ADDS);
  must(await port.backUp(grant, signal));
  assert.equal(codeOf(await port.run({ ...grant, epoch: 1 }, signal)), 'migration-grant-void');
  writeFileSync(bench.file('up.mjs'), `${ADDS}//`);
  assert.equal(codeOf(await port.run(grant, signal)), 'migration-not-sealed');
  writeFileSync(bench.file('up.mjs'), ADDS);
  assert.equal((await port.revoke(grant)).kind, 'absent');
  assert.equal(codeOf(await port.run(grant, signal)), 'migration-grant-void');
  assert.equal(bench.starts(), 1);
});

test('F30: a failure tells its last lines without secrets, and leaves no process', GROUPS, async (t) => {
  const text = `import { spawn } from 'node:child_process'; import { readFileSync } from 'node:fs';
    spawn('/bin/sleep', ['1000'], { stdio: 'ignore', detached: true }).unref();
    console.log('token=' + readFileSync(process.env.IDUNN_ACTIVATION_DIRECTORY + '/secrets/token')); process.exit(3);`;
  const { bench, migrate, log } = await fenced(t, text);
  const { outcome, detail } = await migrate();
  assert.equal(outcome, 'failed');
  assert.match(detail, /the migration to v2 ended with exit code 3.*token=/s);
  assert.doesNotMatch(detail + readFileSync(log, 'utf8'), /hunter2/);
  assert.deepEqual(await bench.leftovers(), [log, `${log}.times`]);
});

test('a migration that takes too long is killed', GROUPS, async (t) => {
  const { migrate } = await fenced(t, 'setInterval(() => {}, 1e6);', { timeoutMs: 1 });
  assert.match((await migrate()).detail, /killed after 1 ms/);
});

test('I1: a migration that drops the lease row has failed, whatever it exits with', GROUPS, async (t) => {
  const { migrate } = await fenced(t, `${SQL}database.exec('DROP TABLE idunn_lease');`);
  const { outcome, detail } = await migrate();
  assert.deepEqual([outcome, /has no lease row/.test(detail)], ['failed', true]);
});

const BREAKS = `CREATE TABLE a (b CHECK (b > 0)); PRAGMA ignore_check_constraints = ON; INSERT INTO a VALUES (0)`;

test('a migration fails if its rows break the schema, and only warns if they did so before', GROUPS, async (t) => {
  const { port, grant, migrate } = await fenced(t, `${SQL}database.exec('${BREAKS}');`);
  assert.match(JSON.stringify(await port.rehearse(grant, signal)), /rehearsal-failed.*CHECK constraint failed/);
  assert.match((await migrate()).detail, /rows of app.db break its schema: CHECK constraint failed in a/);
  const earlier = await fenced(t, ADDS);
  asProgram(join(earlier.state.root, 'app.db'), BREAKS);
  const { outcome, warnings } = await earlier.migrate();
  assert.deepEqual([outcome, warnings?.length], ['succeeded', 1]);
});

test('a migration that uses the program’s own function succeeds with a warning', GROUPS, async (t) => {
  const own = `database.function('lower', { deterministic: true }, (text) => text.toLowerCase());`;
  const text = `${SQL}${own} database.exec(${JSON.stringify(PECULIAR['an index on its own lower()'])});`;
  const { migrate, daemon, grant } = await fenced(t, text);
  const end = await migrate();
  assert.match(`${end.outcome} ${end.warnings?.join()}`, /^succeeded app.db .*by_name/);
  assert.deepEqual(must(await daemon().run(grant, signal)), end);
});

test('in the sandbox it writes its state, and neither its release nor to the network', SANDBOX, async (t) => {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await new Promise((resolve) => server.once('listening', resolve));
  const text = `${ADDS} import { writeFileSync } from 'node:fs'; import { connect } from 'node:net';
    try { writeFileSync('beside', ''); } catch ({ code }) { console.log(code); }
    connect(${(server.address() as AddressInfo).port}, '127.0.0.1').on('error', ({ code }) => console.log(code));`;
  const { bench, migrate, log } = await fenced(t, text, { sandbox: withSandbox });
  assert.deepEqual([(await migrate()).outcome, bench.starts()], ['succeeded', 2]);
  assert.match(readFileSync(log, 'utf8'), /EROFS\nECONNREFUSED/);
});

test('a rehearsal refuses a missing state root, and does not create it', SANDBOX, async (t) => {
  const { bench, port, grant, state } = await fenced(t, ADDS, { sandbox: withSandbox });
  const root = join(bench.root, 'missing');
  const plan = { ...grant.plan, state: { ...state, root } };
  assert.equal(codeOf(await port.rehearse({ ...grant, plan }, signal)), 'state-root-missing');
  assert.equal(existsSync(root), false);
});

test('a rehearsal reaches no server by its Unix socket, wherever that lies', SANDBOX, async (t) => {
  // The sandbox covers the temporary directories as a whole.
  const directory = mkdtempSync(join(homedir(), '.idunn socket-'));
  const path = join(directory, 'server');
  const server = createServer((socket) => socket.end()).listen(path);
  t.after(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  await once(server, 'listening');
  const text = `import { connect } from 'node:net'; connect(${JSON.stringify(path)});`;
  const { port, grant } = await fenced(t, text, { sandbox: withSandbox });
  assert.match(JSON.stringify(await port.rehearse(grant, signal)), /migration-rehearsal-failed.*connect E[A-Z]+ /);
});

for (const [name, sandbox, needs] of [
  ['with', withSandbox, SANDBOX],
  ['without', without, GROUPS],
] as const) {
  test(`I7: a gated program is rehearsed on the migrated copy, ${name} a sandbox`, needs, async (t) => {
    const { bench, grant, port } = await fenced(t, ADDS, { sandbox });
    // The state's row, the migration's, and that of its own start.
    const gated = { health: http('/', 'starts 3'), rehearsal: { timeoutMs: 20_000, copyLimitBytes: 1e9 } };
    const { expectedGapMs } = must(await port.rehearse({ ...grant, plan: { ...grant.plan, ...gated } }, signal));
    assert.ok(expectedGapMs > 0);
    assert.deepEqual([bench.starts(), readdirSync(join(bench.root, 's')), await bench.leftovers()], [1, [], []]);
  });
}

test('F20: a fresh root keeps the old stores, the state id and the claim', GROUPS, async (t) => {
  const { lease, state, grant, migrate } = await fenced(t, ADDS);
  const claim = await lease.readClaim(state);
  const aside = join(state.root, `.idunn-replaced-${grant.id}`);
  const { outcome, detail } = await migrate({ ...grant, migrations: [] });
  assert.deepEqual([outcome, detail], ['succeeded', `the old stores are in ${aside}`]);
  const has = (root: string) =>
    new DatabaseSync(join(root, 'app.db')).prepare("SELECT 1 FROM sqlite_schema WHERE name = 'starts'").all().length;
  assert.deepEqual([has(aside), has(state.root), existsSync(join(state.root, '.idunn-incoming'))], [1, 0, false]);
  assert.deepEqual([await lease.readClaim(state), must(await lease.prepare(state))['db']?.stateId], [claim, 'game']);
});

test('I6: the next daemon finishes a fresh root that had begun to move, and no other', GROUPS, async (t) => {
  for (const hasBegun of [false, true]) {
    const { bench, lease, state, grant: migrating, port, daemon } = await fenced(t, ADDS);
    const grant = { ...migrating, migrations: [] };
    const dies = Promise.withResolvers<void>();
    t.mock.method(lease, 'exchange', () => {
      if (hasBegun) renameSync(join(state.root, '.idunn-incoming'), join(state.root, '.idunn-restoring'));
      dies.resolve();
      return new Promise(() => {});
    });
    must(await port.backUp(grant, signal));
    void port.run(grant, signal);
    await dies.promise;
    const end = await daemon().revoke(grant);
    assert.equal(end.kind === 'seen' && end.value.outcome, hasBegun ? 'succeeded' : 'interrupted');
    assert.equal(existsSync(join(state.root, `.idunn-replaced-${grant.id}`, 'app.db')), hasBegun);
    assert.deepEqual(
      [(await lease.read(state)).kind, existsSync(join(state.root, '.idunn-incoming'))],
      ['seen', false],
    );
    if (!hasBegun) assert.equal(bench.starts(), 1);
  }
});

for (const [name, change] of [
  ['under an overlay', "rmSync('old/1'); rmSync('old/2'); assert.equal(statfsSync('.').type, 0x794c7630)"],
  ['on a copy, if it renames a directory', "renameSync('old', 'new')"],
] as const) {
  const skip = SANDBOX.skip || process.getuid?.() !== 0;
  test(`I7: a migration of many uploads is rehearsed ${name}, and the start sees its result`, { skip }, async (t) => {
    const text = `import assert from 'node:assert'; import { renameSync, rmSync, statfsSync } from 'node:fs';
      ${ADDS} process.chdir(process.argv[2].replace('app.db', 'uploads')); ${change}`;
    const { bench, grant, port } = await fenced(t, text, { sandbox: withSandbox });
    const old = join(bench.state.root, 'uploads/old');
    mkdirSync(old, { recursive: true });
    for (let n = 0; n < 150; n++) writeFileSync(join(old, `${n}`), '');
    const state = {
      ...grant.plan.state,
      stores: [...bench.state.stores, { id: 'uploads', kind: 'files', path: 'uploads' }],
    };
    const words = ['/bin/sh', '-c', `cd ${old}/.. && test -e */3 && test ! -e old/1`];
    const health = attended({ kind: 'command', argv: words.map((literal) => ({ literal })) } as unknown as Probe);
    const plan = { ...grant.plan, state, health, rehearsal: { timeoutMs: 20_000, copyLimitBytes: 1e9 } } as Plan;
    must(await port.rehearse({ ...grant, plan }, signal));
    assert.deepEqual([bench.starts(), readdirSync(old).length, readdirSync(join(bench.root, 's'))], [1, 150, []]);
  });
}
