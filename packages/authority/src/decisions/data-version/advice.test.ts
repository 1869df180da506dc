import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { evidence, OLD, transaction } from '../../testing/samples.ts';
import { giveUp } from '../recovery/failing.ts';
import { withVersion } from '../testing/data-version.ts';
import { withDatabase } from '../testing/migration.ts';
import { adviceIfBehind, adviceOn, suggestMigration } from './advice.ts';

const { subject } = OLD;
const migrating = withDatabase(OLD.plan);

test('only a build whose deployment migrates is advised to deploy again', () => {
  const version = { revision: 'a', migratedBy: ['a'], lacks: [OLD.plan.source.commit] };
  assert.match(adviceOn(version, migrating)?.remedy ?? '', /^To migrate it, run: idunn up app --ref .* --ref a$/);
  assert.equal(adviceOn(version, OLD.plan), null);
  const ofPackage = { ...migrating, package: { digest: 'sha256:b' } } as unknown as typeof migrating;
  assert.match(adviceOn(version, ofPackage)?.remedy ?? '', /--ref sha256:b .* idunn rollback app --to a$/);
});

test('data from after a rollback names a command that its source accepts', () => {
  const version = { revision: 'a', migratedBy: ['b', 'a'], lacks: [] };
  const remedy = (isPackage: boolean) => adviceIfBehind({ target: 'app', isPackage }, version, 'a')?.remedy ?? '';
  assert.match(remedy(false), /idunn up app --ref b$/);
  assert.match(remedy(true), /idunn rollback app --to b$/);
});

test('a rollback that fails for lack of its migrations is advised to deploy', () => {
  const tx = transaction({ phase: 'sealed', plan: subject.plan, subject }, { request: { kind: 'rollback', to: null } });
  const remedyIf = (lacks: readonly string[]): string => {
    const e = evidence({ ...withVersion({ migratedBy: ['a'], lacks }), plans: { [subject.plan]: migrating } });
    const next = suggestMigration(tx, e, giveUp(tx, e, refusal('rehearsal-failed', 'It died.', { remedy: 'Fix it.' })));
    return next.kind === 'persist' && next.state.phase === 'aborting' ? next.state.why.remedy : assert.fail();
  };
  assert.match(remedyIf([subject.revision]), /idunn up app --ref/);
  assert.equal(remedyIf([]), 'Fix it.');
});

test('data from before a rollback does not call for the abandoned commit', () => {
  const remedy = (migratedBy: string[]) => adviceOn({ revision: 'b', migratedBy, lacks: [] }, migrating)?.remedy ?? '';
  assert.match(remedy(['b', OLD.plan.source.commit]), /^If app works, do nothing. Otherwise restore an earlier/);
  assert.match(remedy(['b']), /^To deploy its own commit/);
});
