// A usual project gets a preview on a scrubbed copy of its PostgreSQL.
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import {
  CUSTOMER,
  DB_PASSWORD,
  filesWith,
  type PreviewedProject,
  previewedProject,
  SHOP,
  shopPage,
} from '../../../tests/e2e/lib/compose-preview.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { type Claim, claim, type ProofRun } from '../proof.ts';
import type { Part } from './part.ts';

const COPY = `data = "copy"
sleep_after = "3s"
scrub = ["sh", "-c", "psql $DATABASE_URL -c \\"UPDATE customers SET email = 'nobody'\\""]`;

export const part: Part = {
  images: ['postgres:14'],
  run: async (scope, run) => ({ figures: {}, claims: await usualPreview(await previewedProject(scope, SHOP), run) }),
};

async function usualPreview(shop: PreviewedProject, run: ProofRun): Promise<readonly Claim[]> {
  const { web, db } = await shop.containers();
  const sql = (statement: string) => docker('exec', db?.id ?? '', 'psql', '-U', 'shop', '-Atc', statement);
  await sql(`INSERT INTO customers VALUES ('${CUSTOMER}')`);
  await docker('exec', web?.id ?? '', 'sh', '-c', `echo ${CUSTOMER} > /uploads/photo`);
  // The scrub does not know of this database.
  await docker('exec', db?.id ?? '', 'psql', '-U', 'shop', 'postgres', '-c', `CREATE TABLE t AS SELECT '${CUSTOMER}'`);
  const hash = await sql("SELECT rolpassword FROM pg_authid WHERE rolname = 'shop'");
  await shop.must('backup', 'shop');
  await shop.allow(COPY);
  await shop.push('usual', { 'page.sh': shopPage('branch') });
  await shop.must('preview', 'up');
  const [page, locked] = [await shop.visit('usual'), await shop.visit('usual', 'wrong')];
  run.note(`the preview answers: ${page}`);
  const preview = await shop.service('usual');
  await until(
    () => preview.containers(),
    (containers) => Object.keys(containers).length === 0,
    { againMs: 500 },
  );
  const [own, production] = [await preview.stateRoot(), await shop.stateRoot()];
  const isOnlyInProduction = (text: string): boolean =>
    filesWith(production, text).length > 0 && filesWith(own, text).length === 0;
  return [
    claim('the branch serves the scrubbed rows', page === '200 branch nobody'),
    claim('it needs the password', locked.startsWith('401')),
    claim('no file has an old row', isOnlyInProduction(CUSTOMER)),
    claim('no file has the hash of production’s password', isOnlyInProduction(hash)),
    claim('no binding has that password', filesWith(`${shop.fleet.directory}/bindings`, DB_PASSWORD).length === 0),
    claim('it sleeps without a container, and a request wakes it', (await shop.visit('usual')) === page),
    claim('production keeps its rows', (await (await fetch(await shop.url())).text()) === `main ${CUSTOMER}`),
  ];
}
