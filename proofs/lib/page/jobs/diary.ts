import { mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { addAttended } from '../../../../tests/e2e/lib/attended.ts';
import type { Fleet } from '../../../../tests/e2e/lib/fleet.ts';

export const MARKUP = '<img src=x data-planted>';
const NODE = realpathSync(process.execPath);

export const diaryServer = (version: number): string => `import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
const [port, directory, key] = process.argv.slice(2);
const env = { ...process.env, built: readFileSync('built', 'utf8') };
if (env.BROKEN) throw new Error('BROKEN is set');
console.log('started with ' + env.GREETING + ' and ' + env.API_KEY);
createServer(({ url }, response) => {
  const word = url.startsWith('/write/') ? url.slice(7) : '';
  appendFileSync(directory + '/words', word);
  if (word) console.log('wrote ' + word);
  response.statusCode = word || url === '/' ? 200 : 404;
  const read = (file) => file && readFileSync(file, 'utf8');
  response.end(JSON.stringify({ ...env, version: '${version}', words: read(directory + '/words'), key: read(key) }));
}).listen(Number(port), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

const TASKS = `[[job]]
id = "report"
interpreter = "node"
path = "job.mjs"
schedule = "0 0 29 2 *"
[[process]]
id = "mailer"
interpreter = "node"
path = "worker.mjs"
settle_ms = 100`;

/** The service `diary` answers with its variables and its data. With settings it also has a worker and a job. */
export async function addDiary(
  fleet: Fleet,
  hasSettings: boolean,
  { hasMysql = false, port = Number(new URL(fleet.url).port) + 18 } = {},
) {
  const root = join(fleet.work, 'diary');
  const only = (text: string): string => (hasSettings ? text : '');
  mkdirSync(root, { mode: 0o700 });
  await addAttended(fleet, {
    target: 'diary',
    files: {
      'server.mjs': diaryServer(1),
      'build.mjs': `(await import('node:fs')).writeFileSync('diary/built', crypto.randomUUID());`,
      'job.mjs': `console.log('reported ${MARKUP}');`,
      'worker.mjs': `console.log('mailing'); setInterval(() => {}, 1000);`,
    },
    service: `path = "server.mjs"
interpreter = "node"
args = ["{endpoint-port}", "{state-path:words}"${only(', "{secret-file:signing.key}"')}]
protocol = "http"
routed = true
${hasMysql ? 'required_environment = ["DATABASE_URL"]' : ''}
${only('required_environment = ["GREETING", "API_KEY", "PORT"]\nsecrets = ["signing.key"]')}`,
    health: 'kind = "http"\npath = "/"',
    recipe: `[runner.build]
programs = ["node"]
[[step]]
id = "build"
profile = "build"
argv = ["node", "diary/build.mjs"]
[state]
schema = "diary/1"
accepts = ["diary/1"]
store = [{ id = "words", kind = "files", path = "words" }${hasMysql ? ', { id = "db", kind = "mysql" }' : ''}]
${only(TASKS)}`,
    interpreter: { name: 'node', path: NODE },
    port,
    binding: `[runner.build]
kind = "host-native"
allowed_programs = { node = "${NODE}" }
environment = { NPM_TOKEN = { secret = "NPM_TOKEN" } }
[state]
root = "${root}"
[environment]
PORT = "{endpoint-port}"
${only('API_KEY = { secret = "API_KEY" }\n[secret."signing.key"]\nstored = true')}
`,
  });
  return {
    get: async (path = '/') =>
      (await (await fetch(`http://127.0.0.1:${port}${path}`)).json()) as Record<string, string>,
    async up(): Promise<void> {
      const { code, outcome } = await fleet.up('diary');
      if (code !== 0) throw new Error(JSON.stringify(outcome));
    },
  };
}

export const press = (within: Page | Locator, name: string): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click();

/** Sends the open dialog, and waits for the outcome of the task that it starts. */
export async function submit(page: Page, button: string, outcome: string): Promise<void> {
  await press(page.getByRole('dialog'), button);
  await page.locator('dialog').waitFor({ state: 'detached' });
  await page.getByRole('status').getByText(outcome).waitFor();
}
