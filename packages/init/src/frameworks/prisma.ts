import { posix } from 'node:path';
import { evidence, type Facts, textOf } from '../facts.ts';
import { dependsOn, scriptOf } from '../guess/manifest.ts';
import { sqliteFile } from '../guess/sqlite-file.ts';
import type { Doubt } from '../model.ts';
import { databaseAt } from '../postgres/database.ts';
import { buildStep } from '../stacks/stack.ts';
import type { Framework } from './framework.ts';

const CLI = ['node', 'node_modules/prisma/build/index.js'] as const;
const PROVIDER = /^\s*datasource\s+\w+\s*\{[^}]*?\bprovider\s*=\s*"(\w+)"/m;
/** Matches the database's URL in the schema or, since Prisma 7, in prisma.config.ts. */
const URL = /^\s*url\s*[=:]\s*(?:(?:env\(|process\.env[.[])["']?(\w+)|["'](file:[^"']+)["'])/m;
const DIRECT_URL = /^\s*directUrl\s*=\s*env\("(\w+)"/m;

const findSchema = (facts: Facts): ReturnType<typeof evidence> =>
  evidence(
    facts.texts.filter(({ path }) => path.endsWith('.prisma')),
    PROVIDER,
  );

export const prisma: Framework = {
  name: 'Prisma',
  language: 'node',
  reads: /\.prisma$/,
  detect: (facts) => (findSchema(facts) === null ? null : dependsOn(facts, 'prisma')),
  settings(facts, wishes) {
    const { path: file = '', where = '', match } = findSchema(facts) ?? {};
    const inSchema = URL.exec(textOf(facts, file) ?? '');
    const [, variable, url] = inSchema ?? URL.exec(textOf(facts, 'prisma.config.ts') ?? '') ?? [];
    // A relative SQLite path is resolved against the folder of the file that names it.
    const literal = url?.replace(/^file:(?!\/)/, `file:${inSchema === null ? '.' : posix.dirname(file)}/`);
    const urls = [variable, DIRECT_URL.exec(textOf(facts, file) ?? '')?.[1]];
    const server = match?.[1]?.startsWith('postgres') ? databaseAt(facts, urls, where, wishes) : null;
    const database = match?.[1] === 'sqlite' ? sqliteFile({ variable, literal, prefix: 'file:', where }) : server;

    const generates = ['build', 'postinstall'].some((name) => scriptOf(facts, name)?.includes('prisma generate'));
    const generate = buildStep('generate', [...CLI, 'generate']);
    const built = { steps: generates ? [] : [generate], keepsDevelopmentPackages: true, postgres: null };

    if (database === null && !wishes.hasServer) return { ...built, doubts: [unmanagedDatabase(where)] };
    const migration = facts.tracked.find((path) => path.endsWith('/migration.sql'));
    if (migration === undefined) return { ...built, ...database, doubts: [NO_MIGRATIONS] };
    const releaseCommand = { argv: [...CLI, 'migrate', 'deploy'], because: `${migration} is committed` };
    return { ...built, ...database, releaseCommand };
  },
};

const unmanagedDatabase = (where: string): Doubt => ({
  what: `Idunn neither keeps nor migrates the database of ${where}`,
  remedy: 'Run prisma migrate deploy yourself, or before the server in scripts.start.',
});

const NO_MIGRATIONS: Doubt = {
  what: 'no migration of Prisma is committed, so nothing creates the tables',
  remedy: 'Run prisma migrate dev, commit its files, and run idunn init again.',
};
