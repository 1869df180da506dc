import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { bindProvider } from './choose.ts';
import { type DependencyKind, type GraphNode, hardDependencies, type OpenNeed, offers } from './node.ts';
import { orderAdmitted, type ResolvedOrder, resolveGraph } from './resolve.ts';

type Source = GraphNode<OpenNeed>;

const capabilityOf = (schema: string): string => schema.split('/')[0] ?? '';

const needs = (schema: string, candidates = [capabilityOf(schema)], kind: DependencyKind = 'required'): OpenNeed => ({
  kind,
  capability: capabilityOf(schema),
  schema,
  candidates,
});

/** The first of `serves` is its schema, and the others are compatible. */
function source(target: string, serves: readonly string[], dependencies: OpenNeed[] = [], more = {}): Source {
  const [schema, ...compatible] = serves;
  const capabilities = schema === undefined ? [] : [{ name: capabilityOf(schema), schema, compatible }];
  return { target, capabilities, dependencies, address: null, after: [], before: [], conflicts: [], ...more };
}

const running = (...nodes: readonly Source[]): ReadonlyMap<string, GraphNode> =>
  new Map(
    nodes.map((node) => {
      const dependencies = node.dependencies.map(({ candidates, ...need }) => ({
        ...need,
        provider: candidates[0] ?? null,
      }));
      return [node.target, { ...node, dependencies }];
    }),
  );

function resolve(asked: readonly string[], sources: readonly Source[], admitted = running(), read: string[] = []) {
  const byTarget = new Map(sources.map((one) => [one.target, one]));
  const resolving = resolveGraph(asked, admitted);
  let step = resolving.next();
  while (step.done !== true) {
    read.push(step.value);
    const found = byTarget.get(step.value);
    step = resolving.next(found ? ok(found) : refused(refusal('capacity-short', 'It needs more memory.')));
  }
  return step.value;
}

const told = (order: Outcome<ResolvedOrder>): string =>
  order.ok
    ? order.value.targets.map(({ target }) => target).join(' ')
    : `${order.refusal.code}: ${order.refusal.reason}`;

const web = source('web', [], [needs('api/2')]);
const api = source('api', ['api/2'], [needs('db/3')]);
const db = source('db', ['db/3']);

test('providers that lack come first, and each says who needs it', () => {
  assert.deepEqual(
    resolve(['web'], [web, api, db]),
    ok({
      targets: [
        { target: 'db', after: [], neededBy: ['api'] },
        { target: 'api', after: ['db'], neededBy: ['web'] },
        { target: 'web', after: ['api'], neededBy: [] },
      ],
      reused: [],
    }),
  );
});

test('a compatible admitted provider is reused: its source is not read, and no second is started', () => {
  const read: string[] = [];
  const app = source('app', [], [needs('db/3', ['spare', 'db'])]);
  const order = resolve(['app'], [app, source('spare', ['db/3'])], running(source('db', ['db/4', 'db/3'])), read);
  assert.deepEqual(order.ok && order.value.reused, [{ target: 'db', neededBy: ['app'] }]);
  assert.deepEqual([told(order), read], ['app', ['app']]);
});

test('the provider of a reused provider is brought back', () => {
  assert.equal(told(resolve(['web'], [web, db], running(api))), 'db web');
});

test('a conflict advises taking the other one down only if that runs', () => {
  const [shop, old] = [source('shop', [], [], { conflicts: ['old'] }), source('old', [])];
  const remedyOf = (outcome: Outcome<unknown>): string => (outcome.ok ? '' : outcome.refusal.remedy);
  assert.equal(remedyOf(resolve(['shop', 'old'], [shop, old], running())), 'Deploy only one of shop and old.');
  assert.match(remedyOf(resolve(['shop'], [shop], running(old))), /^Run idunn down old first/);
});

test('a refusal names the whole path', () => {
  const path = 'web → needs api/2 → api → needs db/3';
  const needing = (...names: string[]) => source('api', ['api/2'], [needs('db/3', names)]);
  for (const [sources, admitted, expected] of [
    [[needing()], [], `provider-missing: ${path}, which no service provides.`],
    [[api, source('db', ['db/2'])], [], `provider-incompatible: ${path} → db, which serves only db/2.`],
    [[api, db], [source('db', ['db/2'])], `provider-incompatible: ${path} → db, which serves only db/2.`],
    [[needing('db', 'b'), db, source('b', ['db/3'])], [], `provider-ambiguous: ${path} → db or b.`],
    [[api], [], `capacity-short: ${path} → db: It needs more memory.`],
    [[api, source('db', ['db/3'], [needs('api/2')])], [], `dependency-cycle: ${path} → db → needs api/2 → api.`],
    [[api, db], [source('old', [], [], { conflicts: ['db'] })], `target-conflict: ${path} → db → conflicts with old.`],
    [
      [api],
      [db, source('vault', [], [needs('db/3', ['db'], 'private')])],
      `provider-taken: ${path} → db, which vault uses too, and the dependency is private.`,
    ],
  ] as const) {
    assert.equal(told(resolve(['web'], [web, ...sources], running(...admitted))), expected);
  }
});

test('a provider drops a schema only together with the dependents that need it', () => {
  const next = [source('db', ['db/4']), source('api', ['api/2'], [needs('db/4')])];
  assert.equal(
    told(resolve(['db'], next, running(api, db))),
    'provider-in-use: db → is needed for db/3 by api, and this release serves only db/4.',
  );
  const both = resolve(['api', 'db'], next, running(api, db));
  assert.deepEqual(both.ok && both.value.targets[0], { target: 'db', after: [], neededBy: [], movesWith: ['api'] });
  assert.equal(told(resolve(['db'], [source('db', ['db/4', 'db/3'])], running(api, db))), 'db');
});

test('shared infrastructure has one provider, and a private one has one dependent', () => {
  const sharing = source('app', [], [needs('db/3', ['db'], 'shared-infrastructure')]);
  const second = source('second', ['db/3']);
  assert.match(told(resolve(['second'], [second], running(sharing, db))), /^provider-duplicate: second → would/);
  const owner = source('owner', [], [needs('db/3', ['db', 'second'], 'private')]);
  assert.equal(told(resolve(['owner'], [owner, second], running(api, db))), 'second owner');
});

test('an optional dependency starts nothing, and ordering holds only within a command', () => {
  const a = source('a', [], [needs('db/3', ['db'], 'optional')], { after: ['b', 'absent'] });
  const sources = [a, source('b', []), source('c', [], [], { before: ['b'] }), db];
  assert.equal(told(resolve(['a', 'b', 'c'], sources)), 'c b a');
  const circle = [a, source('b', [], [], { after: ['a'] })];
  assert.equal(told(resolve(['a', 'b'], circle)), 'dependency-cycle: a → comes after → b → comes after → a.');
});

test('an asked target that cannot be read is left to its own transaction', () => {
  assert.equal(told(resolve(['broken', 'db'], [db])), 'broken db');
});

test('a plan keeps the provider that it has, and binds no optional one that does not fit', () => {
  const need = needs('db/3', ['b', 'db']);
  assert.deepEqual(bindProvider('api', need, running(api, db, source('b', ['db/3']))), ok('db'));
  assert.equal(bindProvider('new', need, running(db, source('b', ['db/3']))).ok, false);
  assert.deepEqual(bindProvider('new', needs('db/9', ['db'], 'optional'), running(db)), ok(null));
});

test('what is admitted is ordered even in a cycle, and nobody is added or left out', () => {
  const admitted = running(web, api, source('db', ['db/3'], [needs('api/2')]));
  const { targets } = orderAdmitted(['api', 'never', 'db'], admitted);
  assert.deepEqual(
    targets.map(({ target, after }) => [target, ...after].join(' ')),
    ['db', 'api db', 'never'],
  );
});

test('a chain of 15,000 targets overflows no stack, and each source is read once', () => {
  const length = 15_000;
  const chain = Array.from({ length }, (_, at) =>
    source(`t${at}`, [`t${at}/1`], at === 0 ? [] : [needs(`t${at - 1}/1`)]),
  );
  const read: string[] = [];
  const order = resolve([`t${length - 1}`], chain, running(), read);
  assert.deepEqual([order.ok && order.value.targets[0]?.target, read.length], ['t0', length]);
  assert.match(told(resolve([`t${length - 1}`], chain.slice(1))), /^capacity-short: t14999 → .* → t0: It/);
});

/** Eight targets over three capabilities, drawn from a seed. */
function drawn(roll: (below: number) => number): readonly Source[] {
  const names = 'abcdefgh'.split('');
  const offered = (index: number): string => `c${index % 3}`;
  const kinds = ['required', 'bootstrap', 'optional', 'private', 'shared-infrastructure'] as const;
  return names.map((target, index) => {
    const wanted = [0, 1, 2].filter((capability) => roll(capability < index % 3 ? 2 : 16) === 0).map(offered);
    const dependencies = wanted.map((capability) => {
      const candidates = names.filter((name, at) => name !== target && offered(at) === capability && roll(3) > 0);
      return needs(`${capability}/${roll(2)}`, candidates, kinds[roll(kinds.length)]);
    });
    const conflicts = names.filter((name) => name !== target && roll(60) === 0);
    return source(target, [`${offered(index)}/${roll(2)}`], dependencies, { conflicts });
  });
}

test('seeded: whatever is ordered leaves every dependency met, and nothing is started without need', () => {
  const counts = { ordered: 0, pulled: 0, reused: 0, refused: 0 };
  for (let seed = 1; seed <= 400; seed += 1) {
    let state = seed * 7_919;
    const roll = (below: number): number => {
      state = (state * 48_271) % 2_147_483_647;
      return state % below;
    };
    const admitted = new Map<string, GraphNode>();
    for (let round = 0; round < 8; round += 1) {
      const sources = new Map(drawn(roll).map((one) => [one.target, one]));
      const asked = [...sources.keys()].filter(() => roll(5) === 0);
      const order = resolve(asked, [...sources.values()], admitted);
      counts[order.ok ? 'ordered' : 'refused'] += 1;
      if (!order.ok) {
        assert.ok(asked.includes(order.refusal.reason.split(' ')[0] ?? ''), `seed ${seed}: ${order.refusal.reason}`);
        continue;
      }
      counts.reused += order.value.reused.length;
      const providers = [...order.value.targets, ...order.value.reused].map(({ target }) => target);
      const done = new Set<string>();
      for (const { target, after, neededBy } of order.value.targets) {
        assert.ok(
          after.every((one) => done.has(one)),
          `seed ${seed}: ${target} is early`,
        );
        assert.ok(asked.includes(target) || (!admitted.has(target) && neededBy.length > 0), `seed ${seed}: ${target}`);
        counts.pulled += asked.includes(target) ? 0 : 1;
        const node = sources.get(target) as Source;
        const usable = [...after, ...providers.filter((one) => order.value.reused.some((r) => r.target === one))];
        const dependencies = node.dependencies.map(({ candidates, ...need }) => {
          const had = admitted.get(target)?.dependencies.find((one) => one.capability === need.capability)?.provider;
          const fit = usable.filter((one) => candidates.includes(one) && offers(admitted.get(one) as GraphNode, need));
          assert.ok(need.kind === 'optional' || fit.length > 0, `seed ${seed}: ${target} lacks ${need.schema}`);
          const provider = fit.find((one) => one === had) ?? fit[0] ?? null;
          return { ...need, provider: need.kind === 'optional' ? null : provider };
        });
        admitted.set(target, { ...node, dependencies });
        done.add(target);
      }
      assert.ok(asked.every((target) => done.has(target)));
      for (const node of admitted.values()) {
        assert.ok(!node.conflicts.some((other) => admitted.has(other)), `seed ${seed}: ${node.target} conflicts`);
        for (const need of hardDependencies(node)) {
          assert.ok(offers(admitted.get(need.provider) as GraphNode, need), `seed ${seed}: ${node.target} is unserved`);
        }
      }
    }
  }
  assert.ok(
    Object.values(counts).every((count) => count > 100),
    JSON.stringify(counts),
  );
});
