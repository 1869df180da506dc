import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ALL_ON_AGENT, engineNameOf } from './lib/compose-agent.ts';
import { docker, enterComposeHost, rebootHost, restartEngine } from './lib/compose-host.ts';
import { addProject, composeFleet, type Project } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const WEB = 'image: busybox, init: true, command: [httpd, -f, -h, /etc], ports: ["127.0.0.1:8080:80"]';
const IDLE = 'image: busybox, init: true, command: [sleep, 1d]';

async function live(t: TestContext, compose: string): Promise<Project> {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', { 'compose.yaml': compose });
  await project.firstUp();
  return project;
}

/** The running containers whose services' names begin so, in the order of their names. */
async function running({ fleet, name }: Project, service = ''): Promise<string[]> {
  const filter = `--filter=name=^idunn_${engineNameOf(fleet)}_${name}_${service}`;
  const lines = (await docker('ps', filter, '--format={{.Names}} {{.ID}}')).split('\n').filter(Boolean);
  return lines.toSorted().map((line) => line.split(' ')[1] ?? '');
}

const inEach = (ids: readonly string[], script: string): Promise<string[]> =>
  Promise.all(ids.map((id) => docker('exec', id, 'sh', '-c', script)));

test('the same containers start again, with their files and host names', { skip }, async (t) => {
  const compose = `services:
  web: { ${WEB}, deploy: { replicas: 2 } }
  worker: { ${IDLE} }
  sidecar: { ${IDLE}, network_mode: "service:worker" }
`;
  const project = await live(t, compose);
  const whenAllRun = (): Promise<string[]> =>
    until(
      () => running(project).catch(() => []),
      (ids) => ids.length === 4,
      { againMs: 250, limitMs: 90_000 },
    );
  const ids = await whenAllRun();
  const marks = await inEach(ids, 'echo $RANDOM $(hostname) | tee /own');
  async function assertSameAfter(event: () => Promise<unknown>): Promise<void> {
    await event();
    assert.deepEqual(await whenAllRun(), ids);
    assert.deepEqual(await inEach(ids, 'echo $(cut -d" " -f1 /own) $(hostname)'), marks);
    const url = await project.url();
    await until(
      () => fetch(`${url}/hostname`).catch(() => null),
      (answer) => answer?.ok === true,
      { againMs: 250 },
    );
    await inEach(await running(project, 'sidecar'), 'wget -qO- http://web/hostname');
  }

  await t.test('a crash', () => assertSameAfter(async () => docker('kill', ...(await running(project, 'web')))));
  await t.test('idunn restart', () => assertSameAfter(() => project.must('restart', 'shop')));
  await t.test('a restart of Docker', () => assertSameAfter(restartEngine));
  await t.test('a restore', () =>
    assertSameAfter(async () => {
      await project.must('backup', 'shop');
      await project.must('restore', 'shop', '--latest');
    }),
  );
  await t.test('a reboot', { skip: ALL_ON_AGENT }, () =>
    assertSameAfter(async () => {
      await rebootHost([project.fleet.runtime]);
      await project.fleet.daemon();
    }),
  );
  await t.test('down and up, if a container holds data', () =>
    assertSameAfter(async () => {
      await inEach(await running(project, 'worker'), 'mkdir /uploads; echo picture > /uploads/one');
      await project.must('down', 'shop');
      assert.deepEqual(await running(project), []);
      assert.match(await project.idunn('status', 'shop').then(({ out }) => out), /worker +not running/);
      await project.must('up', 'shop');
    }),
  );
  await t.test('containers whose network was pruned are replaced', async () => {
    await project.must('down', 'shop');
    await docker('network', 'prune', '--force');
    await project.must('up', 'shop');
    assert.ok((await whenAllRun()).every((id) => !ids.includes(id)));
  });
  await t.test('a replica that is given up leaves no container', async () => {
    await project.must('scale', 'shop', 'web=1');
    await project.drained();
    await until(project.containers, (containers) => Object.keys(containers).length === 3, { againMs: 250 });
  });
  await t.test('down removes containers that hold no data', async () => {
    await project.must('down', 'shop');
    assert.deepEqual(await project.containers(), {});
  });
});

test('a container that its own files keep from starting is replaced, unless it holds data', { skip }, async (t) => {
  const guarded = (program: string): string => `command: [sh, -c, "mkdir /run.lock && exec ${program}"]`;
  const compose = `services:
  web: { image: busybox, init: true, ${guarded('httpd -f -h /etc')}, ports: ["127.0.0.1:8080:80"] }
  worker: { image: busybox, init: true, restart: always, ${guarded('sleep 1d')} }
`;
  const project = await live(t, compose);
  const [[web = ''], [worker = '']] = [await running(project, 'web'), await running(project, 'worker')];
  await inEach([worker], 'mkdir /uploads; echo picture > /uploads/one');
  await docker('kill', worker, web);
  await until(
    () => running(project, 'web'),
    (ids) => ids.length === 1 && ids[0] !== web,
    { againMs: 250, limitMs: 90_000 },
  );
  const url = await project.url();
  await until(
    () => fetch(`${url}/hostname`).catch(() => null),
    (answer) => answer?.ok === true,
    { againMs: 250 },
  );
  assert.ok((await project.containers())['worker']?.id.startsWith(worker));
});

test('a change keeps each replica’s anonymous volume, and the host name beside a volume', { skip }, async (t) => {
  const compose = (version: number, replicas = 2): string => `services:
  web: { ${WEB} }
  queue: { ${IDLE}, volumes: ["queue:/queue"], environment: { VERSION: ${version} } }
  worker: { ${IDLE}, volumes: [/spool], deploy: { replicas: ${replicas} }, environment: { VERSION: ${version} } }
volumes: { queue: {} }
`;
  const project = await live(t, compose(1));
  const [workers, queue] = [await running(project, 'worker'), await running(project, 'queue')];
  const [letters, hostname] = [await inEach(workers, 'hostname | tee /spool/letter'), await inEach(queue, 'hostname')];
  const spooled = async (): Promise<string[]> => inEach(await running(project, 'worker'), 'cat /spool/letter || true');
  const change = async (text: string): Promise<void> => {
    await project.commit({ 'compose.yaml': text });
    await project.must('up', 'shop');
  };

  await change(compose(2));
  assert.notDeepEqual(await running(project, 'worker'), workers);
  assert.deepEqual(await spooled(), letters);
  assert.notDeepEqual(await running(project, 'queue'), queue);
  assert.deepEqual(await inEach(await running(project, 'queue'), 'hostname'), hostname);

  await project.must('backup', 'shop');
  await inEach(await running(project, 'worker'), 'rm /spool/letter');
  await project.must('restore', 'shop', '--latest');
  assert.deepEqual(await spooled(), letters);

  await change(compose(2, 1));
  assert.deepEqual(await spooled(), letters.slice(0, 1));
  await change(compose(2, 3));
  assert.deepEqual(await spooled(), [...letters, '']);
});

test('a name of the project’s own never leads to another project on a shared network', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const start = async (name: string, more: string, network: string): Promise<Project> => {
    const untilEnd = 'until rm /tmp/end 2> /dev/null; do sleep 0.1; done; exit 1';
    const script = `echo ${name} > /tmp/who; httpd -h /tmp; ${untilEnd}`;
    const store = `image: busybox, init: true, restart: "no", command: [sh, -c, "${script}"]`;
    const compose = `services:
  client: { ${IDLE} }
  store: { ${store} }
  ${more}: { ${store} }
networks: { default: { name: backend${network} } }
`;
    const project = await addProject(fleet, name, { 'compose.yaml': compose });
    await project.must('up', name, '--yes', '--allow-root', '--grant', 'shared-network:backend');
    return project;
  };
  await start('one', 'mail', '');
  const two = await start('two', 'search', ', external: true');
  const ask = async (host: string): Promise<string> =>
    (await inEach(await running(two, 'client'), `wget -T 2 -qO- http://${host}/who || echo nobody`)).join();

  for (const event of ['first start', 'restart']) {
    if (event === 'restart') await two.must('restart', 'two');
    assert.deepEqual([await ask('store'), await ask('mail')], ['two', 'one'], event);
    await inEach(await running(two, 'store'), 'touch /tmp/end');
    await until(
      () => running(two, 'store'),
      (ids) => ids.length === 0,
    );
    assert.equal(await ask('store'), 'nobody', event);
  }
});
