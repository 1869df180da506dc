import { type RealApp, recordsAt } from '../app.ts';

// As in Drizzle's guide for SQLite.
const CONFIG = `import { defineConfig } from 'drizzle-kit';

export default defineConfig({
  out: './drizzle',
  schema: './db/schema.ts',
  dialect: 'sqlite',
  dbCredentials: { url: process.env.DB_FILE_NAME! },
});
`;

const SCHEMA = `import { sqliteTable, text } from 'drizzle-orm/sqlite-core';

export const notes = sqliteTable('notes', {
  id: text().primaryKey(),
});
`;

const ROUTE = `import { drizzle } from 'drizzle-orm/libsql';
import { notes } from '@/db/schema';

const db = drizzle(process.env.DB_FILE_NAME!);

export async function GET(request: Request) {
  const rows = await db.select().from(notes);
  if (new URL(request.url).searchParams.has('columns')) return Response.json(Object.keys(notes));
  return Response.json(rows.map(({ id }) => id));
}

export async function POST(request: Request) {
  await db.insert(notes).values({ id: new URL(request.url).searchParams.get('id')! });
  return new Response(null, { status: 201 });
}
`;

export const app: RealApp = {
  origin: 'create-next-app 16.4.3 with pnpm, and Drizzle on SQLite',
  needs: ['npx', 'pnpm'],
  async generate(workspace) {
    const choices = ['--ts', '--app', '--empty', '--no-tailwind', '--no-linter', '--no-src-dir', '--use-pnpm'];
    await workspace.run('npx', '--yes', 'create-next-app@16.4.3', '.', ...choices, '--disable-git', '--yes');
    await workspace.run('pnpm', 'add', 'drizzle-orm@0.45.4', '@libsql/client@0.18.0');
    await workspace.run('pnpm', 'add', '--save-dev', '--allow-build=esbuild', 'drizzle-kit@0.31.11');
    await workspace.write('drizzle.config.ts', CONFIG);
    await workspace.write('db/schema.ts', SCHEMA);
    await workspace.write('app/notes/route.ts', ROUTE);
    await workspace.run('pnpm', 'exec', 'drizzle-kit', 'generate');
  },
  async upgrade(workspace) {
    await workspace.edit('db/schema.ts', (text) => text.replace('});', '  colour: text(),\n});'));
    await workspace.run('pnpm', 'exec', 'drizzle-kit', 'generate');
  },
  isUpgraded: async (url) => (await (await fetch(`${url}/notes?columns`)).text()).includes('colour'),
  records: recordsAt('/notes'),
};
