import { spawnSync } from 'node:child_process';
import { uniqueUser } from '@idunn/init';
import { type Claim, claim } from '../../proof.ts';
import type { GuardedRequest, PageJobs } from './jobs.ts';
import { formOf, MARKUP, type NewForm, SECRET, SLOW } from './new/form.ts';

const requests: readonly GuardedRequest[] = [
  { path: '/v1/services/look', body: { origin: '/nonexistent' } },
  { path: '/v1/targets/mailer/first' },
  { path: '/v1/targets/mailer/first', body: {} },
  { path: '/v1/targets/mailer/first', body: { grants: ['root'] }, allowed: 'nobody' },
  { path: '/v1/targets/mailer/first/trial', body: {} },
  { path: '/v1/targets/mailer/first/trial', body: { recipe: '' }, allowed: 'nobody' },
];

const appWith = (start: string): string => `import http.server, os
${start}
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path in ("/", "/healthz") else 404)
        self.end_headers()
        self.wfile.write(text.encode())
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
`;
/** No reading of this source finds the variable's name. */
const NEEDS_TOKEN = `name = "mail_token".upper()
text = os.environ.get(name)
if not text: raise SystemExit("Error: " + name + " must be set ${MARKUP}")`;

export const jobs: PageJobs = async (context) => {
  const { fleet, scope } = context;
  scope.after(async () => {
    await fleet.end();
    for (const target of ['mailer', 'guessed'])
      for (const suffix of ['-2', '']) spawnSync('/usr/sbin/userdel', [uniqueUser(fleet.directory, target) + suffix]);
  });
  await fleet.daemon();
  const form = formOf(context, await context.open());
  return { claims: [await corrected(form), await withGuesses(form)], requests };
};

async function corrected({ page, look, fill, press, ...form }: NewForm): Promise<Claim> {
  await page.goto('/new');
  await fill('Repository URL', await form.commit('mailer', { 'app.py': appWith(NEEDS_TOKEN) }));
  await page.getByText('More options').click();
  await fill('Health path', '/wrong');
  await press('Continue');
  await press('Deploy mailer');
  await page.locator('.app-error').getByText(`MAIL_TOKEN must be set ${MARKUP}`).waitFor(SLOW);
  await page.reload();
  await page.getByText('health.path = /healthz', { exact: true }).waitFor(SLOW);
  await fill('MAIL_TOKEN', SECRET);
  await look('failed');
  await press('Apply and deploy');
  await page.getByRole('heading', { name: 'did not go live' }).waitFor({ state: 'hidden' });
  const answer = await form.served('mailer');
  await page.getByText('Only programs on the server itself').waitFor();
  return claim('a failed first deployment shows its error, and gets a variable and a health path', answer === SECRET);
}

async function withGuesses({ page, fill, press, ...form }: NewForm): Promise<Claim> {
  await page.goto('/new');
  await fill('Repository URL', await form.commit('guessed', { 'app.py': appWith('text = "tried"') }));
  await press('Continue');
  const recipe = await page.locator('details', { hasText: 'Build settings' }).locator('pre').textContent();
  await form.commit('guessed', { 'deployment/idunn/recipe.toml': `# Guess: it is a web app.\n${recipe}` });
  await press('Check again');
  await press('Deploy guessed');
  await page.getByText('In a trial, Idunn starts the app').waitFor(SLOW);
  return claim('a committed recipe with a guess is tried, and goes live', (await form.served('guessed')) === 'tried');
}
