import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, digestJson, seen, unknown } from '@idunn/kernel';
import { alive, CANDIDATE, NEW, transaction } from '../../testing/samples.ts';
import { givenUp, old, step } from '../testing/before-fence.ts';

test('I2: the running program must be the sealed one', () => {
  const launch = { step: 'minted', id: 'act-new', document: CANDIDATE.document } as const;
  const record = transaction({ phase: 'candidate-started', subject: NEW.subject, launch });
  const other = alive(CANDIDATE, { process: seen({ ...CANDIDATE.observed, executable: digestJson('other') }) });
  assert.equal(givenUp({ slots: { 'act-new': other } }, record), 'executable-mismatch');
  const same = step({ slots: { 'act-new': alive(CANDIDATE) } }, record);
  assert.ok(same.kind === 'persist' && same.state.phase === 'activation-observed');
});

test('I2: a program that replaces itself before the fence is ended, whenever it does so', () => {
  const turned = (more: object) => ({
    'act-old': alive(old),
    'act-new': alive(CANDIDATE, { process: seen({ ...CANDIDATE.observed, ...more }) }),
  });
  const launch = { ...CANDIDATE, step: 'current' } as const;
  const silent = transaction({ phase: 'activation-observed', subject: NEW.subject, launch });
  for (const record of [silent, undefined]) {
    const binary = turned({ executable: digestJson('other') });
    assert.equal(givenUp({ slots: binary }, record), 'executable-mismatch');
    assert.equal(
      givenUp({ slots: turned({ entry: { device: '1', inode: '2', digest: digestJson('other') } }) }, record),
      'executable-mismatch',
    );
  }
  const told = { ...launch, handle: { ...launch.handle, argv: digestJson(['as launched']) } };
  const renamed = transaction({ phase: 'activation-observed', subject: NEW.subject, launch: told });
  assert.equal(givenUp({ slots: turned({}) }, renamed), 'executable-mismatch');
});

test('I6: a launch that cannot be looked for is never doubled', () => {
  const launch = { step: 'minted', id: 'act-new', document: CANDIDATE.document } as const;
  const record = transaction({ phase: 'candidate-started', subject: NEW.subject, launch });
  assert.equal(step({ slots: { 'act-new': alive(CANDIDATE, { found: unknown('no /proc') }) } }, record).kind, 'wait');
  const start = step({ slots: { 'act-new': alive(CANDIDATE, { found: absent }) } }, record);
  assert.equal(start.kind === 'act' ? start.effect.kind : null, 'start');
});
