import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  compileProjectPlan,
  type Plan,
  parseBinding,
  planDigest,
  processTypesOf,
  startKindOf,
  transitionSteps,
  withdrawnGrants,
} from '@idunn/config';
import { binding, factsFor, faultLines, fleetOf, hostFacts, OUTLINE, valueOf } from '@idunn/config/testing';
import { digestBytes, seen } from '@idunn/kernel';
import { sourceRequest } from '../source/selection.ts';
import { projectOrder } from './order.ts';
import { whyPortTaken } from './ports.ts';

const ROUTE = '[route]\nlisten = { port = 8080 }\nnames = ["shop.test"]';
const textOf = (compose: string, more = ROUTE): string => `schema = "idunn.binding/v1"
target = "shop"
[source]
push = true
minimum_revision = "${'1'.repeat(40)}"
[state]
root = "/srv/almanac"
[compose]
${compose}
${more}`;

function planOf(text: string): Plan {
  const bound = binding(text);
  const inputs = {
    fleet: fleetOf(bound),
    machine: 'local',
    binding: bound,
    facts: factsFor({ digest: digestBytes('') }),
  };
  return valueOf(compileProjectPlan({ ...inputs, hostFacts: hostFacts({ uid: 0 }) }, OUTLINE));
}

test('a project is a gated service whose every release takes a snapshot', () => {
  const plan = planOf(textOf('website = "web:80"'));
  assert.equal(startKindOf(plan), 'gated');
  assert.deepEqual([plan.launch.manager, plan.state?.project], [OUTLINE.contract, OUTLINE.state]);
  assert.deepEqual(plan.state?.stores, [{ id: 'data', kind: 'files', path: 'data' }]);
  assert.deepEqual(
    transitionSteps(plan).map(({ kind, reversible }) => [kind, reversible]),
    [['snapshot', true]],
  );
  assert.equal(plan.launch.identity, undefined);
  assert.ok(Math.min(plan.deadlines.stopMs, plan.deadlines.relinquishMs) > OUTLINE.graceMs);
});

test('a project has the plan that 6cc5d56c made for it, so an upgrade changes nothing', () => {
  const variables = `${ROUTE}\n[environment]\nA = "x"\nT = { secret = "t" }`;
  const bindings = [
    textOf('website = "web:80"'),
    textOf('', ''),
    textOf('health = "/up"\nuntracked = { "key.pem" = { secret = "key" } }', variables),
    textOf('', '[route]\nlisten = { port = 8080 }\nprotocol = "tcp"'),
  ];
  assert.deepEqual(
    bindings.map((text) => planDigest(planOf(text))),
    [
      'sha256:3a693d9f50d8c2ac1d83d2fdbe134e99d0f1bc0e0af11b35496c4fe2653d0b0d',
      'sha256:4c143893ee72f60711671edc4d0b6c9951828483c8e034002b340f4776ef4e54',
      'sha256:9e47c102607f1d9d9c21ab8ae927be4b624036830c41dd522e08c9c2565697a1',
      'sha256:8c4969b33f952af4cb82155dae312361ededa79f57c8f6a3ee1fd102094b3b38',
    ],
  );
});

test('a step without a program is a snapshot only in a project', () => {
  const { state, transition } = planOf(textOf(''));
  const kinds = transitionSteps({ state: {}, ...(transition && { transition }) }).map(({ kind }) => kind);
  assert.deepEqual([state?.project, kinds], [OUTLINE.state, ['start']]);
});

test('each service of the compose file is a process type with a container and its own limits', () => {
  const { launch } = planOf(textOf('limits = { web = { memory_bytes = 268435456 } }'));
  const limits = { memoryBytes: 268_435_456, cpuMillis: null };
  assert.deepEqual(processTypesOf(launch), [
    { name: 'web', role: 'main', hasContainer: true, image: null, limits, ports: [] },
  ]);
});

test('the website is probed as a visitor would, and only a named path must not answer 404', () => {
  const probeOf = (compose: string) => Object(planOf(textOf(compose)).health).probe;
  const [usual, named] = [probeOf(''), probeOf('health = "/up"')];
  assert.deepEqual([usual.path, usual.headers], ['/', { host: 'shop.test' }]);
  assert.deepEqual(
    [404, 500].map((status) => usual.statuses.includes(status)),
    [true, false],
  );
  assert.deepEqual([named.path, named.statuses.includes(404)], ['/up', false]);
});

test('a project without a website has no route and no endpoint', () => {
  const { route, launch, health } = planOf(textOf('', ''));
  assert.deepEqual([route, launch.endpoint, Object(health).probe], [null, null, { kind: 'process' }]);
});

test('the binding’s own deadlines stay', () => {
  const { deadlines } = planOf(textOf('', '[deadlines]\nstop_ms = 1000\nready_ms = 2000'));
  assert.deepEqual([deadlines.stopMs, deadlines.readyMs], [1_000, 2_000]);
});

test('a project gets every variable, however many, and the secrets of its untracked files', () => {
  const many = Array.from({ length: 400 }, (_, index) => `V${index} = "x"`).join('\n');
  const text = textOf('untracked = { "key.pem" = { secret = "key" } }', `[environment]\nT = { secret = "t" }\n${many}`);
  const { launch, unasked } = planOf(text);
  assert.deepEqual([Object.keys(launch.environment).length, unasked], [400, undefined]);
  const { binding: bound } = binding(text);
  assert.deepEqual(
    launch.secrets.map(({ name }) => name),
    ['key', 't'],
  );
  assert.deepEqual(bound.compose && projectOrder(bound, bound.compose).secrets, launch.secrets);
});

test('any checkout is taken, without its recipe and without links that lead out of it', () => {
  const request = sourceRequest(binding(textOf('')).binding, 'ref-head', null);
  const { recipePath, outsideLinks, lfsPointers, collidingNames } = request;
  assert.deepEqual([recipePath, outsideLinks, lfsPointers, collidingNames], ['idunn:binding', 'omit', 'keep', 'keep']);
});

test('a rollback needs the grants of its release, or wider ones', () => {
  const plan = planOf(textOf(''));
  const withdrawn = (grants: string) => {
    const bound = binding(textOf(`grants = [${grants}]`));
    const host = hostFacts({ uid: 0, signer: seen(plan.signer) });
    return withdrawnGrants(plan, fleetOf(bound), bound, host).map(({ message }) => message);
  };
  assert.deepEqual(withdrawn('"root", "host-path:/srv/media"'), []);
  assert.deepEqual(withdrawn('"root"'), ['compose.grants: the release needs host-path:/srv/media:ro']);
});

test('settings that a project would ignore are refused', () => {
  const more = '[workload]\ndriver = "container"\n[environment]\nPORT = "{endpoint-port}"';
  const faults = faultLines(parseBinding(textOf('dockerfile = "Dockerfile"\nfiles = ["a.yml"]', more), 'binding.toml'));
  assert.deepEqual(
    faults.map((line) => line.split(' ')[2]),
    ['workload.driver:', 'environment.PORT:', 'compose.dockerfile:'],
  );
});

test('a published port is refused if another program or another service has it', () => {
  const ports = [{ service: 'db', port: 5_432, listen: { host: '127.0.0.1', port: 5_432 } }];
  const of = (target: string, host: string) => ({ target, listen: { host, port: 5_432 } });
  const barred = { '127.0.0.1:5432': { kind: 'taken', because: 'postgres listens there' } } as const;
  assert.equal(whyPortTaken('shop', ports, [], barred)?.reason, 'db publishes port 5432, but postgres listens there.');
  assert.match(whyPortTaken('shop', ports, [of('blog', '0.0.0.0')])?.reason ?? '', /5432, but the service blog has/);
  assert.equal(whyPortTaken('shop', ports, [of('blog', '10.0.0.1')]), null);
  assert.equal(whyPortTaken('shop', ports, [of('blog', '127.0.0.1'), of('shop', '127.0.0.1')]), null);
});
