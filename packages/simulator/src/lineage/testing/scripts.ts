import * as fc from 'fast-check';
import type { SchemaBuild } from './builds.ts';
import type { Script, ScriptAct } from './script.ts';

const build: fc.Arbitrary<SchemaBuild> = fc.record({
  level: fc.constantFrom(1, 2, 3),
  accepts: fc.constantFrom('own', 'newer', 'newer', 'older'),
  everyRelease: fc.constantFrom('none', 'command', 'backup'),
  fails: fc.constantFrom(
    'never',
    'never',
    'never',
    'never',
    'last-step',
    'command',
    'exits-at-start',
    'exits-after-grant',
  ),
  irreversible: fc.boolean(),
  atStart: fc.constantFrom(false, false, false, true),
  mends: fc.constantFrom(false, false, true),
});

const act: fc.Arbitrary<ScriptAct> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('up'), build }) },
  {
    weight: 6,
    arbitrary: fc.record({ kind: fc.constantFrom('again', 'rollback', 'restore', 'restore'), back: fc.nat(3) }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('remove'), deleteState: fc.constantFrom(false, false, false, true) }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('down', 'backup') }) },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constantFrom('restart', 'kill', 'reboot', 'copy-records', 'restore-records') }),
  },
);

const blow = fc.oneof(
  { weight: 3, arbitrary: fc.constant(null) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constantFrom('crash', 'kill', 'reboot'), afterMs: fc.nat(40).map((n) => n * 8) }),
  },
);

/** Most begin with a good build of the first schema, so that there is something to migrate. */
export const scripts: fc.Arbitrary<Script> = fc
  .record({
    gated: fc.boolean(),
    numbered: fc.boolean(),
    first: fc.oneof(
      { weight: 5, arbitrary: build.map((one): SchemaBuild => ({ ...one, level: 1, fails: 'never' })) },
      { weight: 1, arbitrary: build },
    ),
    acts: fc.array(fc.record({ act, blow }), { maxLength: 12, size: 'max' }),
  })
  .map(({ first, acts, gated, numbered }) => {
    // A documented limit: without numbers, only the records of an admitted build order the schemas.
    const mayForget = acts.some((one) => one.act.kind === 'remove' || one.act.kind === 'restore-records');
    const begun = { act: { kind: 'up', build: first }, blow: null } as const;
    return { gated, numbered: numbered || mayForget || first.fails !== 'never', acts: [begun, ...acts] };
  });
