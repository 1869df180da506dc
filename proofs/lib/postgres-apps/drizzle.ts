import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { PostgresApp } from './versions.ts';

const SERVER = `import { drizzle } from 'drizzle-orm/node-postgres';
import express from 'express';
import { notes, values, version } from './schema.js';

const db = drizzle(process.env.DATABASE_URL);
const app = express();
app.get('/', (request, response) => response.json(version));
app.get('/notes', async (request, response) => response.json((await db.select().from(notes)).map(({ key }) => key)));
app.post('/notes', async (request, response) =>
  response.json(await db.insert(notes).values({ ...values, key: request.query.id }).returning()),
);
app.listen(process.env.PORT ?? 3000);
`;
const CONFIG = `export default {
  dialect: 'postgresql',
  schema: './schema.js',
  out: './drizzle',
  dbCredentials: { url: process.env.DATABASE_URL },
};
`;

/** Express with Drizzle, as its guide sets it up. Its release command is `drizzle-kit migrate`. */
export const drizzle: PostgresApp = {
  needs: 'npm',
  async generate(workspace) {
    const manifest = { name: 'notes', type: 'module', scripts: { start: 'node server.js' } };
    await workspace.write('.gitignore', 'node_modules\n');
    await workspace.write('package.json', JSON.stringify(manifest));
    await workspace.write('server.js', SERVER);
    await workspace.write('drizzle.config.js', CONFIG);
    await workspace.run('npm', 'install', 'express@5', 'pg@8', 'drizzle-orm@0.44');
    await workspace.run('npm', 'install', '--save-dev', 'drizzle-kit@0.31');
  },
  async write(workspace, number, { name, columns }, migration) {
    const fields = columns.map((one) => `${one.name}: ${one.type === 'integer' ? 'integer' : 'text'}()`);
    const values = Object.fromEntries(columns.map((one) => [one.name, one.value]));
    await workspace.write(
      'schema.js',
      `import { integer, pgTable, text } from 'drizzle-orm/pg-core';\n\nexport const version = ${number};\n` +
        `export const values = ${JSON.stringify(values)};\n` +
        `export const notes = pgTable('${name}', { key: text(), ${fields.join(', ')} });\n`,
    );
    if (migration === undefined) return;
    await workspace.run('node_modules/.bin/drizzle-kit', 'generate', '--custom');
    const files = (await readdir(join(workspace.directory, 'drizzle'))).filter((file) => file.endsWith('.sql'));
    await workspace.write(`drizzle/${files.toSorted().at(-1)}`, `${migration.sql};\n`);
  },
};
