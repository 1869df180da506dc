import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ContainerView, compare, type View } from './compare.ts';
import { containersOf, HOST_EVENTS, lifeOf } from './life.ts';
import { ARRANGEMENTS, LAYOUTS, type Project, STORAGE } from './project.ts';

const LIVES = Array.from({ length: 200 }, (_, index) => lifeOf(index + 1));

test('a seed always gives the same life, and no two of the proof’s are alike', () => {
  assert.deepEqual(lifeOf(7), LIVES[6]);
  assert.equal(new Set(LIVES.map(({ project, acts }) => JSON.stringify([project, acts]))).size, LIVES.length);
});

test('a life uses only its own containers and earlier backups, and has a restore', () => {
  for (const { project, acts } of LIVES) {
    const names = containersOf(project).map(({ service, replica }) => `${service} ${replica}`);
    const steps = acts.flat();
    assert.equal(acts.length, HOST_EVENTS.length + 1);
    assert.ok(steps.some(({ kind }) => kind === 'restore'));
    for (const [index, step] of steps.entries()) {
      const used = step.kind === 'write' ? step.scripts : step.kind === 'crash' ? [step] : [];
      for (const { service, replica } of used) assert.ok(names.includes(`${service} ${replica}`));
      const backups = steps.slice(0, index).filter(({ kind }) => kind === 'backup');
      if (step.kind === 'restore') assert.ok(backups[step.backup]);
    }
  }
});

test('in the proof’s lives, each storage, layout and arrangement meets each kind of step', () => {
  const featuresOf = ({ services, layout, dotEnv, settings }: Project): readonly string[] => [
    ...services.flatMap(({ places }) => places.map(({ storage }) => storage)),
    layout,
    `.env ${dotEnv}`,
    `settings ${settings}`,
  ];
  const pairs = LIVES.flatMap(({ project, acts }) =>
    featuresOf(project).flatMap((feature) => acts.flat().map(({ kind }) => `${feature} ${kind}`)),
  );
  const kinds = new Set(LIVES.flatMap(({ acts }) => acts.flat().map(({ kind }) => kind)));
  assert.equal(kinds.size, 12);
  assert.equal(new Set(pairs).size, (STORAGE.length + LAYOUTS.length + 2 * ARRANGEMENTS.length) * kinds.size);
});

test('the comparison finds each difference, but lets Idunn keep more of a container’s own files', () => {
  const places = (['named', 'own'] as const).map((storage) => ({ storage, source: storage, path: `/${storage}` }));
  const project: Project = { ...lifeOf(1).project, services: [{ name: 'web', replicas: 1, places, address: null }] };
  const same: ContainerView = { variables: { A: '1' }, settings: 'a', places: { '/named': {}, '/own': { a: '1' } } };
  const plain: View = { containers: [same], ports: { web: 'closed', mail: 'sees the client' } };
  const found = (change: Partial<ContainerView>, ports: View['ports'] = {}, isRestored = false): string =>
    compare(project, plain, { containers: [{ ...same, ...change }], ports: { ...plain.ports, ...ports } }, isRestored)
      .map(({ figure }) => figure)
      .join();

  assert.equal(found({ places: { '/own': { a: '1', b: '2' } } }), '');
  assert.equal(found({ places: {}, variables: {}, settings: null }), 'lost,lost,lost');
  assert.equal(found({ places: { ...same.places, '/named': { late: '1' } } }, {}, true), 'changedBackups');
  assert.equal(found({}, { web: 'answers', mail: 'answers' }), 'exposed,exposed');
  assert.equal(found({}, { mail: 'closed' }), 'stuckDown');
});
