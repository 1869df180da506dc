import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { digestBytes, PAYLOAD_TYPE, verificationKey, verifyEnvelope } from '@idunn/kernel';
import { intentSchema, readyGraphSchema } from '@idunn/readiness';
import { graph } from '@idunn/schemas';
import { addPlain } from './lib/attended.ts';
import { makeFleet, type Ran, refusalOf } from './lib/fleet.ts';
import { addCounter, addRedis, startRedis } from './lib/redis.ts';
import { freshValue, piped } from './lib/secrets.ts';
import { until } from './lib/until.ts';

const done = ({ code, out, err }: Ran): string => {
  assert.equal(code, 0, out + err);
  return out + err;
};

test('a program finds a real Redis, run by the fleet or named by its binding', async (t) => {
  const fleet = await makeFleet(t);
  const base = Number(new URL(fleet.url).port);
  const ports = { cache: base + 18, counter: base + 17, visitor: base + 16, outside: base + 15 };
  await addRedis(fleet, ports.cache);
  await addCounter(fleet, 'counter', ports.counter);
  await addCounter(fleet, 'visitor', ports.visitor, ports.outside);
  await addPlain(fleet, 'front', 14, '[link.counter]\nservice = "counter"\nport = 4000');
  await fleet.daemon();
  const token = freshValue();
  const password = `p@ss/w:rd#${token}`;
  for (const target of ['cache', 'visitor']) done(await piped(fleet, password, 'secret', 'set', target, 'password'));
  const visit = async (port: number): Promise<string> => (await fetch(`http://127.0.0.1:${port}`)).text();
  const statusOf = async (name: string) => {
    const status = await fleet.client.status();
    return status.ok ? status.value.targets.find(({ target }) => target === name) : undefined;
  };
  const pidOf = async (name: string) => (await statusOf(name))?.admitted?.processes[0]?.pid;
  /** Checks the two signatures as another program would, and returns what they cover. */
  async function signedOf(name: string) {
    const { targets, publicKeys } = graph.parse(
      JSON.parse(done(await fleet.idunn('graph', name, '--signed', '--json'))),
    );
    const open = (envelope: unknown, key = '') => {
      const opened = verifyEnvelope({ envelope, keys: [verificationKey(key)], payloadType: PAYLOAD_TYPE });
      return opened.ok ? opened.value : assert.fail(opened.refusal.reason);
    };
    const intent = open(targets[0]?.signed?.intent, publicKeys?.authority);
    const verdict = readyGraphSchema.parse(open(targets[0]?.signed?.ready, publicKeys?.observer).payload);
    assert.equal(verdict.intent, digestBytes(intent.bytes));
    return { services: intentSchema.parse(intent.payload).services, judged: verdict.incarnations[0] };
  }

  await t.test('the graph shows what blocks what before anything runs', async () => {
    const { targets, refusal } = graph.parse(JSON.parse(done(await fleet.idunn('graph', 'counter', '--json'))));
    const shown = targets.map(({ target, blockedBy }) => [target, ...blockedBy]);
    assert.deepEqual([shown, refusal], [[['counter', 'cache'], ['cache']], null]);
  });

  await t.test(
    'F30: up brings its provider first; it gets address and password, and the password is shown nowhere',
    async () => {
      done(await fleet.idunn('up', 'counter'));
      assert.equal(await visit(ports.counter), ':1');
      const logs = done(await fleet.idunn('logs', 'counter'));
      assert.match(logs, /using redis:\/\/:.*@127\.0\.0\.1:/);
      const plan = done(await fleet.idunn('plan', 'counter', '--json'));
      const argv = await readFile(`/proc/${await pidOf('counter')}/cmdline`, 'utf8');
      assert.ok(!(logs + plan + argv).includes(token));
      assert.match(done(await fleet.idunn('graph', '--dot')), /"counter" -> "cache" \[label="redis\/7\\nbootstrap"\];/);
    },
  );

  await t.test('the provider is upgraded under its dependent, but may not drop its schema or be removed', async () => {
    const pid = await pidOf('counter');
    await fleet.edit('deployment/cache.toml', (text) => text.replace('"redis/7"', '"redis/8"'));
    const dropped = refusalOf((await fleet.up('cache')).outcome);
    assert.equal(dropped.reason, 'cache → is needed for redis/7 by counter, and this release serves only redis/8.');
    await fleet.edit('deployment/cache.toml', (text) => `${text}compatible = ["redis/7"]\n`);
    done(await fleet.idunn('up', 'cache'));
    assert.deepEqual([await visit(ports.counter), await pidOf('counter')], [':2', pid]);
    const removed = await fleet.idunn('remove', 'cache', '--confirm', 'cache');
    assert.match(removed.out + removed.err, /cache is needed by counter for a credential/);
    assert.equal((await statusOf('cache'))?.desired, 'up');
  });

  await t.test('a new credential names the dependents that keep the old one', async () => {
    const set = async (value: string) => done(await piped(fleet, value, 'secret', 'set', 'cache', 'password'));
    assert.doesNotMatch(await set(password), /counter/);
    assert.match(await set(freshValue()), /Dependents keep the old value.*idunn restart counter\./);
  });

  await t.test('down says who needs it, and the status names what is not Ready', async () => {
    done(await fleet.idunn('up', 'front'));
    assert.deepEqual((await statusOf('front'))?.incarnations[0]?.blockedBy, []);
    const { judged } = await signedOf('front');
    const receipt = (await statusOf('counter'))?.incarnations[0]?.ready?.receipt;
    assert.deepEqual([judged?.state, judged?.dependencies[0]?.evidence?.receipt], ['ready', receipt]);
    assert.match(done(await fleet.idunn('down', 'cache')), /needed by counter/);
    assert.match(done(await fleet.idunn('status')), /needs +redis\/7, bootstrap → cache at \S+ +✖ cache is down/);
    const { out, err } = await fleet.idunn('up', 'counter');
    assert.match(out + err, /counter → needs redis\/7 → cache: It was taken down.*idunn up cache counter/s);
    assert.equal(await pidOf('cache'), undefined);
  });

  await t.test('Expected names each dependency, and nothing is Ready above a provider that is down', async () => {
    const [counter, front] = [await statusOf('counter'), await statusOf('front')];
    const redis = { kind: 'bootstrap', capability: 'redis', schema: 'redis/7', provider: 'cache' };
    assert.deepEqual(counter?.incarnations[0]?.expected.dependencies, [redis]);
    assert.deepEqual(front?.incarnations[0]?.blockedBy, ['counter']);
    assert.equal(front?.dependencies?.[0]?.because, 'counter → needs redis/7 → cache is down');
    assert.match(done(await fleet.idunn('status', 'front', '--verbose')), /✖ needs counter/);
    const { targets } = graph.parse(JSON.parse(done(await fleet.idunn('graph', 'front', '--json'))));
    assert.deepEqual(
      targets.map(({ ready }) => ready),
      [false, false, false],
    );
  });

  await t.test('the signed intent names the dependencies, and the observer no longer vouches for them', async () => {
    const { services, judged } = await signedOf('front');
    assert.deepEqual(
      services.map(({ target, desired, expected }) => [target, desired, expected[0]?.dependencies[0]?.provider]),
      [
        ['front', 'up', 'counter'],
        ['counter', 'up', 'cache'],
        ['cache', 'down', undefined],
      ],
    );
    assert.deepEqual([judged?.state, typeof judged?.receipt], ['not-ready', 'string']);
    assert.match(done(await fleet.idunn('graph', 'front', '--signed')), /live version not Ready; counter is not Ready/);
  });

  await t.test('an intent is published before anything is expected', async () => {
    await addPlain(fleet, 'later', 13);
    done(await fleet.idunn('freeze', 'engage', 'later', '--reason', 'not yet'));
    assert.equal((await fleet.idunn('up', 'later', '--detach')).code, 4, 'the deployment waits');
    const [later] = (await signedOf('later')).services;
    assert.deepEqual([later?.desired, later?.transactions.length], ['up', 1]);
  });

  await t.test('I4: a provider outside the fleet is waited for until its probe passes', async () => {
    const up = fleet.up('visitor');
    const waiting = () => statusOf('visitor').then((status) => status?.transaction?.waitingOn?.what ?? '');
    await until(waiting, (what) => what.includes(`127.0.0.1:${ports.outside} is not seen healthy: port`));
    assert.equal((await statusOf('visitor'))?.dependencies?.[0]?.ready, false, 'a first deployment names its needs');
    const end = startRedis(t, ports.outside, password);
    assert.equal((await up).code, 0);
    assert.equal(await visit(ports.visitor), ':1');
    assert.equal(
      (await signedOf('visitor')).judged?.state,
      'unobserved',
      'the observer does not see outside the fleet',
    );
    await end();
    await until(
      () => statusOf('visitor'),
      (status) => status?.dependencies?.[0]?.ready === false,
    );
  });

  await t.test('I10: the observer does not call a static site not Ready', async () => {
    await addPlain(fleet, 'docs', 12);
    await addPlain(fleet, 'reader', 11, '[link.docs]\nservice = "docs"\nport = 4000');
    done(await fleet.idunn('up', 'reader'));
    done(await fleet.idunn('down', 'docs'));
    const site = '[[artifact]]\nid = "site"\npath = "docs"\nkind = "directory"\n[static_release]\nartifact = "site"';
    await fleet.commit({
      'docs/index.html': 'docs',
      'deployment/docs.toml': `schema = "idunn.recipe/v1"\ntarget = "docs"\n${site}`,
    });
    const file = join(fleet.directory, 'bindings/docs.toml');
    const [source] = (await readFile(file, 'utf8')).split('[interpreter');
    await writeFile(file, `${source}[workload]\ndriver = "static-release"\n[route]\nlisten.port = ${base + 12}\n`);
    done(await fleet.idunn('up', 'docs'));
    assert.equal((await signedOf('reader')).judged?.state, 'unobserved');
    const shown = done(await fleet.idunn('graph', 'reader', '--signed'));
    assert.match(shown, /docs is now a static site.*docs is not observed.*a static site has no process/s);
    done(await fleet.idunn('down', 'docs'));
    assert.match(done(await fleet.idunn('graph', 'reader', '--signed')), /docs is not Ready.*no version runs/s);
  });
});
