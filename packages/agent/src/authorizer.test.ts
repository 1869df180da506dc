import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { faultsOf, type HostQuestions, type Plan } from '@idunn/config';
import { linuxSystem } from '@idunn/host';
import { absent, ok, randomIds, refusal, refused, systemClock, systemTimers } from '@idunn/kernel';
import { CALLS } from '@idunn/machine/testing';
import { authorizedHost, createAuthorizer } from './authorizer.ts';
import { openHome } from './home.ts';

/** It names /usr/bin/node, the state /srv/ghostlight and the secret file below. Nothing of them is opened. */
const plan = JSON.parse(
  readFileSync(new URL('../../release/src/golden/plan-v1.json', import.meta.url), 'utf8'),
) as Plan;
const SECRET = '/etc/idunn/secrets/ghostlight-api-key';
const ALL = ['targets = ["ghostlight"]', `places = ["/srv/ghostlight", "${SECRET}"]`, 'powers = ["route"]'];
const NODE = ['[programs]', 'node = "/usr/bin/node"'];
const { target, launch, state, health } = plan;
const start = { method: 'workload.start', target, launch, state };

function machine(t: TestContext, ...lines: string[]) {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'idunn-grants-')));
  t.after(() => rmSync(top, { recursive: true }));
  const [file, directory] = [join(top, 'agent.toml'), join(top, 'ümlaut dir')];
  const write = (...granted: string[]): void =>
    writeFileSync(file, ['\ufeffschema = "idunn.agent/v1"', `directory = "${directory}"`, ...granted].join('\r\n'));
  write(...lines);
  const edges = { version: '0', system: linuxSystem({}), environment: {}, clock: systemClock() };
  const home = openHome(file, { ...edges, timers: systemTimers, ids: randomIds });
  assert.ok(home.ok);
  const checkReplaced = async (names: readonly string[]) =>
    names.includes('on.service')
      ? refused(refusal('replaced-still-starts', 'It is on.'))
      : ok({ missing: names.filter((name) => name === 'typo.service') });
  const context = {
    ...home.value,
    system: { checkReplaced },
    machine: 'raven',
    wasGranted: (one: string) => one === target,
  };
  const authorize = createAuthorizer(context);
  const codeOf = async (call: Parameters<typeof authorize>[0]) => (await authorize(call))?.code ?? null;
  return { top, directory, context, write, authorize, codeOf };
}

test('a refused plan names the lines that make the agent accept it, and they count at once', async (t) => {
  const { authorize, write } = machine(t, 'targets = ["other"]');
  const why = await authorize({ method: 'release.accepts', target, plan });
  assert.ok(why !== null);
  const { lines } = why.detail as { lines: string[] };
  assert.deepEqual(lines, ['targets = ["other", "ghostlight"]', ALL[2], ALL[1], ...NODE]);
  write(...lines);
  assert.equal(await authorize({ method: 'release.accepts', target, plan }), null);
});

test('each program of the machine must be named, wherever the plan has it', async (t) => {
  const { authorize } = machine(t, ...ALL, ...NODE);
  assert.ok(launch.program.kind === 'interpreter');
  const program = { ...launch.program, origin: 'host', path: '/opt/other' } as const;
  const schedule = { cron: '* * * * *', timeZone: 'UTC' };
  const launches: Partial<Plan['launch']>[] = [
    { program },
    { becomes: program },
    { companions: [{ name: 'w', program, args: [], settleMs: 1, rehearsed: false, onExit: 'restart-process' }] },
    { jobs: [{ id: 'j', program, args: [], schedule, overlap: 'skip', timeoutMs: 1 }] },
    { secrets: [{ name: 's', command: ['/opt/other'], environment: {}, secrets: [], timeoutMs: 1 }] },
  ];
  const probe = { kind: 'command', argv: [{ literal: '/opt/other' }] } as const;
  const probed = {
    ...health,
    kind: 'attended',
    probe,
    intervalMs: 1,
    timeoutMs: 1,
    successes: 1,
    failures: 1,
  } as const;
  const build = {
    kind: 'host-native',
    allowedPrograms: { node: '/opt/other' },
    environment: {},
    lockfile: null,
  } as const;
  for (const call of [
    ...launches.map((part) => ({ ...start, launch: { ...launch, ...part } })),
    { ...start, method: 'workload.mint', health: probed },
    { method: 'release.seal', target, plan: { ...plan, runners: { build } } },
  ]) {
    assert.match((await authorize(call))?.reason ?? '', /has not allowed \/opt\/other\.$/);
  }
});

test('the source of a database’s URL needs a grant in a lease call, and an old build in a rehearsal', async (t) => {
  const powers = 'powers = ["route", "migrations"]';
  const { authorize, codeOf } = machine(t, ...ALL.slice(0, 2), powers, ...NODE);
  assert.ok(state !== null && launch.program.kind === 'interpreter');
  const lockOut = (source: { file: string } | { storedFor: string }) => ({
    method: 'lease.lockOut',
    state: { ...state, postgres: { id: 'db', secret: { name: 'postgres', ...source }, variables: {} } },
  });
  assert.equal(await codeOf(lockOut({ file: '/opt/other' })), 'agent-not-granted');
  assert.equal(await codeOf(lockOut({ storedFor: target })), null);
  const program = { ...launch.program, origin: 'host', path: '/opt/other' } as const;
  const incumbent = { ...plan, launch: { ...launch, program } };
  const why = await authorize({ ...start, method: 'migration.rehearse', plan, incumbent });
  assert.match(why?.reason ?? '', /has not allowed \/opt\/other\.$/);
});

test('a manager needs its power, and a place for each mount, device and store', async (t) => {
  const { authorize, write } = machine(t, ...ALL, ...NODE);
  const reaches = { mounts: [{ source: '/srv/shown', destination: '/a', writable: false }], devices: ['/dev/kvm'] };
  const stores = [{ path: '../other', mount: '/data' }];
  const container = { driver: 'container', network: 'none', scratch: [], stores, ...reaches } as const;
  const systemd = { driver: 'systemd', namespace: null, dynamicUser: true, relaxed: [], ...reaches } as const;
  const lacks = async (manager: typeof container | typeof systemd) =>
    (await authorize({ ...start, launch: { ...launch, manager } }))?.reason.split('allowed ')[1];
  assert.equal(await lacks(container), 'the power containers, /srv/other, /srv/shown, /dev/kvm.');
  assert.equal(await lacks(systemd), 'the power systemd, /srv/shown, /dev/kvm.');
  write(ALL[0] ?? '', `places = ["/srv", "/dev/kvm", "${SECRET}"]`, 'powers = ["systemd"]', ...NODE);
  assert.deepEqual([await lacks(container), await lacks(systemd)], ['the power containers.', undefined]);
});

test('a state lies in the directory or a place, never in the agent’s own files, also by a link', async (t) => {
  const { top, directory, codeOf } = machine(t);
  assert.ok(state !== null);
  const at = (root: string, stores = state.stores) =>
    codeOf({ method: 'lease.swap', state: { ...state, root, stores } });
  mkdirSync(directory);
  symlinkSync(top, join(directory, 'out'));
  assert.equal(await at(join(directory, 'data/world')), null);
  for (const root of [directory, join(directory, 'agent/keys'), join(directory, 'out/world'), `${directory}2`]) {
    assert.equal(await at(root), 'agent-not-granted', root);
  }
  assert.equal(await at(join(directory, 'data'), [{ id: 'a', kind: 'files', path: '../agent' }]), 'agent-not-granted');
});

test('a route needs its powers and its certificate files, and a proxy needs its own', async (t) => {
  const { authorize, codeOf, write } = machine(t, 'targets = ["ghostlight"]');
  const stage = (more: object) => ({
    method: 'route.stage',
    target,
    route: { ...(plan.route ?? assert.fail()), ...more },
  });
  const tls = { acme: true, certificates: [{ certificate: '/srv/a.pem', key: '/srv/a.key' }] };
  const all = /the power route, the power acme, the power firewall, \/srv\/a\.pem, \/srv\/a\.key\.$/;
  assert.match((await authorize(stage({ tls, firewall: true })))?.reason ?? '', all);
  assert.equal(await codeOf({ method: 'route.remove' }), null);
  write(...ALL);
  assert.equal(await codeOf(stage({})), null);
  assert.equal(await codeOf(stage({ proxy: { driver: 'haproxy' } })), 'agent-not-granted');
  assert.equal(await codeOf(stage({ inRegion: true })), 'agent-not-granted');
  assert.equal(await codeOf({ method: 'certificates.order' }), 'agent-not-granted');
});

test('a target that was taken out can be stopped and not started; one that was never granted, neither', async (t) => {
  const { write, codeOf } = machine(t, ...ALL, ...NODE);
  assert.equal(await codeOf(start), null);
  write(...ALL.slice(1), ...NODE);
  assert.equal(await codeOf(start), 'agent-not-granted');
  assert.equal(await codeOf({ method: 'workload.stop', target }), null);
  assert.equal(await codeOf({ method: 'workload.stop', target: 'stranger' }), 'agent-not-granted');
});

test('a fault in the file refuses new plans with its line, and no restart', async (t) => {
  const { write, authorize } = machine(t, ...ALL, ...NODE);
  write('tragets = []');
  const why = await authorize({ method: 'release.accepts', target, plan });
  assert.ok(why !== null);
  assert.deepEqual(
    faultsOf(why).map(({ code, line }) => [code, line]),
    [['unknown-field', 3]],
  );
  assert.equal(await authorize(start), null);
});

test('a field of the top level is not taken for a program', async (t) => {
  const { write, authorize } = machine(t);
  for (const line of ['directory = "/srv/idunn"', 'places = ["/srv/idunn"]']) {
    write(...ALL, ...NODE, line);
    assert.match((await authorize({ method: 'release.accepts', target, plan }))?.reason ?? '', /above the first/);
  }
});

test('what is replaced is looked at before every start', async (t) => {
  const { write, codeOf } = machine(t, ...ALL, 'replaces = ["off.service"]', ...NODE);
  assert.equal(await codeOf(start), null);
  write(...ALL, 'replaces = ["on.service"]', ...NODE);
  assert.equal(await codeOf(start), 'replaced-still-starts');
});

test('I9: a missing name under replaces refuses only the first deployment', async (t) => {
  const { context, authorize, codeOf } = machine(t, ...ALL, 'replaces = ["off.service", "typo.service"]', ...NODE);
  assert.match((await authorize({ method: 'release.accepts', target, plan }))?.reason ?? '', /replaces typo.service,/);
  assert.equal(await codeOf(start), null);
  mkdirSync(join(context.directories.logs, target), { recursive: true });
  assert.equal(await codeOf({ method: 'release.accepts', target, plan }), null);
});

test('a look reaches no path that is not granted, and makes no signer then', async (t) => {
  const { context, directory } = machine(t, 'targets = ["ghostlight"]');
  const [looked, admitted]: [HostQuestions[], string[]] = [[], []];
  const nothing = {
    interpreters: {},
    programs: {},
    secrets: {},
    directories: {},
    mounts: {},
    users: {},
    signer: absent,
  };
  const look = async (asked: HostQuestions) => {
    looked.push(asked);
    return nothing;
  };
  const host = authorizedHost(context, { look }, async (one) => admitted.push(one));
  const none = { target, interpreters: [], programs: [], secrets: [], directories: [], mounts: [], users: [] };
  const elsewhere = ['/srv/elsewhere'];
  for (const asked of [
    { target: 'stranger' },
    ...['interpreters', 'programs', 'secrets', 'mounts', 'devices'].map((field) => ({ [field]: elsewhere })),
    { disk: '/srv/elsewhere', sandbox: true },
  ]) {
    assert.equal((await host.look({ ...none, ...asked })).ungranted?.code, 'agent-not-granted');
  }
  assert.deepEqual([looked.length, admitted.length], [0, 0]);
  await host.look({ ...none, directories: [...elsewhere, join(directory, 'data')], disk: '/srv/elsewhere' });
  assert.deepEqual(
    looked.map(({ directories, disk }) => [directories, disk]),
    [[[join(directory, 'data')], join(directory, 'releases')]],
  );
  assert.deepEqual(admitted, [target]);
});

test('a backup path needs a place, unless it lies in the agent’s own directory for that target', async (t) => {
  const { top, directory, write, codeOf } = machine(t, ...ALL);
  const own = join(directory, 'agent/backups', target);
  const check = (file: string) => codeOf({ method: 'backups.check', target, state, backups: [file] });
  assert.equal(await check(join(own, 'one.tar.gz')), 'agent-not-granted');
  write(...ALL.slice(0, 2), 'powers = ["backups"]');
  mkdirSync(own, { recursive: true });
  symlinkSync(top, join(own, 'link'));
  for (const file of [join(own, 'one.tar.gz'), join(directory, 'data/one.tar.gz')])
    assert.equal(await check(file), null);
  for (const file of [`${own}/../other/one.tar.gz`, `${own}/../../keys/key`, `${own}/link/one.tar.gz`, 'one.tar.gz']) {
    assert.equal(await check(file), 'agent-not-granted', file);
  }
});

test('a withdrawn target is not restored, and a migration can still be ended without its power', async (t) => {
  const { codeOf } = machine(t, ALL[1] ?? '', 'powers = ["restore"]');
  assert.equal(await codeOf({ method: 'restore.replace', target, state }), 'agent-not-granted');
  assert.equal(await codeOf({ method: 'migration.revoke', target, state }), null);
});

test('a migration needs its powers and its interpreter only if the binding permits it', async (t) => {
  const { authorize } = machine(t, ...ALL, ...NODE);
  const run = { program: { ...launch.program, origin: 'host', path: '/opt/other' }, args: [] };
  const linesFor = async (kind: string) => {
    const migrating = { ...plan, transition: { kind, migrations: [{ run }] } } as unknown as Plan;
    return (await authorize({ method: 'release.accepts', target, plan: migrating }))?.detail;
  };
  assert.equal(await linesFor('none'), undefined);
  const lines = ['powers = ["route", "migrations", "backups", "restore"]', '[programs]', 'other = "/opt/other"'];
  assert.deepEqual(await linesFor('migrate'), { lines });
});

test('a call that runs a migration needs its interpreter, whatever the binding permits', async (t) => {
  const { authorize } = machine(t, ...ALL.slice(0, 2), 'powers = ["route", "migrations"]', ...NODE);
  const run = { program: { ...launch.program, origin: 'host', path: '/opt/other' }, args: [] };
  const listing = { ...plan, transition: { kind: 'none', migrations: [{ run }] } } as unknown as Plan;
  const why = await authorize({ method: 'migration.run', target, plan: listing, launch, state });
  assert.deepEqual(why?.detail, { lines: ['[programs]', 'other = "/opt/other"'] });
});

test('the power tools covers the installed programs, and gives no state a place among them', async (t) => {
  const { directory, authorize, codeOf, write } = machine(t, ...ALL);
  const tool = join(directory, 'releases/tools/node-24');
  const running = (path: string) => ({ ...start, launch: { ...launch, program: { ...launch.program, path } } });
  assert.deepEqual((await authorize(running(`${tool}/node`)))?.detail, { lines: ['powers = ["route", "tools"]'] });
  write(...ALL.slice(0, 2), 'powers = ["tools"]');
  assert.equal(await codeOf(running(`${tool}/node`)), null);
  assert.equal(await codeOf(running(`${tool}/../../node`)), 'agent-not-granted');
  assert.equal(await codeOf({ method: 'setup.createRoot', target, paths: [tool] }), 'agent-not-granted');
});

test('a rehearsal copies only from a granted place', async (t) => {
  const { codeOf } = machine(t, ...ALL, ...NODE);
  const rehearse = { ...start, method: 'workload.rehearse' };
  assert.equal(await codeOf({ ...rehearse, paths: ['/srv/ghostlight/copy'] }), null);
  assert.equal(await codeOf({ ...rehearse, paths: ['/srv/other'] }), 'agent-not-granted');
});

/** Every call of the connection, by the power that it needs whatever its arguments are. */
const CALLS_BY_POWER = {
  route: `route.stage,quiesce,hold,publish,observe,share routeSettings.apply traffic.accessLog,logins,tryProxy
    migration.inspect migration.replay servers.redisWrites forwarding.accept,reach,hold,pass,isOutgoing`,
  tools: 'tools.provide',
  firewall: 'traffic.tryFirewall',
  acme: 'certificates.order,noteFailure,receive,reload,addresses',
  static: 'site.install,check,flip,serve',
  backups: 'backups.take,check,tryOut,list,remove servers.placeSnapshot',
  offsite: 'certificates.send backups.read',
  migrations: 'migration.rehearse,backUp,run,isUnchanged,whyUnshared,discardUndo,moveIn',
  restore: 'backups.write,upload,browse,copyPath,secretsIn restore.verify,replace',
  secrets: 'secrets.give',
  contracts: 'contracts.check',
  keys: 'keys.create,newest,rotate',
  exec: 'exec.start looks.start,connect transfers.scrubbed',
  compose: `projects.tryEngine,proposeRoot,createRoot,forgetDraft,outline,survey,abandoned
    containers.newerImages,stopRestarted,probe,database,ownData,tidyKept,saveEdits`,
  uploads: 'transfers.prepare,upload',
  export: 'transfers.download,image',
};
/** These calls need `compose` too. */
const PROJECT_CALLS_BY_POWER = {
  backups: 'changes.images,snapshot',
  offsite: 'changes.cut,read',
  restore: 'changes.received,write,apply',
};
const WATCH_OR_END = `route.read,open,openOlderThan,switchReport,tally,release,shun,drain,remove
  certificates.names,read,remove site.link,served,isRouted,withdraw,prune keys.retire backups.discard migration.revoke
  traffic.checks,portAccess,hidingPorts containers.status,usage,writes forwarding.end changes.end`;
/** Every deployment needs these ports. The grant of the target covers them, and the plan decides the powers. */
const BASIC = /^(?:release|host|workload|channel|lease|jobs|upkeep|setup|agent)\./;

const callsIn = (text: string): readonly string[] =>
  text.split(/\s+/).flatMap((group) => {
    const [port, ...names] = group.split(/[.,]/);
    return names.map((name) => `${port}.${name}`);
  });

test('each call needs exactly its power, unless it is basic or only watches or ends something', async (t) => {
  const { write, codeOf } = machine(t);
  const methods = [...CALLS.keys()];
  const free = [...methods.filter((one) => BASIC.test(one)), ...callsIn(WATCH_OR_END)];
  const listed = [...Object.values(CALLS_BY_POWER), ...Object.values(PROJECT_CALLS_BY_POWER)].flatMap(callsIn);
  assert.deepEqual(new Set([...free, ...listed]), new Set(methods));
  const allowedWith = async (...powers: string[]): Promise<ReadonlySet<string>> => {
    write('targets = ["ghostlight"]', `powers = ${JSON.stringify(powers)}`);
    const codes = await Promise.all(methods.map((method) => codeOf({ method, target })));
    return new Set(methods.filter((_, at) => codes[at] === null));
  };
  assert.deepEqual(await allowedWith(), new Set(free));
  for (const [power, calls] of Object.entries(CALLS_BY_POWER)) {
    assert.deepEqual(await allowedWith(power), new Set([...free, ...callsIn(calls)]), power);
  }
  for (const [power, calls] of Object.entries(PROJECT_CALLS_BY_POWER)) {
    const alone = [...(await allowedWith('compose')), ...(await allowedWith(power))];
    assert.deepEqual(await allowedWith('compose', power), new Set([...alone, ...callsIn(calls)]), power);
  }
});

test('without its power a rollout’s share can be ended, and not set', async (t) => {
  const { codeOf } = machine(t);
  const share = (order: object | null) =>
    codeOf({ method: 'route.share', ...CALLS.get('route.share')?.about('web', order) });
  assert.deepEqual([await share({ percent: 5 }), await share(null)], ['agent-not-granted', null]);
});

test('another Compose project is read or taken over only with a grant that names it', async (t) => {
  const granted = [
    ...ALL.slice(0, 2),
    'powers = ["route", "compose", "uploads", "migrations", "backups", "restore"]',
    ...NODE,
  ];
  const { write, codeOf } = machine(t, ...granted, '[grants]', 'ghostlight = ["take-over:other"]');
  const manager = { driver: 'compose', grants: ['root'], services: [], ports: [], takeOver: 'old' };
  const moving = { ...plan, launch: { ...launch, manager } };
  const call = (method: string, request: object) => codeOf({ method, ...CALLS.get(method)?.about(request) });
  const codes = () =>
    Promise.all([
      call('projects.survey', { target, secrets: [], takeOver: 'old' }),
      call('migration.rehearse', { plan: moving }),
      call('migration.moveIn', { plan: moving, step: 'copy' }),
      call('migration.moveIn', { plan: moving, step: 'return' }),
    ]);
  assert.deepEqual(await codes(), ['agent-not-granted', 'agent-not-granted', 'agent-not-granted', null]);
  write(...granted, '[grants]', 'ghostlight = ["take-over:old"]');
  assert.deepEqual(await codes(), [null, null, null, null]);
});

test('a job of a binding needs the power exec, and its end needs none', async (t) => {
  const { write, codeOf } = machine(t, 'targets = ["ghostlight"]');
  const codeFor = (method: string, ...args: unknown[]) => codeOf({ method, ...CALLS.get(method)?.about(...args) });
  const accepts = () => codeFor('jobs.acceptsBound', target);
  assert.deepEqual([await accepts(), await codeFor('jobs.stop', { activation: 'a' })], ['agent-not-granted', null]);
  write('targets = ["ghostlight"]', 'powers = ["compose", "exec"]');
  assert.equal(await accepts(), null);
  const start = { target, activation: { activation: 'a' }, bound: { processType: 'web', attempt: 'run-1.1' } };
  assert.equal(CALLS.get('jobs.start')?.about(start).runsCommand, true);
});
