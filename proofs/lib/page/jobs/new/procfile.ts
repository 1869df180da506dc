import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../../../tests/e2e/lib/until.ts';
import { type Claim, claim } from '../../../proof.ts';
import { type NewForm, SECRET, SLOW } from './form.ts';

const OPEN =
  'import os, sqlite3\ndb = sqlite3.connect(os.environ.get("DATABASE_PATH", "app.db"), isolation_level=None)\n';

/** Answers with the rows that its migration and its worker wrote. */
const QUEUE = {
  Procfile: 'web: python3 app.py\nrelease: python3 migrate.py\nworker: python3 worker.py\n',
  'migrate.py': `${OPEN}db.executescript("create table if not exists ran as select 'migration' as who")\n`,
  'worker.py': `${OPEN}db.execute("insert into ran values ('worker')")\nimport signal\nsignal.pause()\n`,
  'app.py': `${OPEN}import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(str(db.execute("select who from ran").fetchall()).encode())
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
`,
};

/** Its first start fails, after the migration. The name is free again once the service is deleted. */
export async function deletedAfterFailure({ page, fleet, look, fill, press, ...form }: NewForm): Promise<Claim> {
  await page.goto('/new');
  await fill('Repository URL', await form.commit('queue', { ...QUEUE, 'app.py': `${OPEN}raise SystemExit(3)\n` }));
  await page.getByText('Environment variables').click();
  await fill('Secrets', `MAIL_KEY=${SECRET}`);
  await press('Continue');
  await press('Deploy queue');
  await page.waitForURL('/new/queue', SLOW);
  await page.goto('/services/queue');
  await page.getByText('go on with its first deployment').waitFor(SLOW);
  const hasSecret = async () => (await fleet.idunn('secret', 'list', 'queue')).out.includes('MAIL_KEY');
  const hadSecret = await hasSecret();
  await look('never-live');
  await press('Delete service');
  await fill('Type queue to confirm', 'queue');
  await look('delete');
  await form.confirmDeletion('queue');
  const isGone = !existsSync(join(fleet.directory, 'bindings/queue.toml')) && !(await hasSecret());
  return claim('a service that has never been live is deleted with its secrets', hadSecret && isGone);
}

export async function withProcfile({ page, look, fill, press, ...form }: NewForm): Promise<Claim> {
  await page.goto('/new');
  await fill('Repository URL', await form.commit('queue', QUEUE));
  await press('Continue');
  for (const text of ['python3 migrate.py', 'worker: python3 worker.py'])
    await page.getByRole('definition').getByText(text, { exact: true }).waitFor();
  await look('procfile');
  await press('Deploy queue');
  const rows = await until(
    () => form.served('queue'),
    (text) => text.includes('worker'),
  );
  return claim('a Procfile’s migration and worker are shown, and run', rows.includes('migration'));
}
