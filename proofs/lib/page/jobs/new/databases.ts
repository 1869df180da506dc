import { type Claim, claim } from '../../../proof.ts';
import { type NewForm, SECRET, SLOW } from './form.ts';
import { APP } from './services.ts';

async function add({ page, press }: NewForm, app: string, label: string): Promise<void> {
  await page.goto(`/services/${app}`);
  await press('Add database');
  await page.getByRole('dialog').getByLabel('Type').selectOption({ label });
  await press('Add and start');
  await page.getByRole('dialog').waitFor({ state: 'hidden', ...SLOW });
}

async function connect(form: NewForm, app: string): Promise<Record<string, string>> {
  await form.press('Deploy to connect');
  await form.page
    .getByRole('dialog')
    .getByRole('button', { name: /^Deploy/ })
    .click();
  return JSON.parse(await form.served(app));
}

/** MariaDB needs no download. */
export async function firstDatabase(form: NewForm): Promise<Claim> {
  await add(form, 'shop', 'MariaDB');
  await form.page.getByText('The app gets DATABASE_URL with “Deploy to connect”.').waitFor();
  await form.look('database');
  const { DATABASE_URL = '' } = await connect(form, 'shop');
  await form.page.goto('/services/shop');
  await form.page.getByText('The app gets DATABASE_URL.').waitFor();
  return claim('a live app gets its first database', DATABASE_URL.startsWith('mysql://'));
}

export async function downloadedServers(form: NewForm): Promise<Claim> {
  const { page, fill, press } = form;
  const files = {
    'app.py': `${APP['app.py']}import psycopg\npsycopg.connect(os.environ["DATABASE_URL"])\n`,
    'app.json': JSON.stringify({ ...JSON.parse(APP['app.json']), addons: ['heroku-postgresql'] }),
  };
  await page.goto('/new');
  await fill('Repository URL', await form.commit('ledger', files));
  await press('Continue');
  await fill('STRIPE_API_KEY', SECRET);
  await press('Continue');
  await page.getByText('a new, empty PostgreSQL server').waitFor();
  await press('Deploy ledger');
  await form.served('ledger');
  await page.goto('/services/ledger');
  await press('Add database');
  await page.getByRole('dialog').getByLabel('Type').selectOption('redis');
  await fill('Version (optional)', '99');
  await press('Add and start');
  await page.getByRole('dialog').getByRole('alert').waitFor(SLOW);
  await page.getByText('The app is not connected to it.').waitFor();
  await form.look('no-such-version');
  await add(form, 'ledger', 'Redis');
  const { DATABASE_URL = '', REDIS_URL = '' } = await connect(form, 'ledger');
  return claim(
    'a new service starts with PostgreSQL, and gets Redis later',
    DATABASE_URL.startsWith('postgres') && REDIS_URL.startsWith('redis://'),
  );
}

/** The page cannot change a committed recipe, so it hands over the changed file. */
export async function withCommittedRecipe(form: NewForm): Promise<Claim> {
  const { page, fill, press } = form;
  const commitShown = async (title: string): Promise<void> => {
    const text = await page.locator('details', { hasText: title }).locator('pre').textContent();
    await form.commit('notes', { 'deployment/idunn/recipe.toml': text ?? '' });
  };
  await page.goto('/new');
  await fill('Repository URL', await form.commit('notes', APP));
  await press('Continue');
  await fill('STRIPE_API_KEY', SECRET);
  await press('Continue');
  await press('Deploy notes');
  await form.served('notes');
  await page.goto('/new');
  await fill('Repository URL', `${form.fleet.work}/notes`);
  await press('Continue');
  await fill('STRIPE_API_KEY', SECRET);
  await press('Continue');
  await page.getByText('has a service notes already').waitFor();
  await commitShown('Build settings');
  await add(form, 'notes', 'PostgreSQL');
  await form.look('recipe');
  const isBarred = (await form.fleet.idunn('plan', 'notes')).code !== 0;
  await add(form, 'notes', 'PostgreSQL');
  await commitShown('The changed file');
  const { DATABASE_URL = '' } = await connect(form, 'notes');
  return claim(
    'an app with its own recipe gets a database by committing the shown file',
    isBarred && DATABASE_URL.startsWith('postgres'),
  );
}
