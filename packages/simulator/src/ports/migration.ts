import type { MigrationEnd, MigrationGrant, MigrationPort } from '@idunn/authority';
import { absent, ok, refusal, refused, seen } from '@idunn/kernel';
import type { Plan } from '@idunn/release';
import type { Scenario } from '../scenario.ts';
import { MENDED } from '../world/migrations.ts';
import type { World } from '../world/world.ts';
import type { Life } from './life.ts';

const RUN_MS = 60;
const LOOK_MS = 20;

const backupOf = (grant: string): string => `/backups/${grant}`;

/** The driver keeps its book of grants on disk. A run outlives the engine, and ends with its boot. */
export function fakeMigration(world: World, life: Life, shapes: Scenario['shapes']): MigrationPort {
  const failureOf = ({ target, source }: Plan) => {
    const revision = Number(/\/(\d+)/.exec(world.refs.get(source.commit) ?? '')?.[1]);
    return revision >= MENDED ? undefined : shapes[target]?.migration?.fails;
  };
  const nameOf = ({ release, epoch }: MigrationGrant): string => `${release} ${epoch}`;
  const bookOf = ({ id }: MigrationGrant) => {
    const book = world.migrations.get(id) ?? {};
    world.migrations.set(id, book);
    return book;
  };
  const end = (grant: MigrationGrant, outcome: MigrationEnd['outcome']): MigrationEnd => {
    const [book, { target, state, transition }] = [bookOf(grant), grant.plan];
    if (book.end !== undefined) return book.end;
    const found = grant.from.replace('-half-migrated', '');
    const reached = transition?.migrations[0]?.run === null ? found : (state?.schema ?? null);
    world.ledger.note({ kind: 'migration', target, step: 'ended', schema: outcome === 'succeeded' ? reached : null });
    book.end = { outcome, tookMs: RUN_MS, detail: `It ${outcome}.` };
    return book.end;
  };
  const begin = (grant: MigrationGrant): void => {
    const book = bookOf(grant);
    if (book.bootId !== undefined || book.isVoid === true) return;
    const { bootId } = world.time;
    book.bootId = bootId;
    world.ledger.note({ kind: 'migration', target: grant.plan.target, step: 'began', grant: nameOf(grant) });
    const fails = failureOf(grant.plan);
    if (fails === 'hanging') return;
    world.time.after(RUN_MS, () => {
      if (world.time.bootId === bootId) end(grant, fails === 'run' ? 'failed' : 'succeeded');
    });
  };
  return {
    rehearse: ({ plan, release }) =>
      life.effect('rehearse-migration', () => {
        const passed = failureOf(plan) !== 'rehearsal';
        world.ledger.note({ kind: 'rehearsed', release, passed });
        return passed ? ok({ expectedGapMs: RUN_MS }) : refused(refusal('migration-failed', 'It failed on the copy.'));
      }),
    backUp: (grant) =>
      life.effect('back-up', () => {
        if (failureOf(grant.plan) === 'backup') return refused(refusal('backup-no-space', 'The disk is full.'));
        const [book, file, { target }] = [bookOf(grant), backupOf(grant.id), grant.plan];
        if (!book.isBackedUp)
          world.ledger.note({ kind: 'migration', target, step: 'backed-up', grant: nameOf(grant), file });
        book.isBackedUp = true;
        return ok({ file, digest: file });
      }),
    async run(grant) {
      await life.effect('begin-migration', () => begin(grant));
      const book = bookOf(grant);
      if (book.bootId === undefined) return refused(refusal('migration-failed', 'The grant is void.'));
      while (book.end === undefined && book.bootId === world.time.bootId) await life.wait(LOOK_MS);
      return life.effect('end-migration', () => ok(end(grant, 'interrupted')));
    },
    revoke: (grant) =>
      life.effect('revoke-migration', () => {
        bookOf(grant).isVoid = true;
        return bookOf(grant).bootId === undefined ? absent : seen(end(grant, 'interrupted'));
      }),
  };
}
