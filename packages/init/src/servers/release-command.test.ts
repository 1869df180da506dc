import assert from 'node:assert/strict';
import { test } from 'node:test';
import { factsOf, IMAGE, proposed } from '../testing/declared.ts';
import type { Files } from '../testing/proposed.ts';
import { recipeText } from '../write/recipe.ts';
import { at } from './addition.ts';
import { withReleaseCommand } from './release-command.ts';

const nodeApp = (devDependencies: object, files: Files): Files => ({
  'package.json': JSON.stringify({ scripts: { start: 'node web.js' }, dependencies: { mysql2: '3' }, devDependencies }),
  'package-lock.json': '{}',
  'web.js': 'connect(process.env.DATABASE_URL); app.listen(process.env.PORT)',
  ...files,
});
const DECLARED = nodeApp({}, { Procfile: 'web: node web.js\nrelease: node tables.js\n', 'tables.js': '' });
const PRISMA = 'datasource db {\n provider = "mysql"\n url = env("DATABASE_URL")\n}';
const DRIZZLE = 'export default { dialect: "mysql", dbCredentials: { url: process.env.DATABASE_URL } }';
const DJANGO = {
  'requirements.txt': 'django\ngunicorn\npymysql\n',
  'manage.py': 'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")',
  'shop/settings.py': 'DATABASES = {"default": {"ENGINE": "django.db.backends.mysql", "NAME": os.environ["DB_NAME"]}}',
  'shop/wsgi.py': 'application = get_wsgi_application()',
};
const APPS: Readonly<Record<string, readonly [Files, RegExp]>> = {
  'a Procfile': [DECLARED, /"path":"tables.js"/],
  'a Dockerfile': [{ ...DECLARED, Dockerfile: IMAGE }, /"args":\["node","tables.js"/],
  knex: [nodeApp({ knex: '3' }, { 'knexfile.js': 'client', 'migrations/1.js': '' }), /migrate:latest/],
  Prisma: [nodeApp({ prisma: '6' }, { 'prisma/schema.prisma': PRISMA, 'prisma/1/migration.sql': '' }), /deploy/],
  Drizzle: [nodeApp({ 'drizzle-kit': '1' }, { 'drizzle.config.js': DRIZZLE, 'drizzle/1.sql': '' }), /drizzle-kit/],
  Django: [DJANGO, /manage.py.*migrate/],
};

for (const [name, [files, command]] of Object.entries(APPS)) {
  test(`an app with ${name} gets its release command with its first database`, async () => {
    const before = `# mine\n${recipeText(await proposed(files), '')}`;
    assert.equal(at(before, 'release_command'), undefined);
    const after = withReleaseCommand(before, await factsOf(files));
    assert.match(JSON.stringify(at(after, 'release_command') ?? null), command);
    assert.deepEqual(at(after, 'step'), at(recipeText(await proposed(files, { hasServer: true }), ''), 'step'));
    assert.match(after, /^# mine\n/);
  });
}

test('a recipe keeps what its author has decided', async () => {
  const written = recipeText(await proposed(DECLARED), '');
  for (const recipe of [
    `${written}\n[release_command]\npath = "own.js"\n`,
    `${written}\n[[migration]]\npath = "own.js"\n`,
    `${written}\n[[state.store]]\nid = "db"\nkind = "mysql"\n`,
    written.replace('interpreter = "node"', 'interpreter = "bun"'),
  ])
    assert.equal(withReleaseCommand(recipe, await factsOf(DECLARED)), recipe);
});
